/**
 * The types of the consensus core. Names are those of the Raft paper and of etcd-io/raft.
 *
 * The core is a synchronous state machine. Its driver calls `tick`, `step`, `propose`, `readIndex`, then takes a
 * `Ready`, does its work in the order that `Ready` documents, and reports progress with `appended`,
 * `snapshotRestored` and `applied`.
 */

declare const brand: unique symbol;
type Brand<T, B> = T & { readonly [brand]?: B };

/** Terms and indexes count from 1; 0 means none. Both stay below 2^53. */
export type Term = Brand<number, 'Term'>;
export type LogIndex = Brand<number, 'LogIndex'>;

/** A member's identity: 16 lower-case hex digits (as etcd prints member ids); '' means none. */
export type NodeId = string;

export type EntryType = 'normal' | 'conf-change';

export interface Entry {
  readonly term: Term;
  readonly index: LogIndex;
  readonly type: EntryType;
  /** opaque to the core; empty in the first entry of a new leader */
  readonly data: Uint8Array;
}

/** State that must be on disk before a message that depends on it is sent. */
export interface HardState {
  readonly term: Term;
  readonly vote: NodeId;
  readonly commit: LogIndex;
}

/** `votersOutgoing` is not empty during joint consensus. */
export interface ConfState {
  readonly voters: readonly NodeId[];
  readonly votersOutgoing: readonly NodeId[];
  readonly learners: readonly NodeId[];
  /** the outgoing voters that become learners when the joint configuration ends */
  readonly learnersNext: readonly NodeId[];
  readonly autoLeave: boolean;
}

export interface SnapshotMeta {
  readonly index: LogIndex;
  readonly term: Term;
  readonly confState: ConfState;
}

export interface ConfChangeSingle {
  readonly type: 'add-voter' | 'add-learner' | 'remove' | 'update';
  readonly id: NodeId;
}

/** etcd's ConfChangeV2. `data` is opaque context (the member's URLs). An empty `changes` ends a joint configuration. */
export interface ConfChange {
  readonly transition: 'auto' | 'joint-implicit' | 'joint-explicit';
  readonly changes: readonly ConfChangeSingle[];
  readonly data: Uint8Array;
}

export type MessageType =
  | 'pre-vote'
  | 'pre-vote-resp'
  | 'vote'
  | 'vote-resp'
  | 'app'
  | 'app-resp'
  | 'heartbeat'
  | 'heartbeat-resp'
  | 'snap'
  | 'prop'
  | 'read-index'
  | 'read-index-resp'
  | 'transfer-leader'
  | 'timeout-now'
  | 'forget-leader';

/** One shape for all messages, as in etcd-io/raft; unused fields are absent. */
export interface Message {
  readonly type: MessageType;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: Term;
  /**
   * The entry before `entries` in `app`, the candidate's last entry in `vote`, or the acknowledged entry in `app-resp`.
   */
  readonly index?: LogIndex;
  readonly logTerm?: Term;
  readonly entries?: readonly Entry[];
  readonly commit?: LogIndex;
  /** in vote requests, rejections and `timeout-now`: the term at `commit`. A receiver that has this entry commits it */
  readonly commitTerm?: Term;
  /** true if the request is rejected. In `heartbeat-resp`: true if no append has arrived since the last heartbeat */
  readonly reject?: boolean;
  /** `app-resp` with `reject`: the last index at which the logs may agree; `logTerm` is the follower's term there */
  readonly rejectHint?: LogIndex;
  /**
   * `read-index` and its response: the request's id. `heartbeat` and its response: the id of the round that confirms
   * pending reads. `vote`: why the member campaigns; with 'leadership transfer', voters ignore the leader's lease.
   * `transfer-leader`: target and reason, with a space between; `timeout-now`: the reason.
   */
  readonly context?: string;
  /** `snap`: describes the snapshot; the driver sends its data */
  readonly snapshot?: SnapshotMeta;
}

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** State that need not be on disk. */
export interface SoftState {
  readonly leader: NodeId;
  readonly role: Role;
}

/** A confirmed read. The driver serves it once the state machine has applied `index`. */
export interface ReadState {
  readonly index: LogIndex;
  readonly context: string;
}

