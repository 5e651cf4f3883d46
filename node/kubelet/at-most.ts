import type { Clock } from '../../base/clock.ts';

/**
 * Waits until the work ends, fails or takes too long, or until the signal aborts. The work itself continues.
 * Returns true if it has ended or failed.
 */
export async function atMost(
  delayMs: number,
  work: Promise<unknown>,
  clock: Clock,
  signal?: AbortSignal,
): Promise<boolean> {
  let stopWaiting = (): void => {};
  const late = new Promise<void>((resolve) => (stopWaiting = resolve));
  const cancel = clock.after(Math.max(0, delayMs), stopWaiting);
  signal?.addEventListener('abort', stopWaiting, { once: true });
  if (signal?.aborted) stopWaiting();
  try {
    return await Promise.race([work.then(() => true), late.then(() => false)]);
  } catch {
    return true; // the code that started the work handles its error
  } finally {
    cancel();
    signal?.removeEventListener('abort', stopWaiting);
  }
}
