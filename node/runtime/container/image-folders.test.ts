import { chmod, mkdir, stat, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { ImageStore } from '../../images/image-store.ts';
import { makeImage } from '../../images/testing/images.ts';
import { startRegistry } from '../../images/testing/registry.ts';
import { declaredVolumes, inheritFolders } from './image-folders.ts';

const modeOf = async (...parts: string[]): Promise<string> => ((await stat(join(...parts))).mode & 0o7777).toString(8);

void t.test('a folder keeps its mode from lower layers if the upper layer has no entry for it', async (t) => {
  const folder = t.testdir({ root: { tmp: {}, opt: {}, new: {} } });
  const registry = await startRegistry();
  t.teardown(() => registry.close());
  const lower = [
    { path: 'tmp/', mode: 0o1777 },
    { path: 'opt/', mode: 0o700 },
  ];
  registry.putImage('latest', makeImage([lower, ['tmp/a', 'opt/a', 'opt/', 'new/a'], ['tmp/b']]));
  const store = await ImageStore.open(join(folder, 'store'), { hostsFolders: [] });
  const { layers } = await store.pull(`${registry.host}/app`);
  const root = join(folder, 'root');
  const names = ['tmp', 'opt', 'new'];
  for (const name of names) await chmod(join(root, name), 0o755);
  await inheritFolders(root, layers);
  t.strictSame(await Promise.all(names.map((name) => modeOf(root, name))), ['1777', '755', '755']);
  t.equal(await modeOf(folder, 'store', 'layers'), '700', 'other users cannot enter the store');
});

void t.test('volumes that an image declares stay inside the rootfs, and never hide a volume of the pod', async (t) => {
  const root = t.testdir({ run: {} });
  await mkdir(join(root, 'var'));
  await symlink('/run', join(root, 'var/run'));
  const paths = ['/var/run/db', 'cache/', '/', '/sys/fs/cgroup', '/data', '/data/inner'];
  t.strictSame(await declaredVolumes(root, paths, [{ containerPath: '/data/', hostPath: '/claimed' }]), [
    { hostPath: join(root, 'run/db'), containerPath: '/run/db' },
    { hostPath: join(root, 'cache'), containerPath: '/cache' },
  ]);
  t.ok((await stat(join(root, 'cache'))).isDirectory());
});
