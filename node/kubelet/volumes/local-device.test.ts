import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, symlink, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { PodFiles } from '../pod-files.ts';
import { mountDevice } from './local-device.ts';
import { isMounted, unmountBelow } from './memory-volume.ts';

const canLoop = process.getuid?.() === 0 && existsSync('/dev/loop-control');
const skip = !canLoop && 'needs root and loop devices';

void t.test('an empty device is formatted, and its files survive a remount and their pod', { skip }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-device-'));
  t.teardown(() => rm(folder, { recursive: true }));
  const disk = join(folder, 'disk');
  await writeFile(disk, '');
  await truncate(disk, 2 ** 24);
  const device = execFileSync('losetup', ['-f', '--show', disk], { encoding: 'utf8' }).trim();
  t.teardown(() => execFileSync('losetup', ['-d', device]));
  const place = join(folder, 'mounted');
  t.teardown(() => unmountBelow(place));
  await t.rejects(mountDevice(device, place, 'ext4', ['ro']), /unformatted/, 'a read-only mount formats nothing');
  await t.rejects(mountDevice(device, place, 'ext4', [], true), /unformatted/, 'nor does a read-only claim');
  const other = join(folder, 'other');
  t.teardown(() => unmountBelow(other));
  t.strictSame(await Promise.all([place, other].map((each) => mountDevice(device, each))), [place, other]);
  await unmountBelow(other);
  await writeFile(join(place, 'file'), 'kept');
  await unmountBelow(place);
  t.notOk(await isMounted(place));
  await mountDevice(device, place);
  t.equal(execFileSync('cat', [join(place, 'file')], { encoding: 'utf8' }), 'kept');

  await symlink(folder, join(folder, 'link'));
  const files = new PodFiles(join(folder, 'link'), 'cluster.local');
  t.teardown(() => unmountBelow(folder));
  t.ok(await isMounted(await mountDevice(device, join(files.podDir('u'), 'v'))), 'the data folder may be a symlink');
  await t.resolves(files.remove('u', {}));
  t.ok(existsSync(join(place, 'file')), 'the removal of a pod keeps the files');
});
