import { intervalOf, KeyIntervals } from '../mvcc/key-intervals.ts';

/** The union of a user's permitted key ranges. For example, a user with [a,d) and [d,f) may read [a,f). */
export class PermittedRanges {
  readonly #ranges: KeyIntervals;

  constructor(ranges: readonly { readonly key: Uint8Array; readonly rangeEnd: Uint8Array }[]) {
    this.#ranges = new KeyIntervals(ranges.map(({ key, rangeEnd }) => intervalOf(key, rangeEnd)));
  }

  /** True if the union contains the key, or all of [key, rangeEnd). */
  cover(key: Uint8Array, rangeEnd?: Uint8Array): boolean {
    return this.#ranges.covers(intervalOf(key, rangeEnd));
  }
}
