import fs, { chmod, mkdir, mkdtemp, readFile, readdir, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, join } from 'node:path';
import t, { type Test } from 'tap';
import { ImageStore } from './image-store.ts';
import { hardLinkTo } from './testing/archives.ts';
import { makeImage, named, pointerTo, writeLayout } from './testing/images.ts';
import { startRegistry } from './testing/registry.ts';
import { undeclaredIn } from './undeclared-folders.ts';

// the upper layer has an undeclared folder and a link to the lower layer, so the store has every kind of file
const app = makeImage([['base'], ['etc/app', hardLinkTo('link', 'base')]]);

/** Returns a folder in memory, because each repair syncs the store's whole file system. */
async function memoryFolder(t: Test): Promise<string> {
  const folder = await mkdtemp('/dev/shm/kuorum-store-');
  t.teardown(() => rm(folder, { recursive: true }));
  return folder;
}

async function filledStore(root: string) {
  const store = await ImageStore.open(join(root, 'store'));
  const other = makeImage([['other']]);
  await writeLayout(join(root, 'app'), [pointerTo(app, named('app'))], [app]);
  await writeLayout(join(root, 'other'), [pointerTo(other, named('other'))], [other]);
  const image = (await store.load(join(root, 'app')))[0]!;
  await store.use('container', image.id);
  const paths = await readdir(store.folder, { recursive: true });
  const parts = paths.filter((path) => /\.json$|^blobs\/|\/files$/.test(path));
  await store.load(join(root, 'other'));
  return { store, image, parts };
}

const damages: Record<string, (path: string) => Promise<unknown>> = {
  missing: (path) => rm(path, { recursive: true }),
  empty: (path) => (path.endsWith('/files') ? rm(path, { recursive: true }).then(() => mkdir(path)) : truncate(path)),
  cut: async (path) => truncate(path, (await stat(path)).size - 1),
  private: (path) => chmod(path, 0o700),
};

void t.test('a missing, empty, cut or private part affects only its image, and a load repairs it', async (t) => {
  const root = await memoryFolder(t);
  const { store, image, parts } = await filledStore(root);
  const before = await store.list();
  t.equal(parts.length, 11);
  for (const part of parts) {
    for (const [how, damage] of Object.entries(damages)) {
      const path = join(store.folder, part);
      const name = `${how} ${part}`;
      // a layer without the list is valid, so the store cannot notice the loss
      if (how === 'missing' && part.endsWith('undeclared.json')) continue;
      if (how === 'cut' && part.endsWith('/files')) continue;
      if (how === 'private' && !part.endsWith('/files')) continue;
      await damage(path);
      const opened = await ImageStore.open(store.folder);
      await opened.usedBytes();
      const others = (await opened.list()).filter(({ id }) => id !== image.id);
      t.strictSame(
        others,
        before.filter(({ id }) => id !== image.id),
        name,
      );
      const damaged = (await opened.damaged()).map((each) => [each.id, each.path]);
      t.strictSame(damaged, /^(names|uses)/.test(part) ? [] : [[image.id, path]], name);
      if (how === 'private' && !path.startsWith(image.layers[2]!))
        t.equal(await opened.resolve('app'), undefined, name);
      await opened.load(join(root, 'app'));
      await opened.use('container', image.id);
      t.strictSame([await opened.list(), await opened.damaged()], [before, []], name);
    }
  }
  t.equal(await readFile(join(image.layers[2]!, 'link'), 'utf8'), 'base');
  t.strictSame(await undeclaredIn(image.layers[1]!), new Set(['etc']));
});

