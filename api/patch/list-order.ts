/** Orders the items of a merged list. Items are identified by their merge key, or by value if `mergeKey` is ''. */
import { isObject } from '../../base/json-object.ts';
import { getOwn } from '../meta/clone.ts';

const identity = (item: unknown, mergeKey: string): unknown =>
  mergeKey !== '' && isObject(item) ? getOwn(item, mergeKey) : item;

/** Returns the position of the first item with each identity. */
export function positions(list: readonly unknown[], mergeKey: string): Map<unknown, number> {
  const found = new Map<unknown, number>();
  for (const [i, item] of list.entries()) {
    const id = identity(item, mergeKey);
    if (!found.has(id)) found.set(id, i);
  }
  return found;
}

/**
 * Returns `live` without the items that a merge deleted, and with one new item appended for each of them.
 * kube-apiserver merges in place, so its live list looks like this by the time it applies `$setElementOrder`.
 */
export function refilled(live: readonly unknown[], merged: readonly unknown[], mergeKey: string): unknown[] {
  const before = positions(live, mergeKey);
  const after = positions(merged, mergeKey);
  const kept = live.filter((item) => after.has(identity(item, mergeKey)));
  const added = merged.filter((item) => !before.has(identity(item, mergeKey)));
  return [...kept, ...added].slice(0, live.length);
}

/**
 * Sorts `merged`. Items that occur in `order` follow that list's order, and the other items follow the order of `live`.
 * The two sequences are interleaved so that they keep the relative order of `live` where possible.
 */
export function orderMerged(
  merged: readonly unknown[],
  order: readonly unknown[],
  live: readonly unknown[],
  mergeKey: string,
): unknown[] {
  const ordered = positions(order, mergeKey);
  const livePositions = positions(live, mergeKey);
  const placeIn = (places: Map<unknown, number>, item: unknown): number => places.get(identity(item, mergeKey)) ?? -1;
  const named = merged.filter((item) => placeIn(ordered, item) >= 0);
  const others = merged.filter((item) => placeIn(ordered, item) < 0);
  named.sort((a, b) => placeIn(ordered, a) - placeIn(ordered, b));
  others.sort((a, b) => placeIn(livePositions, a) - placeIn(livePositions, b));
  const result: unknown[] = [];
  let next = 0;
  for (const item of others) {
    // take items from `named` until one comes after `item` in `live`; those that are not in `live` go before `item`
    while (next < named.length) {
      const itemIndex = placeIn(livePositions, item);
      const place = placeIn(livePositions, named[next]);
      if (itemIndex >= 0 && place >= 0 && itemIndex < place) break;
      result.push(named[next++]);
    }
    result.push(item);
  }
  return [...result, ...named.slice(next)];
}

/**
 * True if `items` is a subsequence of `order`, ignoring items for which `skips` is true. As in kube-apiserver, the
 * result is false if any item, even a skipped one, is left when `order` is used up.
 */
export function orderLike(
  items: readonly unknown[],
  order: readonly unknown[],
  mergeKey: string,
  skips: (item: unknown) => boolean,
): boolean {
  let at = 0;
  let place = 0;
  while (at < items.length && place < order.length) {
    if (skips(items[at])) {
      at++;
      continue;
    }
    if (identity(items[at], mergeKey) === identity(order[place], mergeKey)) at++;
    place++;
  }
  return at >= items.length;
}

export const uniqueValues = (values: readonly unknown[]): unknown[] => [...new Set(values)];

export function deleteValues(values: readonly unknown[], gone: readonly unknown[]): unknown[] {
  const set = new Set(gone);
  return values.filter((value) => !set.has(value));
}
