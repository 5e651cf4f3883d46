import type { BootstrapOptions } from '../../../store/etcd/options/member-options.ts';
import { type Layout, type ReplicaPlace, everyPlace } from './layout.ts';
import { initialReplicaCountOf } from './state.ts';

/**
 * Returns the bootstrap flags (--initial-cluster etc.) of a replica's store member. The founders (the replicas that
 * first formed the store) never change, even if members are replaced, added or removed.
 */
export function storeFlagsOf(
  layout: Layout,
  { name, peerUrl }: ReplicaPlace,
  founders = initialReplicaCountOf(layout.dataDir) ?? layout.replicas.length,
): BootstrapOptions {
  const count = layout.config.machines === undefined ? Math.max(founders, layout.replicas.length) : undefined;
  const places = everyPlace(layout).slice(0, count);
  return {
    name,
    initialCluster: Object.fromEntries(places.map((place) => [place.name, [place.peerUrl]])),
    founders: places.slice(0, founders).map((place) => place.name),
    initialAdvertisePeerUrls: [peerUrl],
    initialClusterToken: layout.config.name,
  };
}
