import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { watchFolder } from '../../../base/files/watch-folder.ts';

/** Waits until one of `names` exists in `folder`, and resolves with that name, or with undefined if `signal` aborts. */
export function waitForFile(
  folder: string,
  names: readonly string[],
  signal?: AbortSignal,
): Promise<string | undefined> {
  return new Promise((resolve) => {
    const end = (name: string | undefined): void => {
      unwatch();
      signal?.removeEventListener('abort', onAbort);
      resolve(name);
    };
    const onAbort = (): void => end(undefined);
    const check = (): void => {
      const found = names.find((name) => existsSync(join(folder, name)));
      if (found !== undefined) end(found);
    };
    const unwatch = watchFolder(folder, check);
    if (signal?.aborted) end(undefined);
    else signal?.addEventListener('abort', onAbort, { once: true });
    check();
  });
}
