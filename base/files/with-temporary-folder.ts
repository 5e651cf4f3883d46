import { mkdtempSync, rmSync } from 'node:fs';
import { endSignals } from '../system/end-signals.ts';

/**
 * Calls `use` with a new folder whose path begins with `prefix`. Removes the folder afterwards, and also if the process
 * exits meanwhile or ends by a signal such as Ctrl-C.
 */
export async function withTemporaryFolder<T>(prefix: string, use: (folder: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(prefix);
  const remove = (): void => {
    process.off('exit', remove);
    for (const name of endSignals) process.off(name, onSignal);
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  };
  const onSignal = (name: NodeJS.Signals): void => {
    if (process.listenerCount(name) > 1) return; // the command handles the signal itself
    remove();
    process.kill(process.pid, name);
  };
  process.once('exit', remove);
  // listen first, so that the count above includes listeners that were added with `once`
  for (const name of endSignals) process.prependListener(name, onSignal);
  try {
    return await use(folder);
  } finally {
    remove();
  }
}
