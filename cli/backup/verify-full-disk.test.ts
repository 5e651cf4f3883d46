import { execFileSync, spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { hasOwnNetwork, inOwnNetwork, ownNamespaces } from '../../node/kubelet/testing/own-network.ts';
import { TestCluster } from '../../store/etcd/testing/test-cluster.ts';
import { verify } from './verify-actions.ts';

t.setTimeout(300_000);

const diskBytes = 8 * 1024 * 1024;

/** Returns a small disk with the data of a stopped member in `m`. */
async function diskWithMember(t: Test): Promise<string> {
  const cluster = await TestCluster.start(1);
  const disk = mkdtempSync(join(tmpdir(), 'kuorum-full-'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${diskBytes}`, 'tmpfs', disk]);
  t.teardown(async () => {
    await cluster.stop();
    execFileSync('umount', [disk]);
    rmSync(disk, { recursive: true });
  });
  await cluster.stopMember(0);
  cpSync(cluster.optionsOf(0).dataDir, join(disk, 'm'), { recursive: true });
  t.capture(process.stdout, 'write', () => true);
  return disk;
}

if (!hasOwnNetwork) {
  const skip = spawnSync('unshare', [...ownNamespaces, 'true']).status !== 0 && 'needs root on Linux';
  void t.test('verify on a full disk', { skip }, inOwnNetwork);
} else {
  void t.test('verify works however little room the disk has, or names the folders that lack room', async (t) => {
    const disk = await diskWithMember(t);
    const member = join(disk, 'm');
    const filler = join(disk, 'filler');
    mkdirSync(join(disk, 'tmp'));
    t.throws(() => writeFileSync(filler, Buffer.alloc(diskBytes)), { code: 'ENOSPC' });
    const before = tmpdir();
    process.env['TMPDIR'] = join(disk, 'tmp');
    await t.rejects(verify(member), { message: new RegExp(`neither ${member} nor ${disk}/tmp has room.* set TMPDIR`) });
    process.env['TMPDIR'] = before;
    const { size } = statSync(filler);
    for (let pages = 0; pages < 12; pages++) {
      truncateSync(filler, size - pages * 4096);
      await t.resolves(verify(member), `${pages} free pages`);
    }
    t.strictSame(
      readdirSync(member).filter((name) => name.startsWith('.')),
      [],
      'no copy stays',
    );
  });

  void t.test('verify does not report an unreadable folder as damage', async (t) => {
    const disk = await diskWithMember(t);
    for (const part of ['m', 'm/raft', 'm/raft/wal', 'm/store', 'm/store/db-1']) {
      const path = join(disk, part);
      renameSync(path, join(disk, 'aside'));
      symlinkSync(path, path); // a loop of links stands in for missing permissions, which do not stop root
      await t.rejects(verify(join(disk, 'm')), { message: /ELOOP/ }, part);
      rmSync(path);
      renameSync(join(disk, 'aside'), path);
    }
  });
}
