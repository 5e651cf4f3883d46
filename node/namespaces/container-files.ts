import { renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { makeFolderSync } from '../../base/files/make-folder.ts';
import { syncToDisk } from '../../base/files/write-whole.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { asRootMethods, runCommand } from './as-root-of-user.ts';

/**
 * Runs a command as root of a user namespace, so that a non-root user can access files owned by container users. If
 * user namespaces do not work, containers cannot have run as other users, so this runs the command directly.
 */
async function runAsRoot(command: readonly string[]): Promise<void> {
  const ways = process.getuid?.() === 0 || process.platform !== 'linux' ? [] : Object.values(asRootMethods());
  for (const asRoot of ways) {
    const isDone = await runCommand(asRoot(command)).then(
      () => true,
      () => false, // the next method may work
    );
    if (isDone) return;
  }
  await runCommand(command);
}

/** Deletes the paths, including files owned by users inside containers. Ignores files that it cannot delete. */
export const removeAsRoot = (paths: readonly string[]): Promise<void> =>
  runAsRoot(['rm', '-rf', '--', ...paths]).catch(() => {});

/**
 * Creates the folder `to` with a copy of `paths`, which are relative to `from`. The files keep their owners and modes.
 * `to` appears only when the whole copy is on the disk. A failed copy is deleted, as it may have filled the disk.
 */
export async function copyAsRoot(from: string, paths: readonly string[], to: string): Promise<void> {
  const partial = `${to}.partial`;
  await removeAsRoot([partial]); // the remains of an interrupted copy
  try {
    makeFolderSync(partial, 0o700);
    for (const [folder, inside] of Map.groupBy(paths, (path) => join(partial, dirname(path)))) {
      makeFolderSync(folder, 0o755);
      await runAsRoot(['cp', '-a', '--', ...inside.map((path) => `${from}/${path}`), folder]);
    }
    await runAsRoot(process.platform === 'linux' ? ['sync', '-f', partial] : ['sync']);
    renameSync(partial, to);
  } catch (error) {
    await removeAsRoot([partial]);
    const [cause] = ((error as { stderr?: string }).stderr || messageOf(error)).split('\n', 1);
    throw new UserError(`cannot copy ${from} to ${to}: ${cause}\n    Remove the cause, and run the command again`);
  }
  syncToDisk(dirname(to));
}
