import { lstatSync, readdirSync, readFileSync, readlinkSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isMissing } from '../../../base/files/is-missing.ts';
import { isSameFile } from '../../../base/files/same-file.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import { UserError } from '../../../base/user-error.ts';
import { type DataDirLock, lockDataDir } from './data-dir-lock.ts';

/**
 * With `--wal-dir`, `dir/wal` is a link, so a copy of the data directory points to the original's log. This file in the
 * log's folder names the only Raft folder that may write to it.
 */
export const ownerName = '.owner';

const ownerOf = (log: string): string | undefined =>
  isMissing(join(log, ownerName)) ? undefined : readFileSync(join(log, ownerName), 'utf8');

/** Throws if `log` holds the log of a Raft folder other than `dir`, and that folder still links to it. */
export function checkLogOwner(dir: string, log = join(dir, 'wal')): void {
  const owner = ownerOf(log);
  if (owner === undefined || isMissing(join(owner, 'wal'))) return;
  if (isSameFile(owner, dir) || !isSameFile(join(owner, 'wal'), log)) return;
  if (!readdirSync(log).some((name) => name.endsWith('.wal'))) return;
  throw new UserError(
    `${dirname(dir)} cannot use ${realpathSync(log)}, which holds the log of ${dirname(owner)}. Each data directory needs its own log, ` +
      `so copy one with \`cp -aL\`. If this one replaces ${dirname(owner)}, delete the link ${join(owner, 'wal')}`,
  );
}

function claimLinkedLog(dir: string): void {
  const link = join(dir, 'wal');
  if (lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return;
  if (isMissing(link)) {
    throw new UserError(
      `${dirname(dir)} keeps its log in ${readlinkSync(link)}, which is missing. Mount or restore that folder. For a new or restored member, create it empty`,
    );
  }
  checkLogOwner(dir);
  if (ownerOf(link) !== realpathSync(dir)) writeWholeSync(join(link, ownerName), realpathSync(dir));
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
