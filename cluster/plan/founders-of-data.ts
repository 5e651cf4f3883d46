import { bootstrapOf } from '../../store/etcd/options/member-options.ts';
import { type KnownMembers, isOfCluster, knownIdsOf } from '../../store/etcd/peers/member-identity.ts';
import type { Identity } from '../../store/etcd/state-machine/identity.ts';
import { type Layout, everyPlace } from '../state/layout/layout.ts';
import { storeFlagsOf } from '../state/layout/store-flags.ts';

/** Returns how many replicas founded the store, by finding the number that fits its IDs. Undefined if none fits. */
export function foundersOfData(layout: Layout, data: KnownMembers & { identity: Identity }): number | undefined {
  const places = everyPlace(layout);
  const fits = (founders: number): boolean =>
    isOfCluster(data.identity, knownIdsOf(data), bootstrapOf(storeFlagsOf(layout, places[0]!, founders)));
  return places.map((_, i) => i + 1).findLast(fits);
}
