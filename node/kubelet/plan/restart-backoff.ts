export interface BackoffEntry {
  readonly delayMs: number;
  readonly updatedMs: number;
  /** the upper limit of `delayMs` */
  readonly maxMs: number;
}

export const restartDelayMsFirst = 10_000;
export const restartDelayMsMax = 300_000;
/** An entry expires after `forgottenAfterDelays * maxMs` without an update. */
const forgottenAfterDelays = 2;

const current = (entry: BackoffEntry | undefined, nowMs: number): BackoffEntry | undefined =>
  entry && nowMs - entry.updatedMs <= forgottenAfterDelays * entry.maxMs ? entry : undefined;

/** Returns the remaining delay after a failure at `failedMs`, or 0. The first failure causes no delay. */
export function backoffLeftMs(entry: BackoffEntry | undefined, failedMs: number, nowMs: number): number {
  const valid = current(entry, nowMs);
  return valid ? Math.max(0, failedMs + valid.delayMs - nowMs) : 0;
}

/** Returns the entry updated for a new attempt. The delay starts at 10 s and doubles up to `maxMs` (default 5 min). */
export function nextBackoff(entry: BackoffEntry | undefined, nowMs: number, maxMs = restartDelayMsMax): BackoffEntry {
  const valid = current(entry, nowMs);
  const delayMs = Math.min(maxMs, valid ? valid.delayMs * 2 : restartDelayMsFirst);
  return { delayMs, updatedMs: nowMs, maxMs };
}

/** Rounds a duration to seconds, and formats it as Go does: `10s`, `2m40s`, `5m0s`. */
export function durationText(ms: number): string {
  const seconds = Math.round(ms / 1000);
  return seconds < 60 ? `${seconds}s` : `${Math.floor(seconds / 60)}m${seconds % 60}s`;
}
