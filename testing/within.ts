import { systemClock } from '../base/clock.ts';

/**
 * Limits the wait for a promise.
 * Rejects with `what` after the limit, so that a test does not hang until its file times out.
 */
export async function within<T>(promise: Promise<T>, what: string, timeoutMs = 120_000): Promise<T> {
  let cancel = (): void => {};
  const late = new Promise<never>((_, reject) => {
    cancel = systemClock.after(timeoutMs, () => reject(new Error(`not within ${timeoutMs} ms: ${what}`)));
  });
  return Promise.race([promise, late]).finally(() => cancel());
}
