import { systemClock } from '../base/clock.ts';

/**
 * Waits for a promise for at most `timeoutMs`, and then rejects with an error that mentions `what`. This keeps a test
 * from hanging until the whole test file times out.
 */
export async function within<T>(promise: Promise<T>, what: string, timeoutMs = 120_000): Promise<T> {
  let cancel = (): void => {};
  const late = new Promise<never>((_, reject) => {
    cancel = systemClock.after(timeoutMs, () => reject(new Error(`not within ${timeoutMs} ms: ${what}`)));
  });
  return Promise.race([promise, late]).finally(() => cancel());
}
