import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { Random } from '../../../base/random.ts';
import type { OnePerTurn } from '../../../base/time/slices.ts';
import type { ResponseHeader } from '../../../wire/proto/etcd-types.ts';
import type { RaftNode } from '../../../raft/runtime/types.ts';
import type { Authorizer } from '../auth/authorizer.ts';
import type { JoinTracker } from './join-tracker.ts';
import type { Lessor } from '../leases/lessor.ts';
import type { MemberCounts } from './member-counts.ts';
import type { Membership } from './membership.ts';
import type { AskPeer } from './ask-peer.ts';
import type { Proposer } from './proposer.ts';
import type { ReadBarrier } from './read-barrier.ts';
import type { StoreStateMachine } from '../state-machine/store-state-machine.ts';
import type { WatchHub } from '../watches/watch-hub.ts';

export interface MemberLimits {
  readonly maxRequestBytes: number;
  readonly maxTxnOps: number;
  /** negative for no quota */
  readonly quotaBackendBytes: number;
  readonly electionMs: number;
  readonly watchProgressMs: number;
}

/** The parts of a member that its services share. */
export interface MemberContext {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  /** the cluster id computed from the command-line flags; set only after a restore, which changes `clusterId` */
  readonly restoredFor: string | undefined;
  readonly node: RaftNode;
  readonly stateMachine: StoreStateMachine;
  readonly proposer: Proposer;
  readonly barrier: ReadBarrier;
  /** lets one large range read work per event loop turn, so that many delay heartbeats no more than one does */
  readonly rangeTurns: OnePerTurn;
  readonly lessor: Lessor;
  readonly hub: WatchHub;
  readonly membership: Membership;
  readonly joinTracker: JoinTracker;
  readonly auth: Authorizer;
  /** aborts when the member begins to stop, so that its clients can switch to other members */
  readonly leaving: AbortSignal;
  /** the calls of Lock and Campaign that have a key in a queue. A member that stops lets them delete their keys */
  readonly lockWaiters: { count: number };
  readonly counts: MemberCounts;
  readonly askPeer: AskPeer;
  readonly limits: MemberLimits;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** true if this process has raised NOSPACE because of its quota, and has not cleared that alarm yet */
  readonly space: { raisedHere: boolean };
  /** the disk space that the store uses, measured periodically */
  readonly diskBytes: () => number;
}

export function headerOf(context: MemberContext, revision = context.stateMachine.state.mvcc.revision): ResponseHeader {
  const { clusterId, memberId, node } = context;
  return { clusterId, memberId, revision, raftTerm: node.standing.term };
}

/** Adds the cluster id, member id and Raft term to the result's header, which has at most a revision so far. */
export function withHeader<T extends object>(context: MemberContext, result: T): T & { header: ResponseHeader } {
  // modify the result in place, because it is used only for this response
  const answer = result as T & { header: ResponseHeader };
  answer.header = headerOf(context, (answer.header as ResponseHeader | undefined)?.revision);
  return answer;
}
