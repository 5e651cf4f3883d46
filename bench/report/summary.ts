export interface Summary {
  readonly min: number;
  readonly median: number;
  readonly p90: number;
  readonly worst: number;
}

/** `values` must be sorted in ascending order. */
const percentile = (values: readonly number[], share: number): number =>
  values[Math.min(values.length - 1, Math.floor(values.length * share))] ?? NaN;

/** Summarizes times in rounded milliseconds. */
export function summaryOf(values: readonly number[]): Summary {
  const sorted = [...values].sort((a, b) => a - b);
  const at = (share: number): number => Math.round(percentile(sorted, share));
  return { min: at(0), median: at(0.5), p90: at(0.9), worst: at(1) };
}

/** Returns NaN without values. */
export const median = (values: readonly number[]): number =>
  [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? NaN;