/** A change of leader with its reason, for logs, metrics and `kuorum status`. */
export interface LeaderChange {
  readonly term: Term;
  readonly leader: NodeId;
  /** e.g. 'election timeout', 'peer connection closed', 'leadership transfer', 'quorum lost', 'higher term' */
  readonly reason: string;
}

/**
 * A batch of work for the driver, to be done in the order below. The driver may take the next Ready while this one is
 * being written, but must write Readys in order. It may deliver `afterAppend` only when the writes of this Ready (if
 * any) and of all earlier Readys are durable.
 *
 * 1. send `messages` at once (a leader's appends and heartbeats may be sent before its own disk has finished);
 * 2. make `snapshot` durable, then `entries` and `hardState` in one write (fsync when `mustSync`);
 * 3. once they are durable, deliver `afterAppend`: pass messages for this node to `step`, and send the others;
 * 4. apply `committed` in order (may start at once: they are already durable on a quorum; the driver must not apply an
 *    entry that it has not itself made durable).
 */
export interface Ready {
  readonly softState?: SoftState;
  readonly hardState?: HardState;
  readonly mustSync: boolean;
  readonly entries: readonly Entry[];
  readonly snapshot?: SnapshotMeta;
  readonly messages: readonly Message[];
  readonly afterAppend: readonly Message[];
  readonly committed: readonly Entry[];
  readonly readStates: readonly ReadState[];
  readonly leaderChanges: readonly LeaderChange[];
}

/** The log as the core reads it. The driver keeps it in memory and in the WAL. */
export interface LogStorage {
  firstIndex(): LogIndex;
  lastIndex(): LogIndex;
  /** throws LogCompactedError below firstIndex-1, LogUnavailableError above lastIndex */
  term(index: LogIndex): Term;
  /** returns the entries [low, high), limited to about `maxBytes`, but always at least one entry */
  entries(low: LogIndex, high: LogIndex, maxBytes: number): readonly Entry[];
  /** the newest snapshot that can be offered to a follower; undefined while one is being made */
  snapshot(): SnapshotMeta | undefined;
  initialState(): { hardState: HardState; confState: ConfState };
}

/** Returns a random whole number in [0, bound). It is the core's only source of randomness. */
export type RandomBelow = (bound: number) => number;

export interface RaftConfig {
  readonly id: NodeId;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /**
   * The ticks between heartbeats of an idle leader; default: `heartbeatTicks`. Keep it at most about half of
   * `electionTicks`, so that a slightly late heartbeat does not start an election.
   */
  readonly restingHeartbeatTicks?: number | undefined;
  readonly storage: LogStorage;
  /** the state machine has applied entries up to here */
  readonly applied: LogIndex;
  readonly random: RandomBelow;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  readonly maxSizePerMessageBytes: number;
  readonly maxInflightMessages: number;
  readonly maxInflightBytes: number;
  readonly maxUncommittedBytes: number;
  readonly maxCommittedBytesPerReady: number;
  readonly disableProposalForwarding: boolean;
  readonly stepDownOnRemoval: boolean;
  /**
   * For drivers that check configuration changes themselves: the core accepts each one, even while another is
   * under way. An invalid change then throws ConfChangeError on every member that applies it.
   */
  readonly disableConfChangeValidation?: boolean;
  /**
   * If true, the leader sends a new commit index only with its next entries, or when the driver calls `tellCommit`.
   * Under load this saves half of the messages. The commit of a forwarded proposal or a configuration change is still
   * sent at once.
   */
  readonly lazyCommit?: boolean;
}

/**
 * The reason for dropping a request.
 * If the leader drops a request that a follower forwarded, the follower learns no reason.
 */
export type Refusal =
  | 'no-leader'
  /** there is a leader, and `disableProposalForwarding` is set */
  | 'not-leader'
  /** the leader was removed from the configuration */
  | 'not-member'
  /** leadership is being handed over */
  | 'transferring'
  /** the uncommitted entries would exceed `maxUncommittedBytes` */
  | 'too-much-uncommitted'
  /** an earlier configuration change is not applied yet */
  | 'change-pending'
  /** the configuration change would leave no voter, would skip a required joint configuration, or is malformed */
  | 'unsafe-change'
  /** leadership can be handed to voters only */
  | 'not-a-voter'
  | 'too-many-reads'
  /** `forgetLeader` was called on the leader itself */
  | 'refused-to-forget';

