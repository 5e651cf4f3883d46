import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { removalAnnotation, volumeNameOf, volumesIdAnnotation } from '../../../api/volumes/local-volumes.ts';
import { LocalVolumes } from './local-volumes.ts';

const volumeOf = (name: string, { id = '' }: LocalVolumes) => ({
  metadata: { name, annotations: { [volumesIdAnnotation]: id } },
});
const deletions = [['.'], ['db'], ['db', '.made'], ['db', '.made/id'], ['db', '.made/id', '.made/db']];

for (const paths of deletions) {
  for (const asks of ['the same node', 'another node', 'a restarted node']) {
    void t.test(`after deleting ${paths.join(', ')}, ${asks} tells a lost volume from a new one`, async (t) => {
      const top = t.testdir();
      const open = (name: string) => LocalVolumes.open(join(top, name), join(top, 'shared'));
      const first = await open('first');
      const second = await open('second');
      const db = volumeOf('db', second);
      writeFileSync(join(await first.folderOf(db), 'rows'), 'rows');
      for (const path of paths) rmSync(join(first.folder, path), { recursive: true });
      const node = { 'the same node': first, 'another node': second }[asks] ?? (await open('first'));
      await t.rejects(node.folderOf(db), { message: /"db" is missing/ });
      t.ok(existsSync(await node.folderOf(volumeOf('new', second))), 'a new volume gets its folder');
      await t.rejects((await open('first')).folderOf(db), { message: /"db" is missing/ }, 'the loss stays known');
      mkdirSync(join(first.folder, 'db'));
      t.equal(await node.folderOf(db), join(first.folder, 'db'), 'a folder that the user puts back is used');
    });
  }
}

void t.test('a node does not recreate the folder of a deleted cluster', async (t) => {
  const cluster = join(t.testdir(), 'cluster');
  const volumes = await LocalVolumes.open(join(cluster, 'node'), join(cluster, 'shared'));
  rmSync(cluster, { recursive: true });
  t.equal(volumes.id, undefined);
  t.notOk(existsSync(cluster));
});

void t.test('maybeRemake gives an empty folder only to a volume that has lost its own', async (t) => {
  const volumes = await LocalVolumes.open(t.testdir());
  const folderOf = (name: string) => volumes.folderOf(volumeOf(name, volumes));
  chmodSync(await folderOf('kept'), 0o700);
  rmSync(await folderOf('lost'), { recursive: true });
  for (const name of ['kept', 'lost', 'foreign']) await LocalVolumes.maybeRemake(volumes.folder, name);
  t.equal(statSync(await folderOf('lost')).mode & 0o777, 0o777);
  t.equal(statSync(await folderOf('kept')).mode & 0o777, 0o700);
  t.notOk(existsSync(join(volumes.folder, 'foreign')));
});

/** Opens a folder with two volumes that the provisioner asks to remove. `confirmed` gets the node's answers. */
async function withRemovals(folder: string) {
  const volumes = await LocalVolumes.open(folder);
  const names = ['1', '2'].map((digit) => volumeNameOf(`0000000${digit}-1111-4222-8333-444444444444`));
  const paths = await Promise.all(names.map((name) => volumes.folderOf(volumeOf(name, volumes))));
  const keys = names.map(removalAnnotation);
  const node = { metadata: { annotations: Object.fromEntries(keys.map((key) => [key, 'remove'])) } };
  const confirmed: string[] = [];
  const patch = async (_name: string, _type: string, { metadata }: typeof node) =>
    confirmed.push(...Object.keys(metadata.annotations));
  const remove = () => volumes.removeRequested({ resource: () => ({ patch }) } as never, node);
  return { paths, keys, confirmed, remove };
}

const skip = spawnSync('unshare', ['--mount', 'true']).status !== 0 && 'needs the right to mount';

void t.test('a volume that cannot be removed does not block the removal of others', { skip }, async (t) => {
  const { paths, keys, confirmed, remove } = await withRemovals(t.testdir());
  const [stuck = ''] = paths;
  execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', stuck]);
  await t.rejects(remove(), { code: 'EBUSY' });
  execFileSync('umount', [stuck]);
  t.strictSame(confirmed, keys.slice(1));
  await remove();
  t.notOk(existsSync(stuck), 'the next try removes it');
});

void t.test('a heartbeat does not start a second removal of a volume that is being removed', async (t) => {
  const { keys, confirmed, remove } = await withRemovals(t.testdir());
  await Promise.all([remove(), remove()]);
  t.strictSame(confirmed.sort(), keys);
});