void t.test('a lack of descriptors is an error, not damage, and a prune then loses no layer', async (t) => {
  const { store, parts } = await filledStore(await memoryFolder(t));
  await store.release('container');
  const before = await store.list();
  const read = fs.readFile;
  const readWith = (reader: unknown): void => {
    Object.assign(fs, { readFile: reader });
    syncBuiltinESMExports();
  };
  t.teardown(() => readWith(read));
  const shortage = Object.assign(new Error('too many open files'), { code: 'EMFILE' });
  for (const part of parts.filter((each) => !/^(names|uses)|files$/.test(each))) {
    readWith((path: string, as: 'utf8') => (path.endsWith(part) ? Promise.reject(shortage) : read(path, as)));
    await t.rejects(store.damaged(), /too many open files/, part);
    await store.prune().catch(() => {});
    readWith(read);
    t.strictSame(await store.list(), before, part);
  }
});

void t.test('prune and a repair keep the files that a container of a damaged image runs on', async (t) => {
  const root = await memoryFolder(t);
  const { store, image } = await filledStore(root);
  const [files = ''] = image.layers;
  const { ino } = await stat(join(files, 'base'));
  await truncate(join(store.folder, 'blobs', image.id.slice('sha256:'.length)), 50);
  await truncate(join(dirname(files), 'layer.json'));
  t.equal((await store.prune({ all: true })).length, 1);
  await store.load(join(root, 'app'));
  t.equal((await stat(join(dirname(files), 'damaged/files/base'))).ino, ino);
});

void t.test('prune keeps the layers of an image whose config cannot be read for a while', async (t) => {
  const { store, image } = await filledStore(await memoryFolder(t));
  await store.release('container');
  const config = join(store.folder, 'blobs', image.id.slice('sha256:'.length));
  // a folder stands in for missing permissions, which do not stop root
  await fs.rename(config, `${config}.away`);
  await mkdir(config);
  await store.prune();
  await fs.rmdir(config);
  await fs.rename(`${config}.away`, config);
  t.strictSame((await store.resolve(image.id))?.layers, image.layers);
});

void t.test('a pull refills an emptied layer of an earlier release, but accepts a layer without files', async (t) => {
  const registry = await startRegistry();
  t.teardown(() => registry.close());
  registry.putImage('1', makeImage([['base'], [], ['./']]));
  const store = await ImageStore.open(await memoryFolder(t));
  const { layers } = await store.pull(`${registry.host}/app:1`);
  await writeFile(join(dirname(layers[0]!), 'layer.json'), '{"sizeBytes":4096}');
  await rm(join(layers[0]!, 'base'));
  await store.pull(`${registry.host}/app:1`);
  t.strictSame([await readdir(layers[0]!), await store.damaged()], [['base'], []]);
});

void t.test('a node whose store was deleted names the cause and the cure', async (t) => {
  const root = await memoryFolder(t);
  const store = await ImageStore.open(join(root, 'store'), { holder: root });
  await rm(store.folder, { recursive: true });
  await t.rejects(store.list(), { message: /store was deleted or became read-only. Run `kuorum down`/ });
});

const needsRoot = { skip: process.getuid?.() !== 0 && 'needs root' };

void t.test('a load restores the owners of files once the user has subordinate ids', needsRoot, async (t) => {
  const root = await memoryFolder(t);
  const owned = makeImage([[{ path: 'data', content: 'x', uid: 999 }], [hardLinkTo('link', 'data')]]);
  await writeLayout(join(root, 'app'), [pointerTo(owned, named('app'))], [owned]);
  const without = await ImageStore.open(join(root, 'store'), { layerRules: { keepsOwnership: false } });
  const { id, layers } = (await without.load(join(root, 'app')))[0]!;
  const images = await without.list();
  t.strictSame(await without.damaged(), []);
  const store = await ImageStore.open(without.folder);
  t.strictSame(await store.list(), images, 'the image stays usable');
  t.strictSame(
    (await store.damaged()).map((each) => each.id),
    [id],
  );
  await store.load(join(root, 'app'));
  for (const file of [join(layers[0]!, 'data'), join(layers[2]!, 'link')]) t.equal((await stat(file)).uid, 999);
  t.strictSame([await store.damaged(), await without.damaged()], [[], []]);
});
