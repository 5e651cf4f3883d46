export interface BackoffEntry {
  readonly delayMs: number;
  readonly updatedMs: number;
}

export const restartDelayMsFirst = 10_000;
export const restartDelayMsMax = 300_000;
/** An entry expires if the next failure comes more than this long after its update, whatever the maximum delay. */
const expiryMs = 600_000;

const current = (entry: BackoffEntry | undefined, failedMs: number): BackoffEntry | undefined =>
  entry && failedMs - entry.updatedMs <= expiryMs ? entry : undefined;

/** Returns the remaining delay after a failure at `failedMs`, or 0. The first failure causes no delay. */
export function backoffLeftMs(entry: BackoffEntry | undefined, failedMs: number, nowMs: number): number {
  const valid = current(entry, failedMs);
  return valid ? Math.max(0, failedMs + valid.delayMs - nowMs) : 0;
}

/** Returns the entry updated for a new attempt. The delay starts at 10 s and doubles up to `maxMs` (default 5 min). */
export function nextBackoff(
  entry: BackoffEntry | undefined,
  nowMs: number,
  maxMs = restartDelayMsMax,
  failedMs = nowMs,
): BackoffEntry {
  const valid = current(entry, failedMs);
  const delayMs = Math.min(maxMs, valid ? valid.delayMs * 2 : restartDelayMsFirst);
  return { delayMs, updatedMs: nowMs };
}

/** When to repeat a step that has failed, and the delay that led to that time. */
export interface Retry {
  readonly retryAtMs: number;
  readonly delayMs?: number;
}

const retryMsMax = 10_000;

/**
 * Plans the next try to create a sandbox or a container. The delay grows slowly, so that a pod starts soon after a
 * quick fix. The delay is capped at Kubernetes' 10 s, because each try may start programs and mount file systems.
 */
export function nextRetry(last: Retry | undefined, firstMs: number, nowMs: number): Retry {
  const delayMs = last?.delayMs === undefined ? firstMs : Math.min(retryMsMax, Math.round(last.delayMs * 1.1));
  return { retryAtMs: nowMs + delayMs, delayMs };
}
