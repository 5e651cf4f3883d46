import { lstat, readFile, readdir, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { ImageStore } from './image-store.ts';
import { hardLinkTo, symlinkTo } from './testing/archives.ts';
import { makeImage, named, pointerTo, writeLayout } from './testing/images.ts';

type Layers = Parameters<typeof makeImage>[0];

async function loader(root: string) {
  const store = await ImageStore.open(join(root, 'store'));
  const load = async (name: string, layers: Layers): Promise<readonly string[]> => {
    const image = makeImage(layers);
    await writeLayout(join(root, name), [pointerTo(image, named(`docker.io/library/${name}:1`))], [image]);
    return (await store.load(join(root, name)))[0]?.layers ?? [];
  };
  return { store, load };
}

void t.test('if images share a layer, its hard links resolve to each image’s own lower layers', async (t) => {
  const root = t.testdir();
  const { store, load } = await loader(root);
  const upper = [
    hardLinkTo('usr/bin/ls', 'bin/box'),
    hardLinkTo('cat', 'usr/bin/ls'),
    hardLinkTo('sh', 'link'),
    hardLinkTo('replaced', 'bin/box'),
    { path: 'replaced', content: 'own' },
  ];
  const base = (content: string): Layers => [
    [{ path: 'opt/box', content: 'hidden' }, symlinkTo('bin', '/opt'), symlinkTo('link', 'nowhere')],
    [{ path: 'opt/box', content, mode: 0o4750 }],
  ];
  for (const name of ['one', 'two']) {
    const layers = await load(name, [...base(name), upper]);
    const [own = '', copies = ''] = layers.slice(2);
    t.strictSame((await readdir(copies)).sort(), ['cat', 'sh', 'usr']);
    t.equal(await readFile(join(copies, 'usr/bin/ls'), 'utf8'), name);
    t.hasStrict(await lstat(join(copies, 'cat')), { mode: 0o104750, nlink: 2 });
    t.equal(await readlink(join(copies, 'sh')), 'nowhere');
    t.equal(await readFile(join(own, 'replaced'), 'utf8'), 'own');
  }
  await store.prune();
  t.equal((await store.resolve('two:1'))?.layers.length, 4, 'prune keeps the layer of copied link targets');
  for (const name of ['one', 'two']) await store.remove(`${name}:1`);
  const left = (await store.list()).map(({ layers }) => layers.length);
  t.equal(
    (await readdir(join(root, 'store', 'layers'))).length,
    left.reduce((sum, count) => sum + count, 0),
    'copied link targets are removed with their images',
  );
});

void t.test('a hard link is refused unless it names a file of the image', async (t) => {
  const root = t.testdir({ outside: { secret: 'not of the image' } });
  const outside = join(root, 'outside');
  const { load } = await loader(root);
  const cases: Record<string, Layers> = {
    missing: [['other']],
    deleted: [['a/secret'], ['a/.wh.secret']],
    'below-a-file': [['a/secret'], ['a']],
    folder: [['a/secret/']],
    absolute: [[symlinkTo('a', outside)]],
    relative: [[symlinkTo('a', '../../../../outside')]],
    loop: [[symlinkTo('a', 'a')]],
  };
  for (const [name, lower] of Object.entries(cases)) {
    const wanted = { code: 'invalid', message: /^b is a hard link to a\/secret, which is not a file of the image$/ };
    await t.rejects(load(name, [...lower, [hardLinkTo('b', 'a/secret')]]), wanted, name);
  }
});
