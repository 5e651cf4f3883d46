import { stampOf } from './file-stamp.ts';

/**
 * Calls `load` now, and returns a getter that calls it again whenever the files have changed. If a reload throws, the
 * getter keeps the previous value, and calls `onInvalid` once for that change.
 */
export function lastValidContent<T>(
  files: readonly string[],
  load: (isReload: boolean) => T,
  onInvalid: (error: unknown) => void,
): () => T {
  let stamp = stampOf(files);
  let loaded = load(false);
  let refusedStamp: string | undefined;
  return () => {
    const now = stampOf(files);
    if (now === stamp) return loaded;
    try {
      loaded = load(true);
      stamp = now; // after a failure we try again, because a chmod does not change the stamp
    } catch (error) {
      if (now !== refusedStamp) onInvalid(error);
      refusedStamp = now;
    }
    return loaded;
  };
}
