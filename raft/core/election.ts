import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate } from './roles.ts';
import type { Raft } from './raft.ts';
import { knownCommitted } from './sending.ts';
import type { Message, MessageType, NodeId, Refusal, Term } from './types.ts';

export type Campaign = 'pre-election' | 'election' | 'transfer';

const transferReason = 'leadership transfer';

/**
 * True if the vote request is part of a leadership transfer, so the leader's lease does not block it. Its `context`
 * starts with `transferReason`, and may add details.
 */
export const overridesLeases = ({ context }: Message): boolean => context?.startsWith(transferReason) === true;

const reasonOfContext = (context: string | undefined): string => context ?? 'election timeout';

/** Starts an election campaign, unless that would be useless or unsafe. Returns true if a campaign started. */
export function maybeCampaign(raft: Raft, reason: string, transfer = false): boolean {
  if (raft.role === 'leader' || !raft.isPromotable || hasUnappliedConfChange(raft)) return false;
  // Wait until our vote is on disk. Otherwise, on a slow disk, each campaign would be cut short by the next one.
  if (!transfer && raft.isSavingVote) return false;
  if (!transfer && raft.stalls.abstains) return false;
  raft.campaignReason = reason;
  campaign(raft, transfer ? 'transfer' : raft.config.preVote ? 'pre-election' : 'election');
  return true;
}

/** Campaigns because the leader transfers leadership to us. An unapplied configuration change postpones this. */
export function handleTimeoutNow(raft: Raft, { context }: Pick<Message, 'context'> = {}): void {
  const started = maybeCampaign(raft, context ? `${transferReason}: ${context}` : transferReason, true);
  raft.campaignOnceApplied = !started && raft.role !== 'leader' && raft.isPromotable;
}

/**
 * A configuration change that is committed but not applied may change the voters, so campaigning before
 * it is applied is unsafe.
 */
function hasUnappliedConfChange(raft: Raft): boolean {
  return raft.log.someUnapplied((entry) => entry.type === 'conf-change', raft.config.maxCommittedBytesPerReady);
}

function campaign(raft: Raft, kind: Campaign): void {
  const reason = raft.campaignReason;
  if (kind === 'pre-election') {
    becomePreCandidate(raft, reason);
    // A pre-vote asks about the next term without entering it.
    requestVotes(raft, 'pre-vote', raft.term + 1, reason);
    // Count a disconnected leader as voting no. That way we detect a lost pre-vote before the timeout, and can retry.
    if (raft.closedLeader !== '') raft.tracker.recordPreVote(raft.closedLeader, false);
    countPreVote(raft, raft.id, true);
    return;
  }
  becomeCandidate(raft, reason);
  requestVotes(raft, 'vote', raft.term, reason);
  saveVote(raft);
  if (raft.closedLeader !== '') raft.tracker.recordVote(raft.closedLeader, false);
}

/**
 * Sends a vote response to ourselves. It is delivered only once our vote is on disk.
 * Like any other vote, a candidate's own vote counts only when it is durable.
 */
function saveVote(raft: Raft): void {
  raft.isSavingVote = true;
  raft.timer.awaitElection();
  raft.outbox.send({ type: 'vote-resp', to: raft.id, term: raft.term });
}

function requestVotes(raft: Raft, type: MessageType, term: Term, context: string): void {
  const { lastIndex: index, lastTerm: logTerm } = raft.log;
  const commitInfo = knownCommitted(raft);
  for (const to of raft.tracker.voters()) {
    if (to !== raft.id) raft.outbox.send({ type, to, term, index, logTerm, context, ...commitInfo });
  }
}

function countPreVote(raft: Raft, from: NodeId, granted: boolean): void {
  const result = raft.tracker.recordPreVote(from, granted);
  if (result === 'lost') lose(raft);
  if (result !== 'won') return;
  if (hasUnappliedConfChange(raft)) becomeFollower(raft, raft.term, '', 'a configuration change must be applied first');
  else campaign(raft, 'election');
}

function lose(raft: Raft): void {
  becomeFollower(raft, raft.term, '', 'election lost');
  raft.timer.retryEarly();
}

/**
 * A granted pre-vote carries the term that we asked about, which is our term + 1. A grant with our current term is
 * stale: it answers the pre-vote that we held before we entered this term.
 */
export function handlePreVoteResponse(raft: Raft, { from, term, reject }: Message): void {
  if (reject || term > raft.term) countPreVote(raft, from, !reject);
}

