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

/** Copies files and folders into a folder, with their owners and modes. Resolves when the copies are on the disk. */
export async function copyAsRoot(paths: readonly string[], folder: string): Promise<void> {
  await runAsRoot(['cp', '-a', '--', ...paths, folder]);
  await runAsRoot(process.platform === 'linux' ? ['sync', '-f', folder] : ['sync']);
}
