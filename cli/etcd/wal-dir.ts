import { makeFolderSync } from '../../base/files/make-folder.ts';
import { existsSync, lstatSync, readlinkSync, realpathSync, symlinkSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { hasContent } from '../../base/files/data-folder.ts';
import { UserError } from '../../base/user-error.ts';
import { logFolderFault, refuse } from '../../cluster/files.ts';
import { checkLogOwner, ownerName } from '../../raft/runtime/disk/raft-dir-lock.ts';

/**
 * Puts the write-ahead log into a separate folder. `<data-dir>/raft/wal` becomes a link to it, so that all programs
 * that read a data directory (recovery, verification, a start without --wal-dir) find the log. Throws if the data
 * directory already keeps a log elsewhere, because a member that started with an empty log would forget its Raft votes.
 */
export function linkWalDir(dataDir: string, walDir: string): void {
  const inside = join(dataDir, 'raft', 'wal');
  const wanted = resolve(walDir);
  if (wanted === resolve(inside)) return; // the log's usual place
  const found = lstatSync(inside, { throwIfNoEntry: false });
  if (found === undefined) {
    makeFolderSync(wanted, 0o700);
    refuse(logFolderFault(wanted));
    checkLogOwner(dirname(inside), wanted);
    makeFolderSync(dirname(inside), 0o700);
    symlinkSync(wanted, inside);
    return;
  }
  if (!found.isSymbolicLink()) {
    const advice = hasContent(wanted, ownerName)
      ? `${wanted} is not empty either, so it may hold another log. Leave out --wal-dir, or name an empty folder`
      : `First move its files to ${wanted}, and delete ${inside}`;
    throw new UserError(`--wal-dir: ${inside} already contains a log. ${advice}`);
  }
  const target = existsSync(inside) ? realpathSync(inside) : readlinkSync(inside);
  if (target !== (existsSync(wanted) ? realpathSync(wanted) : wanted)) {
    throw new UserError(
      `--wal-dir is ${wanted}, but ${dataDir} already keeps its log in ${target}. If you have moved the log, or it belongs to another cluster, delete the link ${inside}`,
    );
  }
}
