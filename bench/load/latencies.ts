const usMin = 1;
const growth = 1.01;
/** Enough buckets for latencies from 1 µs to 25 minutes. */
const buckets = 2124;
const logGrowth = Math.log(growth);

/** Counts times in buckets that are 1 % wide, so its memory does not depend on the number of calls. */
export class Latencies {
  readonly #counts = new Uint32Array(buckets);
  #total = 0;

  add(ms: number): void {
    const bucket = Math.round(Math.log(Math.max(usMin, ms * 1000)) / logGrowth);
    this.#counts[Math.min(bucket, buckets - 1)]!++;
    this.#total++;
  }

  /** Returns the time in milliseconds that this share of the calls does not exceed. NaN without calls. */
  percentile(share: number): number {
    let left = Math.ceil(this.#total * share);
    const bucket = this.#counts.findIndex((count) => (left -= count) <= 0 && count > 0);
    return bucket < 0 ? NaN : growth ** bucket / 1000;
  }
}
