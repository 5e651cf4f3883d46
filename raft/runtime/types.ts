import type { DurationHistogram } from '../../base/metrics/duration-histogram.ts';
import type { Log } from '../../base/log.ts';
import type { Method } from '../../wire/grpc/server.ts';
import type { TlsSettings } from '../../wire/grpc/tls.ts';
import type { ConfChange, ConfState, LogIndex, NodeId, RaftStatus, Role, SnapshotMeta, Term } from '../core/types.ts';
import type { PeerTraffic } from './transport/peer-traffic.ts';

/** The interface through which the Raft runtime drives the replicated state machine (the key-value store). */
export interface StateMachine {
  /** the index of the last entry whose effect is on disk. The state machine writes it atomically with its data */
  readonly durableIndex: LogIndex;
  /**
   * Applies entries that are committed and on this member's disk, in log order. Must be deterministic.
   * `data` holds the proposed bytes. New leaders' empty entries are left out, and no batch is empty. For backpressure,
   * `apply` may return a promise: no further entry is applied until that promise settles.
   */
  apply(entries: readonly AppliedEntry[]): void | Promise<void>;
  /**
   * Set if `apply` has returned a promise and continues its batch in later turns of the event loop. The batch counts as
   * applied once this resolves.
   */
  readonly applying?: Promise<void> | undefined;
  /**
   * A leader calls this before it appends a configuration change; all earlier ones are applied by then. Returning false
   * refuses the change. An admitted change is applied, unless it is lost in a change of leader. The state machine can
   * detect a duplicate proposal by the change's id.
   */
  admitsConfChange?(change: ConfChange): boolean;
  /** Called when a configuration change is applied. `change.data` is the context that its proposer attached. */
  applyConfChange(index: LogIndex, change: ConfChange, confState: ConfState): void;
  /**
   * Returns a consistent image of the state, at least as new as the last `apply`, in chunks of at most 1 MiB.
   * Later calls of `apply` must not change the image.
   */
  openSnapshot(): Promise<{ index: LogIndex; chunks: AsyncIterable<Uint8Array> }>;
  /** Replaces the whole state by the image. After a crash, either the old or the new state is complete. */
  restore(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void>;
}

export interface AppliedEntry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly data: Uint8Array;
}

export interface PeerAddress {
  readonly id: NodeId;
  /** the peer's URLs, such as `https://127.0.0.1:2380`; we try them in turn */
  readonly urls: readonly string[];
}

/**
 * The TLS settings for peer connections. Without them, the connections are unencrypted. If they name a CA, peers need a
 * certificate from that CA.
 */
export type TlsFiles = TlsSettings;

export interface RaftNodeOptions {
  readonly id: NodeId;
  /** 16 hex digits; we refuse peers and data directories of other clusters */
  readonly clusterId: string;
  readonly dataDir: string;
  /** the URLs on which this node listens for peers */
  readonly listenPeerUrls: readonly string[];
  /**
   * the URLs at which peers reach this node; the node sends them with each call, because peers may not know them yet
   */
  readonly advertisePeerUrls?: readonly string[];
  /** all members of a new cluster; ignored if the data directory already has a log */
  readonly initialMembers: readonly PeerAddress[];
  /** the peers' addresses at the start (`setPeers` changes them later); default: those of `initialMembers` */
  readonly peers?: readonly PeerAddress[];
  /** returns true for a removed member; we refuse its connections, and tell it that it was removed */
  readonly isRemoved?: (id: NodeId) => boolean;
  /** called when a peer says that this member was removed; may be called often */
  readonly onRemoved?: () => void;
  /** gRPC methods to serve on the peer port besides those of Raft */
  readonly peerMethods?: readonly Method[];
  /** 'existing' joins a cluster: the member waits for its leader */
  readonly initialState: 'new' | 'existing';
  readonly stateMachine: StateMachine;
  readonly tls?: TlsFiles;
  /** default 100 */
  readonly heartbeatMs: number;
  /** default 1000 */
  readonly electionMs: number;
  /** the log is compacted once this many entries were applied since the last snapshot; default 10,000 */
  readonly snapshotCount: number;
  /** how many entries the log keeps after a snapshot, so that slow followers can catch up; default 5,000 */
  readonly catchUpEntries: number;
  /** tests only: a log without fsync */
  readonly unsafeNoFsync?: boolean;
  readonly log: Log;
}