export type ProgressState = 'probe' | 'replicate' | 'snapshot';

export interface ProgressStatus {
  readonly match: LogIndex;
  readonly next: LogIndex;
  readonly state: ProgressState;
  readonly recentActive: boolean;
  readonly isLearner: boolean;
}

export interface RaftStatus {
  readonly id: NodeId;
  readonly role: Role;
  readonly leader: NodeId;
  readonly term: Term;
  readonly commit: LogIndex;
  readonly applied: LogIndex;
  readonly lastIndex: LogIndex;
  /** entries up to here are on our own disk; if it stays behind `lastIndex`, the disk is slow or stuck */
  readonly durable: LogIndex;
  readonly confState: ConfState;
  /** the leader's view of each member, including itself; empty unless this member leads */
  readonly progress: Readonly<Record<NodeId, ProgressStatus>>;
  readonly leadTransferee: NodeId;
}

/** The core's whole API; implemented by the class `RawNode` in raw-node.ts. */
export interface RawNodeApi {
  tick(): void;
  /** the number of ticks (at least 1) until the next heartbeat or timeout is due, unless another event comes first */
  readonly ticksAtRest: number;
  /**
   * Makes an idle leader send its next heartbeat now.
   * Optional: a driver that wakes up between ticks for other work may call it to save a later wake-up.
   */
  heartbeatAhead(): void;
  /**
   * Optional, for drivers that want faster failover than ticks allow. `peerClosed` or a failed campaign starts a short
   * countdown (`isElectingEarly`), and each call of `tickEarly` advances it. At zero, the member campaigns.
   */
  tickEarly(): void;
  readonly isElectingEarly: boolean;
  /** handles a message from a peer, or one of our own `afterAppend` messages */
  step(message: Message): void;
  campaign(reason: string): void;
  /**
   * Reports that the connection to `peer` closed. If that peer is our leader, a pre-vote starts after only a few ticks.
   * Call it after `step` for the last message from that connection. It has no effect without preVote and checkQuorum.
   */
  peerClosed(peer: NodeId): void;
  /** 'dropped' if there is no leader, during a leadership transfer, or above `maxUncommittedBytes`; see `refusal` */
  propose(data: Uint8Array): 'accepted' | 'dropped';
  /** 'dropped' in the same cases as `propose`, and also if the change is unsafe or an earlier one is not applied yet */
  proposeConfChange(change: ConfChange): 'accepted' | 'dropped';
  /** call it when you apply a conf-change entry; returns the new configuration */
  applyConfChange(change: ConfChange): ConfState;
  readonly role: Role;
  readonly term: Term;
  readonly leader: NodeId;
  /** with `lazyCommit`: true while the followers do not know the newest commit index */
  readonly isCommitUntold: boolean;
  /** sends the commit index with the next Ready */
  tellCommit(): void;
  /** 'dropped' if there is no leader, or if too many reads are pending */
  readIndex(context: string): 'accepted' | 'dropped';
  /** Works even if our disk is stuck, as only the target needs a complete log. Gives up after an election timeout. */
  transferLeadership(to: NodeId, reason?: string): void;
  /** The responsive voter with the longest log; '' if there is none, or if we do not lead. */
  bestSuccessor(): NodeId;
  /** the reason why the last proposal, read, transfer or forgetLeader was dropped; undefined if it was accepted */
  readonly refusal: Refusal | undefined;
  forgetLeader(): void;
  reportUnreachable(peer: NodeId): void;
  reportSnapshot(peer: NodeId, outcome: 'finished' | 'failed'): void;
  hasReady(): boolean;
  /** Returns the next Ready. You may take further ones before its writes are durable. */
  ready(): Ready;
  /**
   * Reports that a Ready's entries are durable in our log (and readable through LogStorage); index and term are those
   * of its last entry. Call it once for every Ready with entries, in their order, even if one fdatasync covered several
   * of them.
   */
  appended(index: LogIndex, term: Term): void;
  /** the state machine has restored the snapshot at `index`, it is durable, and LogStorage begins after it */
  snapshotRestored(index: LogIndex): void;
  /** the state machine has applied up to `index` */
  applied(index: LogIndex): void;
  status(): RaftStatus;
}
