import { lstatSync, readFileSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isMissing } from '../../../base/files/is-missing.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import { type DataDirLock, lockDataDir } from './data-dir-lock.ts';
import { WrongDataDirError } from './disk-error.ts';

/** Compares inodes, because a folder can have several paths. */
function isSameFolder(a: string, b: string): boolean {
  if (isMissing(a) || isMissing(b)) return false;
  const one = statSync(a, { bigint: true });
  const other = statSync(b, { bigint: true });
  return one.dev === other.dev && one.ino === other.ino;
}

/**
 * With `--wal-dir`, `dir/wal` is a link, so a copy of the data directory points to the original's log. The file
 * `.owner` in the log's folder names the only directory that may write to it. If that one has been moved or deleted,
 * `dir` takes its place.
 */
function claimLinkedLog(dir: string): void {
  const link = join(dir, 'wal');
  if (lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return;
  const log = readlinkSync(link);
  if (isMissing(link)) {
    throw new WrongDataDirError(
      `${dirname(dir)} keeps its log in ${log}, which is missing. Mount or restore that folder`,
    );
  }
  const file = join(link, '.owner');
  const owner = isMissing(file) ? undefined : readFileSync(file, 'utf8');
  if (owner !== undefined && isSameFolder(owner, dir)) return;
  if (owner !== undefined && isSameFolder(join(owner, 'wal'), link)) {
    throw new WrongDataDirError(
      `${dirname(dir)} and ${dirname(owner)} link to the same log, ${log}. A copy of a data directory needs its own log: ` +
        `make it with \`cp -aL\`. If it replaces the original, delete the link ${join(owner, 'wal')}`,
    );
  }
  writeWholeSync(file, realpathSync(dir));
}

/** Locks a member's Raft folder for writing. Rejects if it is in use, or if its log belongs to another folder. */
export async function lockRaftDir(dir: string): Promise<DataDirLock> {
  const lock = await lockDataDir(dir);
  try {
    claimLinkedLog(dir);
    return lock;
  } catch (error) {
    await lock.release();
    throw error;
  }
}
