import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { lstat, mkdir, readFile, readdir, readlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import t from 'tap';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { decompressed } from './decompress.ts';
import type { LayerRules } from './layer-entries.ts';
import { hardLinkTo, symlinkTo, tarOf } from './testing/archives.ts';
import { unpackLayer, type UnpackedLayer } from './unpack.ts';
import { rightsOf } from './unpack-rights.ts';

const run = promisify(execFile);
const isRoot = process.getuid?.() === 0;
const rules: LayerRules = { ...rightsOf(), unpackedBytesMax: 10_000_000, entriesMax: 1000 };

/** Splits the archive into chunks that are not aligned with tar's blocks. */
function* pieces(archive: Buffer, bytes = 700): Generator<Buffer> {
  for (let at = 0; at < archive.length; at += bytes) yield archive.subarray(at, at + bytes);
}
const unpack = (archive: Buffer, folder: string, changed: Partial<LayerRules> = {}): Promise<UnpackedLayer> =>
  unpackLayer(Readable.from(pieces(archive)), folder, { ...rules, ...changed });

async function folderIn(root: string, name: string): Promise<string> {
  const folder = join(root, name);
  await mkdir(folder);
  return folder;
}

void t.test(
  'unpackLayer keeps names, modes, times and links, and returns the digest of the uncompressed archive',
  async (t) => {
    const long = `${'deep/'.repeat(30)}${'name'.repeat(30)}`;
    const archive = tarOf(
      { path: './', mode: 0o750 },
      { path: 'bin/' },
      { path: 'bin/tool', content: 'x'.repeat(3000), mode: 0o4755 },
      { path: 'read-only/', mode: 0o555 },
      { path: 'read-only/file', content: 'inside', mode: 0o400 },
      { path: long, content: 'long' },
      { path: Buffer.from('grüße').toString('latin1'), content: 'UTF-8' },
      symlinkTo('sh', '/bin/tool'),
      symlinkTo('up', '../../../bin'),
      hardLinkTo('same', '/bin/tool'),
    );
    const diffId = `sha256:${createHash('sha256').update(archive).digest('hex')}`;
    const packed = { none: archive, gzip: gzipSync(archive) };
    const root = t.testdir();
    for (const [name, bytes] of Object.entries(packed)) {
      const folder = await folderIn(root, name);
      const layer = await unpack(bytes, folder);
      t.equal(layer.diffId, diffId, name);
      t.ok(layer.sizeBytes > 3000 && layer.sizeBytes < 100_000, `${layer.sizeBytes} bytes`);
      t.equal((await lstat(folder)).mode & 0o777, 0o750);
      t.equal((await lstat(join(folder, 'bin/tool'))).mode & 0o7777, 0o4755);
      t.equal((await lstat(join(folder, 'bin/tool'))).mtimeMs, 1_000_000_000);
      t.equal((await lstat(join(folder, 'same'))).nlink, 2);
      t.equal((await lstat(join(folder, 'read-only'))).mode & 0o777, isRoot ? 0o555 : 0o755);
      t.equal(await readFile(join(folder, 'read-only/file'), 'utf8'), 'inside');
      t.equal(await readFile(join(folder, long), 'utf8'), 'long');
      t.equal(await readFile(join(folder, 'grüße'), 'utf8'), 'UTF-8');
      t.equal(await readlink(join(folder, 'sh')), '/bin/tool');
      t.equal(await readlink(join(folder, 'up')), '../../../bin');
    }
  },
);

void t.test(
  'unpackLayer reads zstd archives, with skippable frames and several frames',
  { skip: skipUnlessInstalled('zstd') },
  async (t) => {
    const root = t.testdir();
    const archive = tarOf(
      { path: 'big', content: Buffer.alloc(3_000_000, 'some text, ') },
      { path: 'small', content: 'x' },
    );
    const halves = [archive.subarray(0, 1_000_000), archive.subarray(1_000_000)];
    const skipped = Buffer.from([0x50, 0x2a, 0x4d, 0x18, 5, 0, 0, 0, 1, 2, 3, 4, 5]);
    const frames: Buffer[] = [skipped];
    for (const [i, half] of halves.entries()) {
      await writeFile(join(root, `${i}`), half);
      await run('zstd', ['-q', join(root, `${i}`)]);
      frames.push(await readFile(join(root, `${i}.zst`)));
    }
    const whole = Buffer.concat(frames);
    const layer = await unpack(whole, await folderIn(root, 'whole'));
    t.equal(layer.diffId, `sha256:${createHash('sha256').update(archive).digest('hex')}`);
    t.equal((await lstat(join(root, 'whole/big'))).size, 3_000_000);
    await t.rejects(unpack(whole.subarray(0, -20), await folderIn(root, 'cut')), { code: 'invalid' });
    // a decompression bomb: each 4-byte block expands to 128 KB of zeros, 32 GB in all
    const runs = Buffer.alloc(1024 * 1024, Buffer.from([0x02, 0x00, 0x10, 0x00]));
    const bomb = Buffer.concat([Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0, 7 << 3]), runs]);
    const source = await decompressed(Readable.from([bomb]));
    const first = (await source[Symbol.asyncIterator]().next()).value as Buffer;
    t.equal(first.length / 1024, 1024);
    t.ok(source.readableLength <= first.length, 'decompression does not run ahead of the reader');
    source.destroy();
    // a frame that demands a decompression window of 1 TB
    const greedy = Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0, 30 << 3, 1, 0, 0, ...Buffer.alloc(30)]);
    await t.rejects(unpack(greedy, await folderIn(root, 'greedy')), { code: /^too-large$/ });
  },
);

