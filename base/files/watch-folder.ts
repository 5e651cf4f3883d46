import { watch } from 'node:fs';

const pollMs = 100;

/**
 * Calls `look` when a folder may have changed, until the returned function is called. Throws if the folder is missing.
 * It polls if editors or other clusters have used up the user's inotify limits. `persistent` keeps the process alive.
 */
export function watchFolder(folder: string, look: () => void, { persistent = true } = {}): () => void {
  let timer: NodeJS.Timeout | undefined;
  const poll = (): void => {
    timer = setInterval(look, pollMs);
    if (!persistent) timer.unref();
  };
  try {
    const watcher = watch(folder, { persistent }, look).once('error', poll);
    return () => {
      watcher.close();
      clearInterval(timer);
    };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') throw error;
    poll();
    return () => clearInterval(timer);
  }
}
