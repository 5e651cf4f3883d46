/** The upper bounds of the buckets in seconds, as in etcd's disk metrics: 1 ms, then doubled each time. */
export const durationBounds: readonly number[] = Array.from({ length: 14 }, (_, i) => 0.001 * 2 ** i);

/** Counts values in buckets with these upper bounds. */
export class Histogram {
  readonly bounds: readonly number[];
  /** the count of each bucket, not cumulative; the last is for values above all bounds */
  readonly counts: number[];
  sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = Array.from({ length: bounds.length + 1 }, () => 0);
  }

  add(value: number): void {
    let bucket = 0;
    while (bucket < this.bounds.length && value > this.bounds[bucket]!) bucket++;
    this.counts[bucket]!++;
    this.sum += value;
  }

  get count(): number {
    return this.counts.reduce((sum, count) => sum + count, 0);
  }
}

/** A histogram of durations. `observe` takes milliseconds; bounds and sum are in seconds, as Prometheus expects. */
export class DurationHistogram extends Histogram {
  constructor(bounds = durationBounds) {
    super(bounds);
  }

  observe(ms: number): void {
    this.add(ms / 1000);
  }
}
