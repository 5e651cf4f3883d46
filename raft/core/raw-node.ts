import { encodeConfChange } from './conf-change-codec.ts';
import { confStateOf } from './configuration.ts';
import { handlePeerClosed, maybeCampaign } from './election.ts';
import { Inspection } from './inspection.ts';
import {
  handleSnapshotReport,
  handleUnreachable,
  maybeHeartbeatEarly,
  heartbeatInterval,
  tickLeader,
} from './leader.ts';
import { ownAppendDurable, releaseUncommitted, type Proposal } from './leader-log.ts';
import { appliedTo, applyConfChange } from './membership.ts';
import { wholeMessage } from './message.ts';
import { Raft } from './raft.ts';
import { broadcastAppend } from './sending.ts';
import { step } from './step.ts';
import { bestSuccessor } from './transfer.ts';
import type {
  ConfChange,
  ConfState,
  Entry,
  HardState,
  LogIndex,
  Message,
  NodeId,
  ProgressStatus,
  RaftConfig,
  RaftStatus,
  RawNodeApi,
  Ready,
  Refusal,
  Role,
  SoftState,
  Term,
} from './types.ts';

type Acceptance = 'accepted' | 'dropped';

/**
 * The Raft core's API for the code that drives it. It is deterministic: time and randomness enter only through `tick`
 * and `config.random`.
 */
export class RawNode implements RawNodeApi {
  /** a live view of the core's state, for the invariant checkers */
  readonly inspection: Inspection;
  readonly #raft: Raft;
  #refusal: Refusal | undefined;
  #lastSoftState: SoftState;
  #lastHardState: HardState;

