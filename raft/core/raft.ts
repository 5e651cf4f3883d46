import { configurationOf } from './configuration.ts';
import { ElectionTimer } from './election-timer.ts';
import { RaftLog } from './log/raft-log.ts';
import { Outbox } from './outbox.ts';
import { Tracker } from './progress/tracker.ts';
import { ReadOnly } from './read-only.ts';
import { StallGuard } from './stall-guard.ts';
import type { HardState, LeaderChange, LogIndex, Message, NodeId, RaftConfig, ReadState, Role, Term } from './types.ts';

/** The maximum number of leader changes that are queued for `takeLeaderChanges`; older ones are dropped. */
const maxLeaderChanges = 64;

/**
 * The whole state of a member. The functions in the neighbouring files operate on it. Not part of the public API.
 *
 * Invariants: `term` never decreases; a member votes at most once per term; a leader was elected in `term`.
 */
export class Raft {
  readonly config: RaftConfig;
  readonly id: NodeId;
  term: Term;
  vote: NodeId;
  role: Role = 'follower';
  leader: NodeId = '';
  readonly log: RaftLog;
  readonly tracker: Tracker;
  readonly outbox: Outbox;
  readonly timer: ElectionTimer;
  readonly stalls: StallGuard;
  heartbeatElapsed = 0;
  /** On a follower: true if it has received an append since its last response to a heartbeat. */
  gotAppend = false;

  /** On a leader: `reads` wait for a heartbeat round; `readsBeforeFirstCommit` wait for the term's first commit. */
  reads = new ReadOnly();
  readsBeforeFirstCommit: Message[] = [];
  readonly readStates: ReadState[] = [];

  /** No further configuration change is proposed before the entry at this index is applied. */
  pendingConfIndex: LogIndex = 0;
  /** the payload size of the leader's entries that are not yet handed to the state machine */
  uncommittedBytes = 0;
  /** true if the next Ready must send new entries or a new commit index to the followers */
  broadcastPending = false;
  /** with `lazyCommit`: true if the followers have not been sent the newest commit index yet */
  commitUntold = false;
  /** the index of the last proposal that a follower forwarded; that follower waits to hear that it is committed */
  forwardedIndex: LogIndex = 0;

  leadTransferee: NodeId = '';
  /** the human-readable reason for the leadership transfer */
  transferReason = '';

  /** true while our vote in the current election is not on disk yet */
  isSavingVote = false;
  /** true if we must campaign as soon as the pending configuration change is applied */
  campaignOnceApplied = false;
  /** the former leader, if its connection to us closed; cleared when we know a leader, or at the election timeout */
  closedLeader: NodeId = '';
  /** why we started our election campaign */
  campaignReason = '';
  /** the last candidate that we heard of, and why it campaigned */
  #candidacy: { term: Term; candidate: NodeId; reason: string } | undefined;
  #leaderChanges: LeaderChange[] = [];
  #leaderTerm: Term = 0;

  constructor(config: RaftConfig) {
    const { hardState, confState } = config.storage.initialState();
    this.config = config;
    this.id = config.id;
    this.term = hardState.term;
    this.vote = hardState.vote;
    this.log = new RaftLog(config.storage, hardState.commit, config.applied, config.maxCommittedBytesPerReady);
    const limits = { maxMessages: config.maxInflightMessages, maxBytes: config.maxInflightBytes };
    this.tracker = new Tracker(configurationOf(confState), limits, this.log.lastIndex);
    this.outbox = new Outbox(config.id);
    this.stalls = new StallGuard(config.electionTicks);
    this.timer = new ElectionTimer(config.electionTicks, config.heartbeatTicks, config.random, () => this.#rank());
  }

  get hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.committed };
  }

  /** Only voters may campaign, and not while they restore a snapshot. */
  get isPromotable(): boolean {
    return this.tracker.isVoter(this.id) && this.log.unstable.snapshot === undefined;
  }

  /** True once the leader has committed an entry of its own term. Before that, its commit index may lag (Raft §8). */
  get hasCommittedInTerm(): boolean {
    return this.log.termAt(this.log.committed) === this.term;
  }

  /** True if we heard from a leader so recently that we should ignore vote requests. */
  get holdsLease(): boolean {
    return this.config.checkQuorum && this.leader !== '' && this.timer.withinLease;
  }

  /** Our position among the voters sorted by id, not counting a leader whose connection closed. */
  #rank(): number {
    const candidates = [...this.tracker.voters()].filter((id) => id !== this.closedLeader);
    return Math.max(0, candidates.sort().indexOf(this.id));
  }

  noteCandidacy(term: Term, candidate: NodeId, reason: string): void {
    this.#candidacy = { term, candidate, reason };
  }

  /**
   * Sets the leader of our term. If we saw that member campaign, its campaign reason is recorded instead of `reason`.
   */
  setLeader(leader: NodeId, reason: string): void {
    const same = leader === this.leader && (leader === '' || this.term === this.#leaderTerm);
    this.leader = leader;
    this.#leaderTerm = this.term;
    if (same) return;
    const explained = this.#candidacy?.term === this.term && this.#candidacy.candidate === leader;
    this.#leaderChanges.push({ term: this.term, leader, reason: explained ? this.#candidacy!.reason : reason });
    if (explained) this.#candidacy = undefined;
    if (this.#leaderChanges.length > maxLeaderChanges) this.#leaderChanges.shift();
  }

  get hasLeaderChanges(): boolean {
    return this.#leaderChanges.length > 0;
  }

  takeLeaderChanges(): LeaderChange[] {
    const taken = this.#leaderChanges;
    this.#leaderChanges = [];
    return taken;
  }
}