const overlayOf = async (upper: string, lower: string, script: string): Promise<string> => {
  const namespaces = isRoot ? ['--mount'] : ['--user', '--map-root-user', '--mount'];
  const options = `lowerdir=${upper}:${lower}${isRoot ? '' : ',userxattr'}`;
  const mount = `mount -t overlay overlay -o ${options} /mnt && cd /mnt && ${script}`;
  return (await run('unshare', [...namespaces, 'sh', '-c', mount])).stdout.trim();
};

void t.test('whiteouts hide the files of a lower layer, wherever they come in the archive', async (t) => {
  const root = t.testdir();
  const lower = await folderIn(root, 'lower');
  const names = ['kept', 'gone', 'opaque/old', 'replaced/old', 'first/old', 'file', 'last/old'];
  const folders = ['opaque/', 'replaced/', 'first/', 'last/'].map((path) => ({ path }));
  await unpack(tarOf(...folders, ...names.map((path) => ({ path, content: path }))), lower);
  const works = await overlayOf(await folderIn(root, 'other'), lower, 'true').then(
    () => true,
    () => false,
  );
  const upper = await folderIn(root, 'upper');
  await unpack(
    tarOf(
      { path: '.wh.gone' },
      { path: 'opaque/', mode: 0o555 },
      { path: 'opaque/new' },
      { path: 'opaque/.wh..wh..opq' },
      { path: 'opaque/newer' },
      { path: '.wh.replaced' },
      { path: 'replaced/' },
      { path: 'replaced/new' },
      { path: 'first/.wh..wh..opq' },
      { path: 'first/new' },
      { path: 'file', content: 'new' },
      { path: '.wh.file' },
      { path: 'last/' },
      { path: 'last/new' },
      { path: '.wh.last' },
      { path: '.wh..wh.plnk/' },
    ),
    upper,
  );
  const gone = await lstat(join(upper, 'gone'));
  t.ok(gone.isCharacterDevice() && gone.rdev === 0, 'the file becomes an overlayfs whiteout');
  if (!works) {
    t.comment('overlayfs cannot be mounted here');
    return;
  }
  const seen = await overlayOf(upper, lower, 'find . -type f | sort | tr "\\n" " "; cat file');
  t.equal(seen, './file ./first/new ./kept ./last/new ./opaque/new ./opaque/newer ./replaced/new new');
});