/** A change of leader with its reason. `leader` is '' if the group lost its leader. */
export interface LeaderRecord {
  /** a category, a colon and details, for example 'leadership transfer: disk stuck for 1004 ms' */
  readonly reason: string;
  readonly atMs: number;
  readonly term: Term;
  readonly leader: NodeId;
  /** how long the group had no leader before this change, as this member saw it */
  readonly withoutLeaderMs: number;
}

export interface NodeStatus extends RaftStatus {
  readonly lastLeaderChange: LeaderRecord | undefined;
  /** the latest changes, oldest first, including losses of a leader */
  readonly recentLeaderChanges: readonly LeaderRecord[];
  /** the number of leaders seen since the start */
  readonly leaderChanges: number;
  /** how often this member became the leader, by the category of `LeaderRecord.reason`; there are only a few */
  readonly leaderChangesByReason: ReadonlyMap<string, number>;
  /** the longest time between two heartbeats of one leader that this member heard as a follower */
  readonly heartbeatGapMaxMs: number;
  /** the longest time by which a Raft tick was late, for example because the event loop was blocked or the CPU busy */
  readonly tickLateMaxMs: number;
  /** the duration of the last fdatasync; `fsyncMaxMs` is the longest since the start */
  readonly fsyncLastMs: number;
  readonly fsyncMaxMs: number;
  /** durations of all fdatasyncs since the start */
  readonly fsyncDurations: DurationHistogram;
  readonly walBytes: number;
  readonly snapshotIndex: LogIndex;
}

/** The error of a proposal, a read barrier or a leadership transfer. `kind` tells a client whether it may retry. */
export class RaftUnavailableError extends Error {
  override name = 'RaftUnavailableError';
  /** 'no-leader': nothing was proposed. 'timeout', 'stopped': the outcome is unknown. 'too-many': above a limit. */
  readonly kind: 'no-leader' | 'timeout' | 'stopped' | 'too-many';
  constructor(kind: RaftUnavailableError['kind'], message: string) {
    super(message);
    this.kind = kind;
  }
}

/** A member of a Raft group: core, log, snapshots, transport and ticker. Implemented by `openRaftNode` in node.ts. */
export interface RaftNode {
  readonly id: NodeId;
  /** a subset of `status()` that is cheaper to read */
  readonly standing: { readonly role: Role; readonly term: Term; readonly leader: NodeId };
  readonly peerTraffic: ReadonlyMap<NodeId, PeerTraffic>;
  /** Proposes opaque bytes as a log entry. If they are committed, the StateMachine gets them through `apply`. */
  propose(data: Uint8Array): void;
  proposeConfChange(change: ConfChange): void;
  /**
   * Makes reads linearizable: resolves once this member's state machine has applied everything that was committed
   * before the call. Concurrent calls share one round of heartbeats.
   */
  readBarrier(timeoutMs?: number): Promise<LogIndex>;
  /** resolves when `to` is the leader. If `to` is '', the leader picks one. `reason` goes into the LeaderRecord */
  transferLeadership(to: NodeId, timeoutMs?: number, reason?: string): Promise<void>;
  /** sets the peers' addresses. The state machine learns them from the `data` of configuration changes */
  setPeers(peers: readonly PeerAddress[]): void;
  /** how long the peer has been connected, in milliseconds; undefined if it is not */
  connectedMs(peer: NodeId): number | undefined;
  /** the time since the peer's last message; undefined if this member does not lead, or has only just become leader */
  silentMs(peer: NodeId): number | undefined;
  status(): NodeStatus;
  /** calls back after each change of leader or role */
  onLeaderChange(listener: (status: NodeStatus) => void): () => void;
  /** the state machine calls this when its durable state has advanced, so that the log can be compacted */
  stateDurable(index: LogIndex): void;
  /** resolves with the error that ended the node, for example a broken disk or a corrupt log */
  readonly failed: Promise<Error>;
  stop(): Promise<void>;
}