/**
 * After its timeout, a candidate asks for pre-votes again but still counts late votes, so an election succeeds even if
 * disks are slower than the timeout. A leader that has restarted or stepped down must not win the same term again. So
 * late votes count only while the tally has the candidate's vote for itself, which a restart or becoming leader or
 * follower clears.
 */
export function handleVoteResponse(raft: Raft, { from, reject }: Message): void {
  if (from === raft.id && raft.isSavingVote) {
    raft.isSavingVote = false;
    raft.timer.awaitElection();
  }
  if (raft.role !== 'candidate' && !raft.tracker.hasVoted(raft.id)) return;
  const result = raft.tracker.recordVote(from, !reject);
  if (result === 'won') becomeLeader(raft);
  else if (result === 'lost') lose(raft);
}

/**
 * Answers a vote or pre-vote request (Raft paper, sections 5.2 and 5.4.1). Learners answer too, because they may have
 * been promoted without knowing it yet.
 */
export function handleVoteRequest(raft: Raft, message: Message): void {
  const isPreVote = message.type === 'pre-vote';
  // Ignore pre-vote requests while our vote is being written. The current candidate may need that vote, and our
  // response could let another member start a new term before the candidate has received it.
  if (isPreVote && raft.isSavingVote) return;
  const mayVote =
    raft.vote === message.from || (raft.vote === '' && raft.leader === '') || (isPreVote && message.term > raft.term);
  const granted = mayVote && raft.log.isUpToDate(message.index ?? 0, message.logTerm ?? 0);
  if (!granted) {
    rejectVote(raft, message);
    return;
  }
  // The response carries the requested term. For a pre-vote, our own term does not change.
  raft.outbox.send({ type: responseType(message), to: message.from, term: message.term });
  if (isPreVote) {
    yieldTo(raft, message.from);
    return;
  }
  if (raft.vote === '') saveVote(raft);
  raft.vote = message.from;
  // record the candidacy even if we already knew its term
  noteCandidacy(raft, message);
}

/**
 * After we grant `other` a pre-vote, postpones any early campaign of ours (one due before the election timeout). If we
 * are asking for pre-votes too, the vote could split, so the member with the higher id withdraws.
 */
function yieldTo(raft: Raft, other: NodeId): void {
  raft.timer.yieldEarly();
  const withdraws = raft.role === 'pre-candidate' && other < raft.id && !raft.tracker.hasVoted(raft.id);
  if (withdraws) becomeFollower(raft, raft.term, '');
}

export function rejectVote(raft: Raft, message: Message): void {
  const commitInfo = knownCommitted(raft);
  raft.outbox.send({ type: responseType(message), to: message.from, term: raft.term, reject: true, ...commitInfo });
}

/**
 * Vote requests, refusals and `timeout-now` carry the sender's commit index, which is valid in any term. Without it,
 * elections could get stuck, because a member uses a new configuration only once it knows that the entry is committed:
 * - the successor of a leader that removed itself would still need that member for its quorum;
 * - a removed member that missed its removal would keep asking for votes;
 * - a leader that removed itself refuses votes because its log is longer, yet others may need its vote (in the
 *   thesis, section 4.2.2, such a leader continues to lead);
 * - a learner that does not know of its promotion may have the longest log, and then no other member can be elected.
 */
export function learnCommitted(raft: Raft, { commit, commitTerm }: Message): void {
  if (commit !== undefined && commitTerm !== undefined && raft.log.matchTerm(commit, commitTerm)) {
    raft.log.commitTo(commit);
  }
}

const responseType = (message: Message): MessageType => (message.type === 'pre-vote' ? 'pre-vote-resp' : 'vote-resp');

/** Remembers why a candidate campaigns, so that we can report the reason if it becomes leader. */
export function noteCandidacy(raft: Raft, message: Message): void {
  raft.noteCandidacy(message.term, message.from, reasonOfContext(message.context));
}

/** A closed connection means that the leader is probably dead: campaign early, and stop refusing votes to others. */
export function handlePeerClosed(raft: Raft): void {
  // Without pre-vote and leases, one broken connection could depose a healthy leader.
  const { preVote, checkQuorum } = raft.config;
  if (!preVote || !checkQuorum) return;
  raft.closedLeader = raft.leader;
  raft.setLeader('', 'peer connection closed');
  raft.timer.startEarly();
}

/** Forgets the leader without waiting for its lease to end. */
export function handleForgetLeader(raft: Raft): Refusal | undefined {
  if (raft.leader === '') return 'no-leader';
  raft.setLeader('', 'leader forgotten on request');
  return undefined;
}
