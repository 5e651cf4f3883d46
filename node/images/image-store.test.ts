import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readFile, readdir, rm, utimes, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import t from 'tap';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { mountMissing, smallDisk } from '../../testing/small-disk.ts';
import { digestOf } from './digest.ts';
import { ImageStore } from './image-store.ts';
import { thisPlatform } from './manifest.ts';
import { symlinkTo, tarOf } from './testing/archives.ts';
import { indexOf, makeImage, named, pointerTo, writeLayout, type MadeImage } from './testing/images.ts';
import { startRegistry } from './testing/registry.ts';
import { loadedIn } from './testing/loaded-in.ts';

const run = promisify(execFile);
const other = { os: 'linux', architecture: 's390x' };

/** Builds an archive in the format of `docker save` before Docker 25. */
function dockerArchive(images: readonly { image: MadeImage; tags: readonly string[] | null }[]): Buffer {
  const manifest = images.map(({ image, tags }, i) => ({
    Config: `${i}.json`,
    RepoTags: tags,
    Layers: image.layers.map((_, layer) => `${i}-${layer}/layer.tar`),
  }));
  const files = images.flatMap(({ image }, i) => [
    { path: `${i}.json`, content: image.config },
    ...image.layers.flatMap((content, layer) => [
      { path: `${i}-${layer}/` },
      // a layer that an earlier image already has is stored as a symlink
      i > 0 && layer === 0
        ? symlinkTo(`${i}-0/layer.tar`, '../0-0/layer.tar')
        : { path: `${i}-${layer}/layer.tar`, content },
    ]),
  ]);
  return tarOf(...files, { path: 'manifest.json', content: JSON.stringify(manifest) });
}

void t.test('load reads OCI layouts as folder, tar and compressed tar, with all their images', async (t) => {
  const root = t.testdir();
  const layout = join(root, 'layout');
  const config = {
    Env: ['A=b'],
    Entrypoint: ['/bin/web'],
    Cmd: ['-v'],
    User: '7',
    WorkingDir: '/srv',
    StopSignal: 'SIGINT',
    Volumes: { '/data': {} },
  };
  const web = makeImage([['bin/', 'bin/web'], ['etc/'], ['etc/web']], { config });
  const job = makeImage([['bin/', 'bin/web'], ['job']], { pack: (bytes) => bytes });
  const tagged = { annotations: { 'org.opencontainers.image.ref.name': 'v2' } };
  await writeLayout(layout, [pointerTo(web, named('docker.io/library/web:1')), pointerTo(job, tagged)], [web, job]);
  await run('tar', ['-C', layout, '-cf', join(root, 'layout.tar'), '.']);
  await writeFile(join(root, 'layout.tar.gz'), gzipSync(await readFile(join(root, 'layout.tar'))));
  for (const path of ['layout', 'layout.tar', 'layout.tar.gz']) {
    const store = await ImageStore.open(join(root, `store of ${path}`));
    const loaded = await store.load(join(root, path));
    t.strictSame(
      loaded.map(({ names }) => names),
      [['docker.io/library/web:1'], ['docker.io/library/layout:v2']],
    );
    const image = await store.resolve('web:1');
    t.equal(image?.id, digestOf(web.config));
    t.strictSame(image?.digests, [`docker.io/library/web@${digestOf(web.manifest)}`]);
    t.strictSame(image?.config, config);
    t.equal(await readFile(join(image?.layers[0] ?? '', 'bin/web'), 'utf8'), 'bin/web');
    t.equal(await readFile(join(image?.layers[2] ?? '', 'etc/web'), 'utf8'), 'etc/web');
    t.strictSame(await store.resolve(image?.digests[0] ?? ''), image);
    t.strictSame(await store.resolve(image?.id ?? ''), image);
    t.equal(await store.resolve('web:2'), undefined);
    t.ok(
      (await store.usedBytes()) < (image?.sizeBytes ?? 0) + (loaded[1]?.sizeBytes ?? 0),
      'a shared layer counts once',
    );
    t.equal((await loadedIn(store)).length, 2);
    t.strictSame(await readdir(join(root, `store of ${path}`, 'incoming')), [], 'no files of the archive are left');
  }
});

