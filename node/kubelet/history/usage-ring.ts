export interface RingSize {
  readonly periodMs: number;
  readonly slots: number;
}

/**
 * The last values of a series, one for each period. Periods without a value hold NaN. With 4 slots of 10 s:
 *
 *     set(21 s, a)    . . a .        slot 2
 *     set(45 s, b)    b . a .        slot 4 wraps around to index 0; slot 3 has no value
 *     read(49 s)      . a . b        the oldest first
 */
export class UsageRing {
  readonly #size: RingSize;
  readonly #values: Float32Array;
  #lastSlot: number;

  constructor(size: RingSize, values = new Float32Array(size.slots).fill(NaN), lastSlot = -Infinity) {
    this.#size = size;
    this.#values = values;
    this.#lastSlot = lastSlot;
  }

  /** A later value of the same period replaces the earlier one. */
  set(atMs: number, value: number): void {
    this.#values[this.#moveTo(atMs) % this.#size.slots] = value;
  }

  /** Returns the values until now, the oldest first. */
  read(nowMs: number): number[] {
    const last = Math.floor(nowMs / this.#size.periodMs);
    const { slots } = this.#size;
    return Array.from({ length: slots }, (_, i) => {
      const slot = last - slots + 1 + i;
      const isKept = slot <= this.#lastSlot && slot > this.#lastSlot - slots;
      return isKept ? (this.#values[slot % slots] ?? NaN) : NaN;
    });
  }

  /** Returns the state to save, in the form that the constructor accepts. */
  saved(): { readonly values: Float32Array; readonly lastSlot: number } {
    return { values: this.#values, lastSlot: this.#lastSlot };
  }

  /**
   * Advances the ring to `atMs`: clears the slots between the last value and that time, and returns the current slot.
   * If the clock was set back, it clears the slots that now lie in the future.
   */
  #moveTo(atMs: number): number {
    const { periodMs, slots } = this.#size;
    const slot = Math.floor(atMs / periodMs);
    const to = Math.max(slot, this.#lastSlot);
    const from = Math.max(Math.min(slot, this.#lastSlot) + 1, to - slots + 1);
    for (let passed = from; passed <= to; passed++) this.#values[passed % slots] = NaN;
    this.#lastSlot = slot;
    return slot;
  }
}
