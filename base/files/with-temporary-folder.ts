import { mkdtempSync, rmSync } from 'node:fs';
import { endSignals } from '../system/end-signals.ts';

/** All folders share one listener. Otherwise each would take the listeners of the others for the command's own. */
const folders = new Set<string>();

function remove(folder: string): void {
  folders.delete(folder);
  if (folders.size === 0) {
    process.off('exit', removeAll);
    for (const name of endSignals) process.off(name, onSignal);
  }
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
}

const removeAll = (): void => folders.forEach(remove);

function onSignal(name: NodeJS.Signals): void {
  if (process.listenerCount(name) > 1) return; // the command handles the signal itself
  removeAll();
  process.kill(process.pid, name);
}

/**
 * Calls `use` with a new folder whose path begins with `prefix`. Removes the folder afterwards, and also if the process
 * exits meanwhile or ends by a signal such as Ctrl-C.
 */
export async function withTemporaryFolder<T>(prefix: string, use: (folder: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(prefix);
  if (folders.size === 0) {
    process.once('exit', removeAll);
    // listen first, so that the count in `onSignal` includes listeners that were added with `once`
    for (const name of endSignals) process.prependListener(name, onSignal);
  }
  folders.add(folder);
  try {
    return await use(folder);
  } finally {
    remove(folder);
  }
}
