interface Reading {
  readonly atNs: number;
  readonly nanoseconds: number;
  readonly nanoCores: number | undefined;
}

const nsPerSecond = 1e9;
/** The minimum interval between two readings. A rate over a shorter interval would be too imprecise. */
const windowNsMin = 1e9;
const forgottenAfterNs = 600e9;

/** Computes the average CPU usage between two readings of cumulative CPU time. */
export class UsageRates {
  readonly #last = new Map<string, Reading>();

  /** Records a reading, and returns the usage in billionths of a CPU; undefined for the first reading. */
  nanoCores(id: string, atNs: number, nanoseconds: number): number | undefined {
    const before = this.#last.get(id);
    const passedNs = before === undefined ? 0 : atNs - before.atNs;
    if (before !== undefined && passedNs >= 0 && passedNs < windowNsMin) return before.nanoCores;
    const used = nanoseconds - (before?.nanoseconds ?? 0);
    // there is no rate if the CPU time fell (the counter was reset) or if the clock was set back
    const nanoCores =
      before === undefined || used < 0 || passedNs < 0 ? undefined : Math.round((used * nsPerSecond) / passedNs);
    this.#last.set(id, { atNs, nanoseconds, nanoCores });
    return nanoCores;
  }

  /** Removes the entries whose last reading is more than ten minutes old. */
  forgetOld(nowNs: number): void {
    for (const [id, { atNs }] of this.#last) if (Math.abs(nowNs - atNs) > forgottenAfterNs) this.#last.delete(id);
  }
}