void t.test('load reads archives of docker save and podman save, with shared layers and without names', async (t) => {
  const root = t.testdir();
  const first = makeImage([['base'], ['one']]);
  const second = makeImage([['base'], ['two']], { pack: (bytes) => bytes });
  const nameless = makeImage([['base'], ['three']]);
  const images = [
    { image: first, tags: ['one:1', 'localhost/uno:latest'] },
    { image: second, tags: ['example.com/two:2'] },
    { image: nameless, tags: null },
  ];
  await writeFile(join(root, 'saved.tgz'), gzipSync(dockerArchive(images)));
  const store = await ImageStore.open(join(root, 'store'));
  const loaded = await store.load(join(root, 'saved.tgz'));
  t.strictSame(
    loaded.map(({ names }) => names),
    [['docker.io/library/one:1', 'localhost/uno:latest'], ['example.com/two:2'], []],
  );
  t.equal(loaded[0]?.layers[0], loaded[2]?.layers[0]);
  t.strictSame(await store.resolve(digestOf(nameless.config)), loaded[2]);
  await writeFile(join(root, 'again.tar'), dockerArchive([{ image: second, tags: ['other:1'] }]));
  const [again] = await store.load(join(root, 'again.tar'));
  t.strictSame(again?.names, ['docker.io/library/other:1'], 'a load reports only the names in its archive');
});

void t.test('load chooses this machine’s image from an index, even if the archive lacks the others', async (t) => {
  const root = t.testdir();
  const mine = makeImage([['mine']]);
  const foreign = makeImage([['foreign']], { platform: other });
  const attestation = pointerTo(foreign, { platform: { os: 'unknown', architecture: 'unknown' } });
  const index = indexOf([
    pointerTo(foreign, { platform: other }),
    pointerTo(mine, { platform: thisPlatform() }),
    attestation,
  ]);
  const pointer = { mediaType: 'x', digest: digestOf(index), size: index.length, ...named('app') };
  await writeLayout(join(root, 'both'), [pointer], [mine], [index]);
  const store = await ImageStore.open(join(root, 'store'));
  const [image] = await store.load(join(root, 'both'));
  t.equal(image?.id, digestOf(mine.config));
  t.strictSame(image?.digests, [`docker.io/library/app@${digestOf(index)}`]);

  const text = `linux/${thisPlatform().architecture}`;
  const foreignIndex = indexOf([pointerTo(foreign, { platform: other }), attestation]);
  const foreignPointer = { digest: digestOf(foreignIndex), size: foreignIndex.length, ...named('app') };
  await writeLayout(join(root, 'foreign'), [foreignPointer], [foreign], [foreignIndex]);
  const expected = {
    code: 'no-platform',
    message: `docker.io/library/app:latest has no image for ${text}: it has linux/s390x`,
  };
  await t.rejects(store.load(join(root, 'foreign')), expected);
  await writeLayout(join(root, 'single'), [pointerTo(foreign, named('app'))], [foreign]);
  await t.rejects(store.load(join(root, 'single')), {
    code: 'no-platform',
    message: `is for linux/s390x, not for ${text}`,
  });
  await writeLayout(join(root, 'missing'), [pointer], [foreign], [index]);
  await t.rejects(store.load(join(root, 'missing')), { code: 'not-found', message: `lacks its content for ${text}` });
});

void t.test('images built by umoci can be loaded', { skip: skipUnlessInstalled('umoci') }, async (t) => {
  const root = t.testdir({ files: { hello: 'world' } });
  const layout = join(root, 'made');
  await run('umoci', ['init', '--layout', layout]);
  await run('umoci', ['new', '--image', `${layout}:latest`]);
  await run('umoci', ['insert', '--rootless', '--image', `${layout}:latest`, join(root, 'files'), '/srv']);
  await run('umoci', ['config', '--image', `${layout}:latest`, '--config.cmd', 'sh']);
  const store = await ImageStore.open(join(root, 'store'));
  const [image] = await store.load(layout);
  t.strictSame(image?.names, ['docker.io/library/made:latest']);
  t.strictSame(image?.config.Cmd, ['sh']);
  t.equal(await readFile(join(image?.layers.at(-1) ?? '', 'srv/hello'), 'utf8'), 'world');
});

