import { isReady } from '../../../api/meta/conditions.ts';
import type { ServiceCIDR } from '../../../api/types/networking-v1.ts';
import type { WatchCache } from '../../storage/watch-cache.ts';
import { ServiceRange } from './service-ranges.ts';

const isUsable = (range: ServiceCIDR): boolean => range.metadata?.deletionTimestamp === undefined && isReady(range);

/** Parses a CIDR into a one-item list, or an empty list if its prefix is too long or too short for Services. */
function rangeOf(cidr: string): ServiceRange[] {
  try {
    return [new ServiceRange(cidr)];
  } catch {
    return [];
  }
}

/** Returns a function that reads the ranges of all ready ServiceCIDRs, and parses them again only after a change. */
export function addedRanges(cache: WatchCache): () => readonly ServiceRange[] {
  let ranges: readonly ServiceRange[] = [];
  let seen: number | undefined;
  return () => {
    if (seen === cache.changes) return ranges;
    const ready = [...cache.range(cache.prefix)].map(({ object }) => object as ServiceCIDR).filter(isUsable);
    ranges = [...new Set(ready.flatMap(({ spec }) => spec?.cidrs ?? []))].flatMap(rangeOf);
    seen = cache.changes;
    return ranges;
  };
}
