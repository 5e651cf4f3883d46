export interface KeptLogs {
  readonly folder: string;
  readonly deletedAtMs: number;
  readonly bytes: number;
}

export const keptMs = 60 * 60_000;
/** the limit for the logs of all deleted pods of a node */
export const keptBytesMax = 64 * 1024 * 1024;

/** Returns the folders to remove: those that are too old or too large, then the oldest until the rest fit. */
export function planRetention(kept: readonly KeptLogs[], nowMs: number): string[] {
  const newestFirst = kept.toSorted((a, b) => b.deletedAtMs - a.deletedAtMs);
  let total = 0;
  return newestFirst
    .filter(({ deletedAtMs, bytes }) => {
      if (nowMs - deletedAtMs >= keptMs || bytes > keptBytesMax) return true;
      total += bytes;
      return total > keptBytesMax;
    })
    .map(({ folder }) => folder);
}