void t.test(
  'remove deletes an image with all its names, but no layer that another image or a container uses',
  async (t) => {
    const root = t.testdir();
    const one = makeImage([['base'], ['one']]);
    const two = makeImage([['base'], ['two'], ['two']]);
    await writeLayout(
      join(root, 'layout'),
      [pointerTo(one, named('one')), pointerTo(one, named('uno')), pointerTo(two, named('two'))],
      [one, two],
    );
    const store = await ImageStore.open(join(root, 'store'));
    await store.load(join(root, 'layout'));
    const image = await store.resolve('two');
    t.equal(image?.layers.length, 2, 'identical layers share one overlayfs lower directory');
    await store.use('container-1', image?.id ?? '');
    await store.remove('two');
    await store.remove('two');
    t.equal(await store.resolve('two'), undefined);
    t.strictSame(await readdir(image?.layers[1] ?? ''), ['two']);
    await store.release('container-1');
    await t.rejects(readdir(image?.layers[1] ?? ''), { code: 'ENOENT' });
    t.strictSame((await store.resolve('one'))?.names, ['docker.io/library/one:latest', 'docker.io/library/uno:latest']);
    await store.remove('uno');
    t.equal(await store.usedBytes(), 0);
    t.strictSame(await readdir(join(root, 'store', 'layers')), []);
    t.strictSame(await loadedIn(store), []);
  },
);

void t.test('an image is deleted when its last tag moves to another image', async (t) => {
  const root = t.testdir();
  const old = makeImage([['old']]);
  const next = makeImage([['next']]);
  const store = await ImageStore.open(join(root, 'store'));
  await writeFile(join(root, 'old.tar'), dockerArchive([{ image: old, tags: ['app'] }]));
  await writeFile(join(root, 'next.tar'), dockerArchive([{ image: next, tags: ['app'] }]));
  const [before] = await store.load(join(root, 'old.tar'));
  await store.load(join(root, 'next.tar'));
  t.equal((await store.resolve('app'))?.id, digestOf(next.config));
  t.equal((await loadedIn(store)).length, 1);
  await t.rejects(readdir(before?.layers[0] ?? ''), { code: 'ENOENT' });
});

void t.test('several stores can use one folder at the same time', async (t) => {
  const root = t.testdir();
  const images = ['a', 'b', 'c', 'd'].map((name) => ({ image: makeImage([['base'], [name]]), tags: [name] }));
  for (const one of images) await writeFile(join(root, `${one.tags[0]}.tar`), dockerArchive([one]));
  const stores = await Promise.all([1, 2, 3].map(() => ImageStore.open(join(root, 'store'))));
  for (let round = 0; round < 2; round++) {
    await Promise.all(
      stores.flatMap((store) => images.map(async ({ tags }) => t.resolves(store.load(join(root, `${tags[0]}.tar`))))),
    );
    t.equal((await loadedIn(stores[0])).length, 4);
    await Promise.all([stores[0]?.remove('a'), stores[1]?.remove('b'), stores[2]?.load(join(root, 'c.tar'))]);
    t.equal((await loadedIn(stores[1])).length, 2);
  }
  t.strictSame(await readdir(join(root, 'store', 'leases')), []);
});

void t.test('a half-unpacked or damaged layer is never treated as complete', async (t) => {
  const root = t.testdir();
  const image = makeImage([['good'], ['bad']]);
  const lower = image.layers[1] ?? Buffer.alloc(0);
  const store = await ImageStore.open(join(root, 'store'));
  const changed = { ...image, layers: [image.layers[0] ?? lower, gzipSync(tarOf({ path: 'other' }))] };
  const cut = { ...image, layers: [image.layers[0] ?? lower, lower.subarray(0, 50)] };
  for (const [name, corrupt] of Object.entries({ changed, cut })) {
    await writeFile(join(root, name), dockerArchive([{ image: corrupt, tags: ['app'] }]));
    const message = /^layer 2 of docker.io\/library\/app:latest: (it has the digest|damaged compressed data)/;
    await t.rejects(store.load(join(root, name)), { code: 'invalid', message }, name);
    t.equal(await store.resolve('app'), undefined);
    t.equal((await readdir(join(root, 'store', 'layers'))).length, 1, 'only the valid layer is stored');
  }
  // create the half-unpacked layer that a killed process would leave behind
  const diffId = (JSON.parse(image.config.toString()) as { rootfs: { diff_ids: string[] } }).rootfs.diff_ids[1] ?? '';
  await mkdir(join(root, 'store', 'layers', `.${diffId.slice(7)}.new-0`, 'files'), { recursive: true });
  await writeFile(join(root, 'whole'), dockerArchive([{ image, tags: ['app'] }]));
  await store.load(join(root, 'whole'));
  t.equal((await readdir(join(root, 'store', 'layers'))).length, 2, 'the leftover is gone');
});

