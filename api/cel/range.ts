/** The bounds of a size or cost. Values never exceed `uint64Limit`. */
export interface Range {
  readonly min: number;
  readonly max: number;
}

/** the limit of cel-go's unsigned integers */
export const uint64Limit = 2 ** 64;

const bounded = (value: number): number => Math.min(value, uint64Limit);

export const exactly = (value: number): Range => ({ min: value, max: value });
export const nothing = exactly(0);
export const one = exactly(1);
export const anySize: Range = { min: 0, max: uint64Limit };

export const sumOf = (...ranges: readonly Range[]): Range => {
  let min = 0;
  let max = 0;
  for (const range of ranges) {
    min += range.min;
    max += range.max;
  }
  return { min: bounded(min), max: bounded(max) };
};

export const productOf = (a: Range, b: Range): Range => ({ min: bounded(a.min * b.min), max: bounded(a.max * b.max) });

/** Multiplies by a factor and rounds up. */
export const scaled = ({ min, max }: Range, factor: number): Range => ({
  min: bounded(Math.ceil(min * factor)),
  max: bounded(Math.ceil(max * factor)),
});

/** Returns the range that covers both. */
export const unionOf = (a: Range, b: Range): Range => ({ min: Math.min(a.min, b.min), max: Math.max(a.max, b.max) });
