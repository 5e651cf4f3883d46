import { sleep, systemClock } from '../base/clock.ts';
import { untilAborted } from '../base/abort.ts';

const pollMs = 100;

/** Sleeps, and wakes early if `signal` aborts. */
export async function pause(ms: number, signal?: AbortSignal): Promise<void> {
  if (ms > 0) await sleep(ms, systemClock, signal).catch(() => {});
}

/** Rejects with the signal's reason if `work` is still running `graceMs` after an abort. */
export async function unlessAborted<T>(work: Promise<T>, signal: AbortSignal, graceMs = 0): Promise<T> {
  const aborted = untilAborted(signal).then(() => pause(graceMs));
  return Promise.race([work, aborted.then(() => Promise.reject(signal.reason as Error))]);
}

/**
 * Polls `holds` until it returns true. Resolves with false if the time runs out or the signal aborts first. A thrown
 * error counts as false.
 */
export async function until(
  holds: () => boolean | Promise<boolean>,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<boolean> {
  const deadlineMs = systemClock.monotonicMs() + timeoutMs;
  const attempt = async (): Promise<boolean> => holds();
  while (!(await attempt().catch(() => false))) {
    if (systemClock.monotonicMs() >= deadlineMs || signal?.aborted) return false;
    await pause(pollMs, signal);
  }
  return true;
}

/** Formats milliseconds as seconds, such as `1.5 s`. */
export const secondsText = (ms: number): string => `${Number((ms / 1000).toFixed(ms < 1000 ? 3 : 1))} s`;
