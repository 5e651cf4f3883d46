/**
 * An autoscaler's recent recommendations and changes. They are kept in memory only. A newly elected leader takes the
 * current replica count as its first recommendation, so it waits one stabilization window before it scales down.
 */
export interface History {
  /** the replica counts that the metrics proposed before limits were applied, oldest first */
  readonly recommendations: readonly Recommendation[];
  readonly changes: readonly ScaleChange[];
}

export interface Recommendation {
  readonly replicas: number;
  readonly atMs: number;
}

export interface ScaleChange {
  /** replicas added, or negative for replicas removed */
  readonly by: number;
  readonly atMs: number;
}

/** Covers the longest stabilization window and the longest policy period that the API accepts. */
const keptMs = 3_600_000;
/** Enough for more than one entry a second for an hour. */
const entriesMax = 4_000;

const recent = <T extends { readonly atMs: number }>(entries: readonly T[], nowMs: number, windowMs = 0): T[] =>
  entries.filter(({ atMs }) => atMs >= nowMs - Math.max(keptMs, windowMs)).slice(1 - entriesMax);

/** `windowMs` is the default stabilization window, which a flag may make longer than `keptMs`. */
export const withRecommendation = (history: History, replicas: number, nowMs: number, windowMs?: number): History => ({
  ...history,
  recommendations: [...recent(history.recommendations, nowMs, windowMs), { replicas, atMs: nowMs }],
});

export const withChange = (history: History, by: number, nowMs: number): History => ({
  ...history,
  changes: [...recent(history.changes, nowMs), { by, atMs: nowMs }],
});

/** Starts a history whose first recommendation is the current replica count. */
export const newHistory = (replicas: number, nowMs: number): History => ({
  recommendations: [{ replicas, atMs: nowMs }],
  changes: [],
});
