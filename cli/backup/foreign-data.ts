import { messageOf } from '../../base/user-error.ts';
import { storeFlagsOf } from '../../cluster/cluster.ts';
import type { Layout, ReplicaPlace } from '../../cluster/files.ts';
import { bootstrapOf } from '../../store/etcd/options/member-options.ts';
import { type KnownMembers, checkOwner, isOfCluster, knownIdsOf } from '../../store/etcd/peers/member-identity.ts';
import type { Identity } from '../../store/etcd/state-machine/identity.ts';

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