void t.test('unpackLayer follows links within a layer, and creates missing folders with mode 755', async (t) => {
  const folder = t.testdir();
  const umask = process.umask(0o077);
  t.teardown(() => void process.umask(umask));
  const { undeclared } = await unpack(
    tarOf(
      symlinkTo('bin', '/usr/bin'),
      { path: 'bin/tool', content: 'tool' },
      hardLinkTo('same', 'bin/tool'),
      { path: 'bin/.wh.old' },
      { path: '.wh.gone' },
      { path: 'gone/.wh.inner' },
      { path: '.wh.anew' },
      { path: 'anew/file' },
      { path: 'late/file' },
      { path: 'late/', mode: 0o750 },
    ),
    folder,
  );
  t.strictSame(undeclared, ['usr', 'usr/bin', 'anew']);
  t.strictSame((await readdir(join(folder, 'usr/bin'))).sort(), ['old', 'tool']);
  t.equal(await readFile(join(folder, 'same'), 'utf8'), 'tool');
  t.ok((await lstat(join(folder, 'gone'))).isCharacterDevice());
  const modes = ['usr', 'usr/bin', 'anew', 'late'].map(async (path) => (await lstat(join(folder, path))).mode & 0o777);
  t.strictSame(await Promise.all(modes), [0o755, 0o755, 0o755, 0o750]);
});

void t.test('unpackLayer skips device files when it lacks the host’s root privileges', async (t) => {
  const folder = t.testdir();
  const device = { path: 'null', type: '3', deviceMajor: 1, deviceMinor: 3 };
  await unpack(tarOf(device, hardLinkTo('same', 'null'), { path: 'file' }), folder, { overlayAttributes: 'user' });
  t.strictSame(await readdir(folder), ['file']);
});

void t.test('unpackLayer never writes outside its folder', async (t) => {
  const root = t.testdir({ outside: { victim: 'untouched' } });
  const outside = join(root, 'outside');
  const cases = {
    'a path with ..': [{ path: '../outside/new' }],
    'a path with .. inside': [{ path: 'a/' }, { path: 'a/../../outside/new' }],
    'a file below an absolute link': [symlinkTo('a', outside), { path: 'a/new' }],
    'a file below a relative link': [symlinkTo('a', '../outside'), { path: 'a/new' }],
    'a file below a link to a link': [symlinkTo('a', '../outside'), symlinkTo('b', 'a'), { path: 'b/new' }],
    'a file below a hard link to a link': [symlinkTo('a', '../outside'), hardLinkTo('b', 'a'), { path: 'b/new' }],
    'a folder that becomes a link': [{ path: 'a/' }, symlinkTo('a', outside), { path: 'a/new' }],
    'a file in place of a link': [symlinkTo('a', `${outside}/victim`), { path: 'a', content: 'corrupt' }],
    'a hard link to a file outside': [hardLinkTo('a', '../outside/victim'), { path: 'a', content: 'corrupt' }],
    'a hard link by an absolute path': [hardLinkTo('a', `${outside}/victim`), { path: 'a', content: 'corrupt' }],
    'an absolute path': [{ path: `${outside}/new` }],
    'a whiteout of the parent': [{ path: 'a/' }, { path: 'a/.wh...' }],
    'a whiteout below a link': [symlinkTo('a', outside), { path: 'a/.wh.victim' }],
    'an opaque mark below a link': [symlinkTo('a', root), { path: 'a/outside/.wh..wh..opq' }],
    'modes through a link': [symlinkTo('a', outside), { path: 'a/', mode: 0o700 }],
  };
  const { mode } = await lstat(outside);
  for (const [name, entries] of Object.entries(cases)) {
    const folder = await folderIn(root, name);
    const result = await unpack(tarOf(...entries), folder).catch((error: { code: string }) => error.code);
    t.ok(result === 'invalid' || typeof result === 'object', `${name}: unpacked safely, or refused`);
    t.strictSame(await readdir(outside), ['victim'], name);
    t.equal(await readFile(join(outside, 'victim'), 'utf8'), 'untouched', name);
    t.equal((await lstat(outside)).mode, mode, name);
  }
  t.notOk((await readdir(root)).includes('new'));
});

