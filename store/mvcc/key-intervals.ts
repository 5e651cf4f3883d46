import { partitionPoint } from '../../base/partition-point.ts';
import { keyRange, type KeyName, compareNames } from './key-name.ts';

/** [start, end); `end` undefined: no upper bound */
export interface KeyInterval {
  readonly start: KeyName;
  readonly end: KeyName | undefined;
}

const reaches = (end: KeyName | undefined, other: KeyName | undefined): boolean =>
  end === undefined || (other !== undefined && end >= other);

/** Converts an etcd key range to an interval. A single key becomes [key, key + '\0'). */
export function intervalOf(key: Uint8Array, rangeEnd: Uint8Array | undefined): KeyInterval {
  const { start, end, single } = keyRange(key, rangeEnd);
  return single ? { start, end: `${start}\0` } : { start, end };
}

/**
 * A union of intervals. Intervals that overlap or touch are joined.
 *
 *     [a,c) [b,d) [d,f)   [x,∞)      →      [a,f) [x,∞)
 */
export class KeyIntervals {
  readonly merged: readonly KeyInterval[];

  constructor(intervals: readonly KeyInterval[]) {
    const sorted = intervals
      .filter(({ start, end }) => end === undefined || start < end)
      .sort((a, b) => compareNames(a.start, b.start));
    const merged: KeyInterval[] = [];
    for (const next of sorted) {
      const last = merged[merged.length - 1];
      if (last === undefined || !reaches(last.end, next.start)) merged.push(next);
      else if (!reaches(last.end, next.end)) merged[merged.length - 1] = { start: last.start, end: next.end };
    }
    this.merged = merged;
  }

  has(key: KeyName): boolean {
    const found = this.#startingAtOrBefore(key);
    return found !== undefined && (found.end === undefined || key < found.end);
  }

  /** True if the union contains the whole interval. */
  covers({ start, end }: KeyInterval): boolean {
    return this.has(start) && reaches(this.#startingAtOrBefore(start)!.end, end);
  }

  #startingAtOrBefore(start: KeyName): KeyInterval | undefined {
    return this.merged[partitionPoint(this.merged, (interval) => interval.start <= start) - 1];
  }
}
