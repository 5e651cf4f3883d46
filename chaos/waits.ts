import { sleep, systemClock } from '../base/clock.ts';
import { pollUntil } from '../base/time/poll-until.ts';

const pollMs = 100;

/** Sleeps, and wakes early if `signal` aborts. */
export async function pause(ms: number, signal?: AbortSignal): Promise<void> {
  if (ms > 0) await sleep(ms, systemClock, signal).catch(() => {});
}

/**
 * Polls `holds` until it returns true. Resolves with false if the time runs out or the signal aborts first. A thrown
 * error counts as false.
 */
export function until(
  holds: () => boolean | Promise<boolean>,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<boolean> {
  const attempt = async (): Promise<boolean> => holds();
  return pollUntil(() => attempt().catch(() => false), timeoutMs, pollMs, { signal });
}

/** Formats milliseconds as seconds, such as `1.5 s`. */
export const secondsText = (ms: number): string => `${Number((ms / 1000).toFixed(ms < 1000 ? 3 : 1))} s`;
