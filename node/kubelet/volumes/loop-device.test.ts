import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import { deviceFolderOf, fileAsDevice, hasLoopDevices, releaseDevices } from './loop-device.ts';

const skip = !hasLoopDevices() && 'needs root and loop devices';
const mib = 2 ** 20;

void t.test('pods share a file’s loop device until the last pod releases it', { skip }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-loop-'));
  t.teardown(() => rm(folder, { recursive: true }));
  const file = join(folder, 'content');
  const pods = ['a', 'b'].map((name) => join(folder, name));
  const attach = (pod = '', size = mib): Promise<string> => fileAsDevice(file, size, deviceFolderOf(pod, 'v'));
  const isAttached = (): boolean => execFileSync('losetup', ['--associated', file], { encoding: 'utf8' }) !== '';
  const [first, second] = pods;

  const device = await attach(first);
  t.equal(await attach(first), device, 'a restarted kubelet finds the device');
  t.equal(await attach(second, 2 * mib), device);
  t.equal(execFileSync('blockdev', ['--getsize64', device], { encoding: 'utf8' }), `${2 * mib}\n`, 'the device grew');
  await writeFile(device, 'kept');

  await releaseDevices(first ?? '');
  t.ok(isAttached(), 'the other pod still uses the device');
  await releaseDevices(second ?? '');
  await eventually('the device is detached', () => !isAttached());
  t.match(await readFile(file, 'utf8'), /^kept/);
  await t.rejects(fileAsDevice(join(folder, 'none', 'file'), mib, folder));
});

void t.test('a loop device is released if its holder cannot be recorded', { skip }, async (t) => {
  const folder = t.testdir();
  const file = join(folder, 'content');
  await symlink(join(folder, 'none', 'holder'), join(folder, 'holder')); // reads as missing, and cannot be written
  await t.rejects(fileAsDevice(file, mib, folder), { code: 'ENOENT' });
  await eventually('the device is detached', () => execFileSync('losetup', ['--associated', file]).length === 0);
});
