const retryBaseMs = 1000;

/** The backoff for replacing pods that fail again and again. The next attempt is due at `atMs + delayMs`. */
export interface PodRetry {
  readonly delayMs: number;
  readonly atMs: number;
}

export const untilRetryMs = (last: PodRetry | undefined, nowMs: number): number =>
  last ? Math.max(0, last.atMs + last.delayMs - nowMs) : 0;

/** Doubles the delay, unless the last failure was long ago. */
export function nextRetry(last: PodRetry | undefined, nowMs: number, retryMaxMs: number): PodRetry {
  const isRecent = last !== undefined && nowMs < last.atMs + 2 * retryMaxMs;
  return { delayMs: isRecent ? Math.min(retryMaxMs, 2 * last.delayMs) : retryBaseMs, atMs: nowMs };
}
