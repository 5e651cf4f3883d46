import type { Clock } from '../../base/clock.ts';

/** Waits until the work ends, fails or takes too long, or until the signal aborts. The work itself continues. */
export async function atMost(
  delayMs: number,
  work: Promise<unknown>,
  clock: Clock,
  signal?: AbortSignal,
): Promise<void> {
  let stopWaiting = (): void => {};
  const late = new Promise<void>((resolve) => (stopWaiting = resolve));
  const cancel = clock.after(Math.max(0, delayMs), stopWaiting);
  signal?.addEventListener('abort', stopWaiting, { once: true });
  if (signal?.aborted) stopWaiting();
  try {
    await Promise.race([work, late]);
  } catch {
    // the code that started the work handles its error
  } finally {
    cancel();
    signal?.removeEventListener('abort', stopWaiting);
  }
}
