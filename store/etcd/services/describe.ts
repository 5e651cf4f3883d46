import { rfc3339 } from '../../../base/clock.ts';
import type { Method } from '../../../wire/grpc/server.ts';
import type { LeaderRecord } from '../../../raft/runtime/types.ts';
import { jsonCodec } from '../driver/ask-peer.ts';
import { alarmsOf } from '../state-machine/alarms.ts';
import { authHash } from '../state-machine/auth-records.ts';
import { membersOf } from './cluster-service.ts';
import { idToHex } from '../options/member-ids.ts';
import { statusErrors } from './maintenance-service.ts';
import type { MemberContext } from '../driver/member-context.ts';
import { waitForCleanup } from '../driver/wait-for-cleanup.ts';

export interface LeaderChangeDescription {
  readonly reason: string;
  readonly at: string;
  readonly term: number;
  readonly leader: string;
  /** how long this member knew of no leader before this change */
  readonly withoutLeaderMs: number;
}

const describeChange = ({ atMs, ...change }: LeaderRecord): LeaderChangeDescription => ({
  ...change,
  at: rfc3339(atMs),
});

/** What a member reports about itself for `kuorum status`. Ids are 16 hex digits. */
export interface MemberDescription {
  readonly id: string;
  readonly name: string;
  readonly clusterId: string;
  readonly role: string;
  readonly term: number;
  readonly leader: string;
  readonly revision: number;
  readonly compactRevision: number;
  readonly appliedIndex: number;
  readonly commitIndex: number;
  readonly durableIndex: number;
  readonly snapshotIndex: number;
  readonly dbSizeBytes: number;
  readonly dbSizeInUseBytes: number;
  readonly walBytes: number;
  readonly keys: number;
  readonly leases: number;
  readonly watchers: number;
  readonly watchersLagging: number;
  readonly proposalsPending: number;
  readonly heartbeatGapMaxMs: number;
  readonly tickLateMaxMs: number;
  readonly fsyncLastMs: number;
  readonly fsyncMaxMs: number;
  readonly leaderChanges: number;
  readonly lastLeaderChange: LeaderChangeDescription | null;
  /** the latest changes, oldest first; `leader` is '' in an entry for the loss of a leader */
  readonly recentLeaderChanges: readonly LeaderChangeDescription[];
  /** the number of leader changes by reason */
  readonly leaderChangesByReason: Readonly<Record<string, number>>;
  /**
   * the hash of the whole store. Healthy members with the same `revision` and `compactRevision` have the same hash.
   * Null while the member cleans up after a compaction
   */
  readonly hash: number | null;
  readonly auth: {
    readonly enabled: boolean;
    readonly revision: number;
    /** the hash of users and roles, 40 hex digits */
    readonly hash: string;
  };
  readonly members: readonly {
    id: string;
    name: string;
    peerUrls: readonly string[];
    clientUrls: readonly string[];
    learner: boolean;
  }[];
  readonly alarms: readonly { memberId: string; alarm: number }[];
  readonly errors: readonly string[];
}

export function describe(context: MemberContext): MemberDescription {
  const raft = context.node.status();
  const { state } = context.stateMachine;
  const { mvcc } = state;
  const change = raft.lastLeaderChange;
  return {
    id: raft.id,
    name: state.members.get(raft.id)?.name ?? '',
    clusterId: idToHex(context.clusterId),
    role: raft.role,
    term: raft.term,
    leader: raft.leader,
    revision: mvcc.revision,
    compactRevision: mvcc.compactRevision,
    appliedIndex: state.appliedIndex,
    commitIndex: raft.commit,
    durableIndex: context.stateMachine.durableIndex,
    snapshotIndex: raft.snapshotIndex,
    dbSizeBytes: Math.max(context.diskBytes(), mvcc.sizeBytes),
    dbSizeInUseBytes: mvcc.sizeBytes,
    walBytes: raft.walBytes,
    keys: mvcc.keyCount,
    leases: mvcc.leases.size,
    watchers: context.hub.watcherCount,
    watchersLagging: context.hub.laggingCount,
    proposalsPending: context.proposer.pendingCommands,
    heartbeatGapMaxMs: raft.heartbeatGapMaxMs,
    tickLateMaxMs: raft.tickLateMaxMs,
    fsyncLastMs: raft.fsyncLastMs,
    fsyncMaxMs: raft.fsyncMaxMs,
    leaderChanges: raft.leaderChanges,
    lastLeaderChange: change ? describeChange(change) : null,
    recentLeaderChanges: raft.recentLeaderChanges.map(describeChange),
    leaderChangesByReason: Object.fromEntries(raft.leaderChangesByReason),
    auth: { enabled: state.auth.enabled, revision: state.auth.revision, hash: authHash(state.auth) },
    members: membersOf(context).map((member) => ({
      id: idToHex(member.ID),
      name: member.name,
      peerUrls: member.peerURLs,
      clientUrls: member.clientURLs,
      learner: member.isLearner,
    })),
    alarms: alarmsOf(state).map(({ memberID, alarm }) => ({ memberId: idToHex(memberID), alarm })),
    errors: statusErrors(context),
    hash: mvcc.compactPending ? null : mvcc.hash().hash,
  };
}

/** long enough for the clean-up after most compactions, and well below the callers' timeouts */
const hashWaitMs = 300;

const emptyCodec = { encode: () => new Uint8Array(0), decode: () => ({}) };

/** The gRPC method Describe. Its response is encoded as JSON, not protobuf. */
export const describeMethods = (context: MemberContext): Method[] => [
  {
    path: '/kuorum.Member/Describe',
    kind: 'unary',
    request: emptyCodec,
    response: jsonCodec,
    handle: () => waitForCleanup(context, { timeoutMs: hashWaitMs }).then(() => describe(context)),
  },
];
