import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import t from 'tap';
import { ociMissing } from '../testing/busybox.ts';
import { makeRoot, unmountRoot } from './root-file-system.ts';

const skip = ociMissing() ?? false;

void t.test('an image may have as many layers as Docker allows', { skip }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-root-'));
  t.teardown(async () => {
    await unmountRoot(join(folder, 'c'));
    await rm(folder, { recursive: true });
  });
  const layers = Array.from({ length: 127 }, (_, i) => join(folder, String(i).padStart(64, '0'), 'files'));
  for (const [i, layer] of layers.entries()) {
    await mkdir(layer, { recursive: true });
    await writeFile(join(layer, 'top'), String(i));
    await writeFile(join(layer, `f${i}`), '');
  }
  await mkdir(join(folder, 'c'));
  const kind = await makeRoot(join(folder, 'c'), layers, { onCopy: (reason) => t.fail(reason) });
  t.equal(kind, 'overlay');
  const root = join(folder, 'c', 'rootfs');
  t.equal((await readdir(root)).length, 128);
  t.equal(await readFile(join(root, 'top'), 'utf8'), '126');
  await writeFile(join(root, 'written'), 'x');
  t.strictSame(await readdir(join(folder, 'c', 'upper')), ['written']);
});

void t.test('a folder of the image can be replaced by another one', { skip }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-root-'));
  t.teardown(async () => {
    await unmountRoot(join(folder, 'c'));
    await rm(folder, { recursive: true });
  });
  await mkdir(join(folder, 'layer', 'data'), { recursive: true });
  await writeFile(join(folder, 'layer', 'data', 'old'), '');
  await mkdir(join(folder, 'c'));
  await makeRoot(join(folder, 'c'), [join(folder, 'layer')], { onCopy: (reason) => t.fail(reason) });
  await promisify(execFile)('sh', ['-c', 'rm -r data && mkdir data'], { cwd: join(folder, 'c', 'rootfs') });
  t.strictSame(await readdir(join(folder, 'c', 'rootfs', 'data')), []);
});
