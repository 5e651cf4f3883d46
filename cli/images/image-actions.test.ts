import { chmod, chown, mkdir, readFile, readdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { ImageStore } from '../../node/images/image-store.ts';
import { tarOf } from '../../node/images/testing/archives.ts';
import { makeImage } from '../../node/images/testing/images.ts';
import { list, load, prune, remove } from './image-actions.ts';
import { loadedIn } from '../../node/images/testing/loaded-in.ts';
import { tableFileOf } from '../../cluster/state/config/machine-table.ts';

function archiveOf(tag: string, file: string): Buffer {
  const { config, layers } = makeImage([[file]]);
  return tarOf(
    { path: 'config.json', content: config },
    { path: 'layer.tar', content: layers[0] ?? '' },
    {
      path: 'manifest.json',
      content: JSON.stringify([{ Config: 'config.json', RepoTags: [tag], Layers: ['layer.tar'] }]),
    },
  );
}

/** Gives the test its own image store, state folder for clusters, and PATH. */
function setup(t: Test): string {
  const root = t.testdir({ bin: {} });
  const before = {
    PATH: process.env['PATH'],
    KUORUM_IMAGES: process.env['KUORUM_IMAGES'],
    XDG_STATE_HOME: process.env['XDG_STATE_HOME'],
  };
  process.env['XDG_STATE_HOME'] = root;
  process.env['PATH'] = `${join(root, 'bin')}:/usr/bin:/bin`;
  process.env['KUORUM_IMAGES'] = join(root, 'store');
  t.teardown(() => {
    for (const [name, value] of Object.entries(before)) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
  });
  return root;
}

async function printedBy(work: Promise<void>): Promise<string> {
  const lines: string[] = [];
  const write = process.stdout.write.bind(process.stdout);
  process.stdout.write = (text: string | Uint8Array): boolean => lines.push(String(text)) > 0;
  await work.finally(() => (process.stdout.write = write));
  return lines.join('');
}

/** Installs a fake `docker` or `podman` command that has one image. */
async function engine(root: string, name: string, image: string, archive: string): Promise<void> {
  const path = join(root, 'bin', name);
  const unknown = `echo "Error: $last: no such image" >&2; exit 1`;
  const script = `#!/bin/sh\nfor last; do :; done\n[ "$last" = ${image} ] || { ${unknown}; }\n[ "$1" != save ] || exec cat ${archive}\n`;
  await writeFile(path, script);
  await chmod(path, 0o755);
}

void t.test('load NAME gets the image from Docker or Podman, whichever has it, and keeps the name', async (t) => {
  const root = setup(t);
  const archive = join(root, 'saved.tar');
  await writeFile(archive, archiveOf('localhost/app:dev', 'podman'));
  await engine(root, 'docker', 'other', '/dev/null');
  await engine(root, 'podman', 'app:dev', archive);
  await mkdir(join(root, 'app:dev'));
  t.match(await printedBy(load(['app:dev'])), /^Loaded app:dev, localhost\/app:dev \(4\.\d kB\)\n$/);
  const image = await (await ImageStore.open(join(root, 'store'))).resolve('app:dev');
  t.equal(await readFile(join(image?.layers[0] ?? '', 'podman'), 'utf8'), 'podman');
  await t.rejects(load(['web']), {
    name: 'UserError',
    message: 'no image web on this machine (docker: Error: web: no such image; podman: Error: web: no such image)',
  });
});

void t.test('a load that fails while the engine still writes reports its own error', async (t) => {
  const root = setup(t);
  await writeFile(join(root, 'saved.tar'), Buffer.alloc(4_000_000, 'x'));
  await engine(root, 'docker', 'app', join(root, 'saved.tar'));
  await t.rejects(load(['app']), { name: 'UserError', message: /^(?!docker save)/ });
});

void t.test('load names a compression that it cannot read', async (t) => {
  const root = setup(t);
  const starts = { xz: 'fd377a585a000004e6d6', bzip2: '425a6839314159265359', lz4: '04224d18', zip: '504b0304' };
  for (const [name, start] of Object.entries(starts)) {
    await writeFile(join(root, 'app'), Buffer.from(start.padEnd(2048, '1'), 'hex'));
    await t.rejects(load([join(root, 'app')]), { message: `app: ${name} compression is not supported` });
  }
  await writeFile(join(root, 'app'), Buffer.concat([tarOf({ path: 'BZh9' }).subarray(0, 512), archiveOf('a:1', 'a')]));
  t.match(await printedBy(load([join(root, 'app')])), /^Loaded a:1/, 'a file name may begin like bzip2 data');
});

void t.test('load says that a folder is not an OCI layout, if no image has its name either', async (t) => {
  const root = setup(t);
  for (const name of ['docker', 'podman']) await engine(root, name, 'other', '/dev/null');
  const before = process.cwd();
  process.chdir(root);
  for (const name of ['web', 'Not a name/']) {
    await mkdir(name);
    await t.rejects(load([name]), { name: 'UserError', message: `the folder ${name} is not an OCI layout` });
  }
  process.chdir(before);
});

void t.test('list, remove and prune print image names, and prune keeps the images that are in use', async (t) => {
  const root = setup(t);
  for (const name of ['old', 'used', 'idle']) {
    await writeFile(join(root, `${name}.tar`), archiveOf(`${name}:1`, name));
    await printedBy(load([join(root, `${name}.tar`)]));
  }
  const store = await ImageStore.open(join(root, 'store'));
  await store.use('container-1', (await store.resolve('used:1'))?.id ?? '');
  t.match(
    await printedBy(list(undefined)),
    /^NAME +ID +SIZE +IN USE\nidle:1 .* no\nkuorum.dev\/hello:latest .* no\nold:1 .* no\nused:1 .* yes\n$/,
  );
  t.equal(
    await printedBy(remove(['kuorum.dev/hello', 'old:1'])),
    'Kept kuorum.dev/hello:latest, because it is built in\nRemoved old:1\n',
  );
  await t.rejects(remove(['old:1']), { message: /^no image old:1/ });
  t.match(await printedBy(prune({})), 'Removed 0 images');
  t.match(await printedBy(prune({ all: true })), /^Removed idle:1\nRemoved 1 image, which frees \d/);
  t.strictSame(
    (await loadedIn(store)).map(({ names }) => names),
    [['docker.io/library/used:1']],
  );
});

void t.test('list names a damaged image and its file, and remove takes several names of that image', async (t) => {
  const root = setup(t);
  for (const tag of ['app:1', 'app:2']) {
    await writeFile(join(root, 'app.tar'), archiveOf(tag, 'app'));
    await printedBy(load([join(root, 'app.tar')]));
  }
  const [id = ''] = await readdir(join(root, 'store/blobs'));
  const file = join(root, 'store/blobs', id);
  await writeFile(file, '{');
  const warnings = t.capture(process.stderr, 'write', () => true);
  t.match(await printedBy(list(undefined)), /^NAME.*\nkuorum.dev\/hello.*\n$/);
  t.match(warnings.args().join(), `the image app:1, app:2 is damaged: ${file} is`);
  t.equal(await printedBy(remove(['app:1', 'app:2'])), 'Removed app:1, app:2\n');
});

void t.test('load and remove skip a damaged multi-machine cluster, with a warning', async (t) => {
  const root = setup(t);
  const dataDir = join(root, 'kuorum/clusters/damaged');
  await mkdir(dirname(tableFileOf(dataDir)), { recursive: true });
  for (const file of [tableFileOf(dataDir), join(dataDir, 'cluster.json')]) await writeFile(file, '{');
  await writeFile(join(root, 'app.tar'), archiveOf('app:1', 'app'));
  const warnings = t.capture(process.stderr, 'write', () => true);
  t.match(await printedBy(load([join(root, 'app.tar')])), /^Loaded app:1/);
  t.match(warnings.args().join(), /skipping the cluster in .*cluster\.json is damaged/);
  t.equal(await printedBy(remove(['app:1'])), 'Removed app:1\n');
});

const needsRoot = { skip: process.getuid?.() !== 0 && 'needs root' };

void t.test("with sudo, load names root's store, and refuses a user's store", needsRoot, async (t) => {
  const root = setup(t);
  process.env['SUDO_UID'] = '54321';
  t.teardown(() => void delete process.env['SUDO_UID']);
  const archive = join(root, 'app.tar');
  await writeFile(archive, archiveOf('app:dev', 'a'));
  const warnings = t.capture(process.stderr, 'write', () => true);
  await printedBy(load([archive]));
  t.match(String(warnings()[0]?.args[0]), `root's store in ${join(root, 'store')}.`);
  await chown(join(root, 'store', 'blobs'), 54_321, 54_321);
  await t.rejects(load([archive]), /belongs to user 54321, .* without sudo$/);
});

void t.test('prune keeps the image that took over the name of a container’s image', async (t) => {
  const root = setup(t);
  const store = await ImageStore.open(join(root, 'store'));
  const build = async (content: string) => {
    await writeFile(join(root, 'app.tar'), archiveOf('app:dev', content));
    await store.load(join(root, 'app.tar'));
  };
  await build('first');
  await store.use('container-1', (await store.resolve('app:dev'))?.id ?? '');
  await build('second');
  t.match(await printedBy(list(undefined)), /^app:dev .* yes$/m);
  t.match(await printedBy(prune({ all: true })), /^Removed 0 images/);
  await store.release('container-1');
  t.match(await printedBy(prune({ all: true })), /^Removed app:dev\n/);
});
