import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { waysToRoot } from './as-root-of-user.ts';

const run = promisify(execFile);

/**
 * Runs a command on files of containers' users. An ordinary user needs to be root in a user namespace for that.
 * Without a way to become root, no container had another user.
 */
async function runAsRoot(words: readonly string[]): Promise<void> {
  const ways = process.getuid?.() === 0 || process.platform !== 'linux' ? [] : Object.values(waysToRoot());
  for (const asRoot of ways) {
    const [program = '', ...args] = asRoot(words);
    const isDone = await run(program, args).then(
      () => true,
      () => false, // the next way may work
    );
    if (isDone) return;
  }
  await run(words[0] ?? '', words.slice(1));
}

/** Deletes as much as the user may. */
export const removeAsRoot = (paths: readonly string[]): Promise<void> =>
  runAsRoot(['rm', '-rf', '--', ...paths]).catch(() => {});

/** Copies files and folders into a folder, with their owners and modes. */
export const copyAsRoot = (paths: readonly string[], folder: string): Promise<void> =>
  runAsRoot(['cp', '-a', '--', ...paths, folder]);
