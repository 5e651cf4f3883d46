import { messageOf } from '../../../base/message-of.ts';
import { quorumOf } from '../../../raft/core/quorum/majority.ts';
import { idToHex } from '../options/member-ids.ts';
import { type CallPeer, callAnyUrl } from '../driver/ask-peer.ts';
import { membersPath, type ClusterInfo } from './peer-service.ts';
import type { MemberContext } from '../driver/member-context.ts';

const askEveryMs = 2000;
const askTimeoutMs = 1000;

/** Undefined if the peer does not answer; the next check asks again. */
const clusterAt = (urls: readonly string[], callPeer: CallPeer): Promise<string | undefined> =>
  callAnyUrl<ClusterInfo>(callPeer, urls, membersPath, {}, askTimeoutMs).then(
    ({ clusterId }) => clusterId,
    () => undefined,
  );

/**
 * Returns the cluster IDs of the voters that belong to another cluster. Returns an empty list if the remaining
 * voters can still form a quorum.
 */
async function foreignClusterIds(
  { node, stateMachine, clusterId }: MemberContext,
  callPeer: CallPeer,
): Promise<readonly string[]> {
  const voters = [...stateMachine.state.members].filter(([, { learner }]) => learner !== true);
  const others = voters.filter(([id]) => id !== node.id);
  const clusters = await Promise.all(others.map(([, { peerUrls }]) => clusterAt(peerUrls, callPeer)));
  const foreignIds = clusters.filter((id) => id !== undefined && id !== idToHex(clusterId)) as string[];
  return voters.length - foreignIds.length < quorumOf(voters.length) ? foreignIds : [];
}

/**
 * Fails the member if so many peers have another cluster ID that it cannot reach a quorum. That happens if the peers
 * were restored from a backup and this member was not: it starts normally, but they refuse it, so it would wait
 * forever. A new member without data only logs a warning, because its peers may soon be replaced too. The checks repeat
 * until there is a leader, or until the returned function is called.
 */
export function failOnClusterIdMismatch(
  context: MemberContext,
  { dataDir, callPeer, fail }: { dataDir: string; callPeer: CallPeer | undefined; fail: (error: Error) => void },
): () => void {
  if (callPeer === undefined) return () => {};
  const { clock, node, clusterId, log, joinTracker, restoredFor } = context;
  const ask = async (): Promise<void> => {
    if (node.status().leader !== '') return stop();
    const [other] = await foreignClusterIds(context, callPeer);
    if (other === undefined) return;
    stop();
    if (!joinTracker.isDone && restoredFor === undefined) {
      return log.warn(
        { other },
        'the peers belong to another cluster; waiting for members of this one. To join theirs, run ' +
          '`etcdctl member add`, and start with an empty data directory and --initial-cluster-state existing',
      );
    }
    const advice = 'use data of the same cluster as the peers, or replace this member';
    fail(
      new Error(
        `${dataDir} holds data of cluster ${idToHex(clusterId)}, and its peers are of cluster ${other}: ${advice}`,
      ),
    );
  };
  const stop = clock.every(askEveryMs, () => {
    ask().catch((error: unknown) =>
      log.warn({ error: messageOf(error) }, 'could not ask the peers for their cluster ID'),
    );
  });
  return stop;
}
