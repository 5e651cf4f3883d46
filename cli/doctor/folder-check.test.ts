import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { hasOwnNetwork, inOwnNetwork, ownNamespaces } from '../../node/kubelet/testing/own-network.ts';
import { checkFolder } from './folder-check.ts';

if (!hasOwnNetwork) {
  const skip = spawnSync('unshare', [...ownNamespaces, 'true']).status !== 0 && 'needs root on Linux';
  void t.test('checkFolder on a small disk', { skip }, inOwnNetwork);
} else {
  void t.test('checkFolder says that a disk with free space has no free inodes', async (t) => {
    const disk = mkdtempSync(join(tmpdir(), 'kuorum-inodes-'));
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64m,nr_inodes=1', 'tmpfs', disk]);
    t.teardown(() => {
      execFileSync('umount', [disk]);
      rmSync(disk, { recursive: true });
    });
    t.match((await checkFolder(disk)).at(-1), { state: /^fault$/, text: /has no free inodes/ });
  });
}
