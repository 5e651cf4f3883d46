import { type KnownMembers, checkOwner, isOfCluster, knownIdsOf } from '../../../store/etcd/peers/member-identity.ts';
import type { Identity } from '../../../store/etcd/state-machine/identity.ts';
import { type BootstrapOptions, bootstrapOf } from '../../../store/etcd/options/member-options.ts';
import { messageOf } from '../../../base/user-error.ts';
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

/** Returns the number of founders with which the data belongs to this cluster; undefined if there is none. */
export function foundersOfData(layout: Layout, data: KnownMembers & { identity: Identity }): number | undefined {
  const places = everyPlace(layout);
  const fits = (founders: number): boolean =>
    isOfCluster(data.identity, knownIdsOf(data), bootstrapOf(storeFlagsOf(layout, places[0]!, founders)));
  return places.map((_, i) => i + 1).findLast(fits);
}

/** Returns why the replica's store member would refuse to start with this data; undefined if it would start. */
export function foreignData(
  layout: Layout,
  replica: ReplicaPlace,
  { identity, state }: { identity: Identity; state: KnownMembers },
): string | undefined {
  const flags = storeFlagsOf(layout, replica);
  if (!isOfCluster(identity, knownIdsOf(state), bootstrapOf(flags))) {
    return `it holds data of cluster ${identity.clusterId}, which is not this one`;
  }
  try {
    checkOwner({ ...flags, dataDir: replica.dir }, identity, state.members);
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}
