/**
 * Returns the index of the first item for which `isBefore` is false, or `end` if there is none. This is a binary
 * search, so all items for which it is true must come first.
 *
 *     partitionPoint([2, 4, 4, 7], (n) => n <= 4)     3
 */
export function partitionPoint<T>(
  items: readonly T[],
  isBefore: (item: T) => boolean,
  start = 0,
  end = items.length,
): number {
  let low = start;
  let high = end;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(items[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}