  constructor(config: RaftConfig) {
    this.#raft = new Raft(config);
    this.inspection = new Inspection(this.#raft);
    this.#lastSoftState = this.#softState();
    this.#lastHardState = config.storage.initialState().hardState;
  }

  get role(): Role {
    return this.#raft.role;
  }

  get term(): Term {
    return this.#raft.term;
  }

  get leader(): NodeId {
    return this.#raft.leader;
  }

  get isCommitUntold(): boolean {
    return this.#raft.commitUntold;
  }

  tellCommit(): void {
    if (this.#raft.commitUntold) this.#raft.broadcastPending = true;
  }

  get refusal(): Refusal | undefined {
    return this.#refusal;
  }

  tick(): void {
    this.#raft.stalls.tick(this.#raft.leader !== '', this.#raft.log.committed);
    if (this.#raft.role === 'leader') {
      tickLeader(this.#raft);
      return;
    }
    const { timer, config } = this.#raft;
    if (!timer.tick()) {
      this.tickEarly();
      return;
    }
    this.#raft.closedLeader = '';
    // retry elections early only with pre-vote; without it, each retry increments the term and can depose a leader
    if (config.preVote) timer.allowRetries();
    // a member that cannot campaign forgets the leader too, because its restarted timer would renew the leader's lease
    if (!maybeCampaign(this.#raft, 'election timeout')) this.#raft.setLeader('', 'election timeout');
  }

  get ticksAtRest(): number {
    const { role, timer, config, heartbeatElapsed } = this.#raft;
    if (role !== 'leader') return timer.ticksAtRest;
    return Math.max(
      1,
      Math.min(heartbeatInterval(this.#raft) - heartbeatElapsed, config.electionTicks - timer.elapsed),
    );
  }

  heartbeatAhead(): void {
    maybeHeartbeatEarly(this.#raft);
  }

  get isElectingEarly(): boolean {
    return this.#raft.role !== 'leader' && this.#raft.timer.isEarly;
  }

  tickEarly(): void {
    if (this.#raft.role === 'leader') return;
    const reason = this.#raft.timer.tickEarly();
    if (reason) maybeCampaign(this.#raft, reason);
  }

  step(message: Message): void {
    step(this.#raft, message);
  }

  campaign(reason: string): void {
    maybeCampaign(this.#raft, reason);
  }

  peerClosed(peer: NodeId): void {
    if (this.#raft.role === 'leader') handleUnreachable(this.#raft, peer);
    else if (peer !== '' && peer === this.#raft.leader) handlePeerClosed(this.#raft);
  }

  propose(data: Uint8Array): Acceptance {
    return this.#propose({ type: 'normal', data });
  }

  proposeConfChange(change: ConfChange): Acceptance {
    return this.#propose({ type: 'conf-change', data: encodeConfChange(change) });
  }

  applyConfChange(change: ConfChange): ConfState {
    return applyConfChange(this.#raft, change);
  }

  readIndex(context: string): Acceptance {
    return this.#request({ type: 'read-index', context });
  }

  transferLeadership(to: NodeId, reason = ''): void {
    this.#request({ type: 'transfer-leader', context: reason === '' ? to : `${to} ${reason}` });
  }

  bestSuccessor(): NodeId {
    return bestSuccessor(this.#raft);
  }

  forgetLeader(): void {
    this.#request({ type: 'forget-leader' });
  }

  reportUnreachable(peer: NodeId): void {
    handleUnreachable(this.#raft, peer);
  }

  reportSnapshot(peer: NodeId, outcome: 'finished' | 'failed'): void {
    handleSnapshotReport(this.#raft, peer, outcome);
  }

  /** The driver calls this very often, so it allocates nothing. */
  hasReady(): boolean {
    const raft = this.#raft;
    const { term, vote, commit } = this.#lastHardState;
    return (
      !raft.outbox.isEmpty ||
      raft.broadcastPending ||
      raft.log.unstable.hasNext() ||
      raft.log.hasNextCommitted() ||
      raft.readStates.length > 0 ||
      raft.hasLeaderChanges ||
      raft.term !== term ||
      raft.vote !== vote ||
      raft.log.committed !== commit ||
      !sameSoftState(raft, this.#lastSoftState)
    );
  }

  ready(): Ready {
    const raft = this.#raft;
    // Each follower gets all proposals since the last Ready in one append.
    if (raft.broadcastPending) broadcastAppend(raft);
    const { entries, snapshot } = raft.log.unstable.handOut();
    const { messages, afterAppend } = raft.outbox.take();
    const committed = raft.log.handOutCommitted();
    releaseUncommitted(raft, committed);
    const hardState = raft.hardState;
    const softState = this.#softState();
    const before = this.#lastHardState;
    const softStateChanged = !sameSoftState(softState, this.#lastSoftState);
    this.#lastHardState = hardState;
    this.#lastSoftState = softState;
    const changesConfiguration = committed.some((entry) => entry.type === 'conf-change');
    // always set every property, because conditional spreads are slow on this hot path
    return {
      softState: softStateChanged ? softState : undefined,
      hardState: sameHardState(hardState, before) ? undefined : hardState,
      // If only the commit index changes, no fsync is needed: a restarted member learns the index again. Committing
      // a configuration change does need an fsync: by the time we restart, all members that could send us that commit
      // index may have been removed.
      mustSync:
        entries.length > 0 ||
        snapshot !== undefined ||
        changesConfiguration ||
        hardState.term !== before.term ||
        hardState.vote !== before.vote,
      entries,
      snapshot,
      messages,
      afterAppend,
      committed,
      readStates: raft.readStates.splice(0),
      leaderChanges: raft.takeLeaderChanges(),
    };
  }

  appended(index: LogIndex, term: Term): void {
    ownAppendDurable(this.#raft, index, term);
  }

  snapshotRestored(index: LogIndex): void {
    if (this.#raft.log.unstable.snapshotStable(index)) appliedTo(this.#raft, index);
  }

  applied(index: LogIndex): void {
    appliedTo(this.#raft, index);
  }

  status(): RaftStatus {
    const { id, role, leader, term, log, tracker, leadTransferee } = this.#raft;
    const progress: Record<NodeId, ProgressStatus> = {};
    if (role === 'leader') for (const [peer, p] of tracker.progress) progress[peer] = p.status();
    return {
      id,
      role,
      leader,
      term,
      commit: log.committed,
      applied: log.applied,
      lastIndex: log.lastIndex,
      durable: log.stableIndex,
      confState: confStateOf(tracker.configuration),
      progress,
      leadTransferee,
    };
  }

  #propose(proposal: Proposal): Acceptance {
    // The leader sets term and index.
    const entry: Entry = { term: 0, index: 0, type: proposal.type, data: proposal.data };
    return this.#request({ type: 'prop', entries: [entry] });
  }

  #request(request: Pick<Message, 'type' | 'context' | 'entries'>): Acceptance {
    const { id } = this.#raft;
    const { type, context, entries } = request;
    this.#refusal = step(this.#raft, wholeMessage({ type, to: id, term: 0, context, entries }, id));
    return this.#refusal === undefined ? 'accepted' : 'dropped';
  }

  #softState(): SoftState {
    return { leader: this.#raft.leader, role: this.#raft.role };
  }
}

const sameSoftState = (a: SoftState, b: SoftState): boolean => a.leader === b.leader && a.role === b.role;

const sameHardState = (a: HardState, b: HardState): boolean =>
  a.term === b.term && a.vote === b.vote && a.commit === b.commit;
