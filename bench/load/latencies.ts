const usMin = 1;
const growth = 1.01;
/** Enough buckets for latencies from 1 µs to 25 minutes. */
const buckets = 2124;
const logGrowth = Math.log(growth);

/** A latency histogram whose buckets are 1 % wide. Its memory use does not depend on the number of samples. */
export class Latencies {
  readonly #counts = new Uint32Array(buckets);
  #total = 0;

  add(ms: number): void {
    const bucket = Math.round(Math.log(Math.max(usMin, ms * 1000)) / logGrowth);
    this.#counts[Math.min(bucket, buckets - 1)]!++;
    this.#total++;
  }

  /** Returns a latency percentile in milliseconds; `share` is 0.99 for p99. NaN if there are no samples. */
  percentile(share: number): number {
    let left = Math.ceil(this.#total * share);
    const bucket = this.#counts.findIndex((count) => (left -= count) <= 0 && count > 0);
    return bucket < 0 ? NaN : growth ** bucket / 1000;
  }
}
