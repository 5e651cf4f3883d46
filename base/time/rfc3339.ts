import { memoized } from '../memoized.ts';

/** Caches the last result, because formatting is slow and most callers ask for the current second. */
const ofSecond = memoized(1, (second: number) => `${new Date(second * 1000).toISOString().slice(0, 19)}Z`);

/** RFC 3339 with seconds, as metav1.Time: `2026-01-02T03:04:05Z`. */
export const rfc3339 = (ms: number): string => ofSecond(Math.floor(ms / 1000));

/** RFC 3339 with microseconds, as metav1.MicroTime: `2026-01-02T03:04:05.678000Z`. */
export const rfc3339Micro = (ms: number): string => `${new Date(ms).toISOString().slice(0, 23)}000Z`;
