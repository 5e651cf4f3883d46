import { type Clock, sleep, systemClock } from '../clock.ts';

/**
 * Calls `isDone` at once, and again after each pause of `pauseMs`, until it returns true. Resolves with false if the
 * time runs out or the signal aborts first. Rejects if `isDone` throws.
 */
export async function pollUntil(
  isDone: () => boolean | Promise<boolean>,
  timeoutMs: number,
  pauseMs: number,
  { clock = systemClock, signal }: { clock?: Clock; signal?: AbortSignal | undefined } = {},
): Promise<boolean> {
  const endMs = clock.monotonicMs() + timeoutMs;
  while (!(await isDone())) {
    if (clock.monotonicMs() >= endMs || signal?.aborted) return false;
    await sleep(pauseMs, clock, signal).catch(() => {}); // an abort only ends the pause
  }
  return true;
}
