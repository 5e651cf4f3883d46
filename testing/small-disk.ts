import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Test } from 'tap';

/** The reason to skip a test that needs `smallDisk`, or false. */
export const mountMissing = (): string | false =>
  spawnSync('unshare', ['--mount', 'true']).status !== 0 && 'needs the right to mount';

export interface SmallDisk {
  readonly folder: string;
  /** takes all free blocks but these */
  readonly fill: (blocksLeft?: number) => void;
  readonly free: () => void;
}

/** Mounts a disk of 4 MiB until the test ends. */
export function smallDisk(t: Pick<Test, 'teardown'>): SmallDisk {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-disk-'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'tmpfs', folder]);
  t.teardown(() => {
    execFileSync('umount', ['-l', folder]);
    rmdirSync(folder);
  });
  const filler = join(folder, 'filler');
  return {
    folder,
    fill(blocksLeft = 0) {
      const { bavail, bsize } = statfsSync(folder);
      writeFileSync(filler, Buffer.alloc(Math.max(0, bavail - blocksLeft) * bsize), { flag: 'a' });
    },
    free: () => rmSync(filler),
  };
}