void t.test('leftovers of killed processes are deleted after a day', async (t) => {
  const root = t.testdir({ store: { layers: {}, incoming: {} } });
  const layers = join(root, 'store', 'layers');
  const names = [`.${'a'.repeat(64)}.new-1`, `.${'b'.repeat(64)}.old-1`, 'c'.repeat(64), 'd'.repeat(64)];
  const others = [`../incoming/${'e'.repeat(16)}`, '../incoming/photos', '.git'];
  for (const name of [...names, ...others]) await mkdir(join(layers, name));
  const longAgo = new Date(1_000_000);
  for (const name of [...names.slice(1, 3), ...others]) await utimes(join(layers, name), longAgo, longAgo);
  const store = await ImageStore.open(join(root, 'store'));
  t.strictSame((await readdir(layers)).sort(), [names[0], '.git', names[2], names[3]]);
  t.strictSame(await readdir(join(root, 'store', 'incoming')), ['photos']);
  await writeFile(join(root, 'image.tar'), dockerArchive([{ image: makeImage([['a']]), tags: ['app'] }]));
  await store.load(join(root, 'image.tar'));
  await store.remove('app');
  t.strictSame(
    (await readdir(layers)).sort(),
    [names[0], '.git', names[3]],
    'the next removal deletes an old orphaned layer',
  );
});

void t.test('load explains why a file is not an image archive', async (t) => {
  const root = t.testdir({ text: 'x'.repeat(2000), empty: '', folder: {} });
  const store = await ImageStore.open(join(root, 'store'));
  await writeFile(join(root, 'files.tar'), tarOf({ path: 'hello', content: 'x' }));
  await writeFile(
    join(root, 'link.tar'),
    tarOf(symlinkTo('manifest.json', '/etc/passwd'), symlinkTo('index.json', '../../../etc/passwd')),
  );
  await writeFile(join(root, 'wrong.tar'), tarOf({ path: 'manifest.json', content: '[{"Config":5}]' }));
  const cases = {
    absent: { code: 'not-found', message: /no such file/ },
    text: { code: 'invalid', message: /^text: not a tar archive/ },
    empty: { code: 'invalid', message: /^empty: the archive is empty$/ },
    folder: { code: 'invalid', message: /not an image archive/ },
    'files.tar': { code: 'invalid', message: /^files\.tar is not an image archive/ },
    'link.tar': { code: 'invalid', message: /not an image archive/ },
    'wrong.tar': { code: 'invalid', message: /malformed manifest.json/ },
  };
  for (const [name, expected] of Object.entries(cases)) await t.rejects(store.load(join(root, name)), expected, name);
  t.strictSame(await readdir(join(root, 'store', 'incoming')), []);
});

void t.test('load reports a file that it cannot open', async (t) => {
  const store = await ImageStore.open(t.testdir());
  const folder = await mkdtemp(join(tmpdir(), 'load-'));
  const path = join(folder, 'app.tar');
  // root can open a file of any mode, but not a socket
  const server = createServer().listen(path);
  t.teardown(() => rm(folder, { recursive: true }).finally(() => server.close()));
  await t.rejects(store.load(path), { name: 'ImageError', message: /^cannot read the archive: .*app\.tar/ });
});

