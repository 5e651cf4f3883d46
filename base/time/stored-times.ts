import { elapsedMs, jumpBetween, wallOffsetMs, type Clock } from '../clock.ts';

/**
 * Returns a stored time (ms since 1970) corrected for later changes of the wall clock. `id` identifies the object that
 * the time belongs to, for example a pod's uid.
 */
export type CorrectTime = (id: string, storedMs: number) => number;

export const asStored: CorrectTime = (_, storedMs) => storedMs;

interface Sighting {
  /** the earlier of the stored time and the time when we first saw it */
  readonly atMs: number;
  readonly offsetMs: number;
}

/**
 * Keeps the age of a stored timestamp correct when the wall clock jumps. When we first see a timestamp, we take its
 * age from the wall clock; a timestamp in the future counts as now. If the clock jumps after that, the corrected
 * timestamp moves by the same amount:
 *
 *     wall clock    12:00:10   12:00:20   set back   09:00:30
 *     stored        12:00:00   12:00:00              12:00:00
 *     corrected     12:00:00   12:00:00              09:00:00     30 s old
 */
export class StoredTimes {
  readonly #clock: Clock;
  readonly #owners = new Map<string, ReadonlyMap<string, Sighting>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Returns the function that corrects times during one reconcile of `owner`. Once that function is used, only the
   * timestamps passed to it are remembered for the owner's next reconcile; all others are forgotten.
   */
  of(owner: string): CorrectTime {
    const before = this.#owners.get(owner);
    let seen: Map<string, Sighting> | undefined;
    return (id, storedMs) => {
      if (!Number.isFinite(storedMs)) return storedMs;
      if (seen === undefined) this.#owners.set(owner, (seen = new Map()));
      const key = `${id}@${storedMs}`;
      const offsetMs = wallOffsetMs(this.#clock);
      const first = seen.get(key) ?? before?.get(key) ?? { atMs: Math.min(storedMs, this.#clock.nowMs()), offsetMs };
      seen.set(key, first);
      return first.atMs + jumpBetween(first.offsetMs, offsetMs);
    };
  }

  forget(owner: string): void {
    this.#owners.delete(owner);
  }
}

/** Converts a time on the current wall clock to the scale of `elapsedMs`. */
export const asElapsed = (wallMs: number, clock: Clock): number => elapsedMs(clock) - (clock.nowMs() - wallMs);