void t.test('unpackLayer refuses damaged and oversized layers with a specific error', async (t) => {
  const root = t.testdir();
  const archive = tarOf({ path: 'a', content: 'x'.repeat(5000) }, { path: 'b', content: 'y' });
  const cases: readonly [string, Buffer, Partial<LayerRules>, { code: string; message: RegExp }][] = [
    ['cut', archive.subarray(0, 3000), {}, { code: 'invalid', message: /ends in the middle/ }],
    ['cut gzip', gzipSync(archive).subarray(0, 60), {}, { code: 'invalid', message: /damaged compressed data/ }],
    ['no tar', Buffer.alloc(2000, 'hello'), {}, { code: 'invalid', message: /not a tar archive/ }],
    ['large', archive, { unpackedBytesMax: 6000 }, { code: 'too-large', message: /more than 6000 bytes/ }],
    ['many', archive, { entriesMax: 1 }, { code: 'too-large', message: /more than 1 files/ }],
    ['loop', tarOf(symlinkTo('a', 'a'), { path: 'a/b' }), {}, { code: 'invalid', message: /too many symbolic links/ }],
    ['unknown kind', tarOf({ path: 'a', type: 'S' }), {}, { code: 'invalid', message: /unknown kind/ }],
  ];
  for (const [name, bytes, changed, expected] of cases) {
    await t.rejects(unpack(bytes, await folderIn(root, name), changed), expected, name);
  }
});

void t.test('unpacking as root keeps owners, capabilities and devices', { skip: !isRoot && 'not root' }, async (t) => {
  const folder = t.testdir();
  const capability = Buffer.from('0100000200200000000000000000000000000000', 'hex').toString('latin1');
  const attributes = new Map([
    ['security.capability', capability],
    ['trusted.overlay.redirect', '/elsewhere'],
  ]);
  await unpack(
    tarOf(
      { path: 'ping', content: 'x', uid: 3_000_000, gid: 12, attributes },
      { path: 'null', type: '3', deviceMajor: 1, deviceMinor: 3 },
    ),
    folder,
  );
  const { uid, gid } = await lstat(join(folder, 'ping'));
  t.strictSame([uid, gid], [3_000_000, 12]);
  t.ok((await lstat(join(folder, 'null'))).isCharacterDevice());
  const { stdout } = await run('tar', ['--xattrs', '--xattrs-include=*', '-C', folder, '-cf', '-', 'ping'], {
    encoding: 'latin1',
  });
  t.match(stdout, 'SCHILY.xattr.security.capability');
  t.notMatch(stdout, 'overlay.redirect');
});

void t.test('rightsOf depends on the ids that the user namespace maps', async (t) => {
  const machine = '0 0 4294967295';
  t.strictSame(rightsOf(0, machine), { keepsOwnership: true, overlayAttributes: 'trusted' });
  t.strictSame(rightsOf(1000, machine), { keepsOwnership: false, overlayAttributes: 'user' });
  t.strictSame(rightsOf(0, '0 1000 1\n1 100000 65536'), { keepsOwnership: true, overlayAttributes: 'user' });
  t.strictSame(rightsOf(0, '0 1000 1'), { keepsOwnership: false, overlayAttributes: 'user' });
});

void t.test("the user's environment does not change how a layer is unpacked", async (t) => {
  const root = t.testdir();
  const settings = { TAR_OPTIONS: '--exclude=tool', LD_PRELOAD: 'libabsent.so', POSIXLY_CORRECT: '1', LANG: 'xx_XX' };
  for (const [name, value] of Object.entries(settings)) {
    const folder = await folderIn(root, name);
    const before = process.env;
    process.env = { ...before, [name]: value };
    await unpack(tarOf({ path: 'tool', content: 'x' }), folder).finally(() => (process.env = before));
    t.strictSame(await readdir(folder), ['tool'], name);
  }
});

void t.test('a backslash in the name of the folder is no escape', async (t) => {
  const folder = await folderIn(t.testdir(), String.raw`CORP\tom`);
  await unpack(tarOf({ path: 'a', content: 'x' }), folder);
  t.strictSame(await readdir(folder), ['a']);
});

void t.test('a folder keeps its time and mode if the archive returns to it', async (t) => {
  const folder = t.testdir();
  const first = [{ path: 'a/' }, { path: 'fonts/', mode: 0o750 }, { path: 'fonts.conf', content: '' }];
  await unpack(tarOf(...first, { path: 'fonts/x', content: '' }), folder);
  const { mtimeMs } = await lstat(join(folder, 'a'));
  t.hasStrict(await lstat(join(folder, 'fonts')), { mtimeMs, mode: 0o40750 });
});