void t.test('only a forced pull replaces an image that was loaded from a file', async (t) => {
  const root = t.testdir();
  const registry = await startRegistry();
  t.teardown(() => registry.close());
  const mine = makeImage([['mine']]);
  const theirs = makeImage([['theirs']]);
  const name = `${registry.host}/app:latest`;
  registry.putImage('latest', theirs);
  await writeFile(join(root, 'mine.tar'), dockerArchive([{ image: mine, tags: [name] }]));
  const store = await ImageStore.open(join(root, 'store'));
  t.equal((await store.pull(name)).id, digestOf(theirs.config));
  await store.load(join(root, 'mine.tar'));
  t.equal((await store.pull(name)).id, digestOf(mine.config));
  t.equal((await store.pull(name, undefined, { isForced: true })).id, digestOf(theirs.config));
  await store.load(join(root, 'mine.tar'));
  await store.remove(name);
  t.equal((await store.pull(name)).id, digestOf(theirs.config));
});

void t.test('the images of a deleted node’s containers are released', async (t) => {
  const root = t.testdir({ 'node-1': {}, 'node-2': {} });
  const archive = join(root, 'images.tar');
  const images = ['one', 'two'].map((name) => ({ image: makeImage([['base'], [name]]), tags: [name] }));
  await writeFile(archive, dockerArchive(images));
  for (const [i, { image }] of images.entries()) {
    const store = await ImageStore.open(join(root, 'store'), { holder: join(root, `node-${i + 1}`) });
    await store.load(archive);
    await store.use(`container-${i}`, digestOf(image.config));
  }
  await rm(join(root, 'node-1'), { recursive: true });
  const store = await ImageStore.open(join(root, 'store'));
  t.strictSame(
    (await store.prune({ all: true })).map(({ names }) => names),
    [['docker.io/library/one:latest']],
  );
});

void t.test('prune deletes the remains of interrupted pulls, but not the files of running pulls', async (t) => {
  const root = t.testdir();
  const store = await ImageStore.open(join(root, 'store'));
  const [layers, incoming, leases] = ['layers', 'incoming', 'leases'].map((name) => join(root, 'store', name));
  const [orphan, dead, live] = ['a', 'b', 'c'].map((digit) => digit.repeat(64));
  for (const name of [`${orphan}`, `.${dead}.new-1`, `.${live}.new-1`])
    await mkdir(join(layers ?? '', name, 'files'), { recursive: true });
  await writeFile(join(leases ?? '', `layer-${live}`), 'owner');
  for (const name of [`${dead}`, `${live}`]) await writeFile(join(incoming ?? '', name), '');
  await utimes(join(incoming ?? '', `${dead}`), 1000, 1000);
  await utimes(join(layers ?? '', `${orphan}`), 1000, 1000);
  await store.prune();
  t.strictSame(await readdir(layers ?? ''), [`.${live}.new-1`]);
  t.strictSame(await readdir(incoming ?? ''), [live]);
});

void t.test('a running load has no file in the store that a kill would leave behind', async (t) => {
  const root = t.testdir();
  const store = await ImageStore.open(root);
  const archive = dockerArchive([{ image: makeImage([['a']]), tags: ['app'] }]);
  async function* chunks(): AsyncGenerator<Buffer> {
    yield archive;
    t.strictSame(await readdir(join(root, 'incoming')), []);
  }
  await store.load(Readable.from(chunks()));
});

void t.test('load refuses an archive with too many entries of any kind, and leaves no files behind', async (t) => {
  const root = t.testdir();
  const store = await ImageStore.open(root);
  for (const path of ['file', 'folder/']) {
    const thousand = Buffer.concat(Array.from({ length: 1000 }, () => tarOf({ path }).subarray(0, 512)));
    const archive = Readable.from(Array.from({ length: 101 }, () => thousand));
    await t.rejects(store.load(archive), { code: 'too-large', message: /more than 100000 files/ }, path);
  }
  t.strictSame(await readdir(join(root, 'incoming')), []);
});

void t.test(
  'images are listed on a disk that has no room for the built-in one',
  { skip: mountMissing() },
  async (t) => {
    const { folder, fill } = smallDisk(t);
    const store = await ImageStore.open(join(folder, 'images'));
    fill();
    t.strictSame(await store.list(), []);
  },
);
