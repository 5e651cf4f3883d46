import { maybeCommit } from './leader-log.ts';
import type { Progress } from './progress/progress.ts';
import type { Raft } from './raft.ts';
import { confirmRound } from './read-index.ts';
import { becomeFollower } from './roles.ts';
import { broadcastHeartbeat, maybeSendAppend, sendAppend } from './sending.ts';
import { abortTransfer, maybeFinishTransfer } from './transfer.ts';
import type { Message, NodeId } from './types.ts';

export function handleAppendResponse(raft: Raft, message: Message): void {
  const progress = raft.tracker.progress.get(message.from);
  if (!progress || message.from === raft.id) return;
  progress.recentActive = true;
  progress.starvedTicks = 0;
  if (message.reject) handleRejection(raft, message, progress);
  else handleAcknowledgement(raft, message, progress);
}

/**
 * Finds the next entry to probe.
 * The follower's hint is its last entry that could match our log. From there we go back past our entries with a higher
 * term than the hint's, because they cannot match.
 *
 *     index     1 2 3 4 5 6 7 8 9
 *     leader    1 3 3 3 5 5 5 5 5      append after (9, t5) is refused
 *     follower  1 1 1 1 2 2            hint (6, t2): our last entry of a term <= 2 is at 1, so probe there
 */
function handleRejection(raft: Raft, message: Message, progress: Progress): void {
  const { index = 0, rejectHint = 0, logTerm = 0 } = message;
  const hint = logTerm > 0 ? raft.log.findConflictByTerm(rejectHint, logTerm).index : rejectHint;
  if (!progress.maybeDecreaseTo(index, hint)) return;
  if (progress.state === 'replicate') progress.becomeProbe();
  sendAppend(raft, message.from);
}

function handleAcknowledgement(raft: Raft, message: Message, progress: Progress): void {
  const { from, index = 0 } = message;
  // No follower can hold more entries than the leader, so this response is corrupt.
  if (index > raft.log.lastIndex) return;
  const wasPaused = progress.isPaused;
  const hasAdvanced = progress.maybeUpdate(index) || (progress.state === 'probe' && progress.match === index);
  if (!hasAdvanced) return;
  if (progress.state === 'replicate') progress.inflights.freeTo(index);
  else if (progress.state === 'probe' || progress.match + 1 >= raft.log.firstIndex) progress.becomeReplicate();
  // If the commit index advanced, the next Ready sends it to all followers. Otherwise send the current commit index to
  // this follower, which may have missed it while replication to it was paused.
  if (!maybeCommit(raft) && wasPaused && !raft.broadcastPending) sendAppend(raft, from);
  // One response can free several in-flight slots.
  while (maybeSendAppend(raft, from, false));
  maybeFinishTransfer(raft, from);
}

export function handleHeartbeatResponse(raft: Raft, message: Message): void {
  const progress = raft.tracker.progress.get(message.from);
  if (!progress) return;
  progress.recentActive = true;
  if (!message.reject) progress.starvedTicks = 0;
  progress.resume();
  if (progress.match < raft.log.lastIndex || progress.state === 'probe') sendAppend(raft, message.from);
  if (message.context !== undefined) confirmRound(raft, message.context, message.from);
}

/** Messages in flight to an unreachable peer are probably lost, so the leader probes its log again. */
export function handleUnreachable(raft: Raft, peer: NodeId): void {
  const progress = raft.tracker.progress.get(peer);
  if (raft.role === 'leader' && progress?.state === 'replicate') progress.becomeProbe();
}

export function handleSnapshotReport(raft: Raft, peer: NodeId, outcome: 'finished' | 'failed'): void {
  const progress = raft.tracker.progress.get(peer);
  if (raft.role === 'leader' && progress?.state === 'snapshot') progress.snapshotReported(outcome);
}

/** The ticks between heartbeats. An idle group sends heartbeats less often, because it has nothing to resend. */
export function heartbeatInterval(raft: Raft): number {
  const { heartbeatTicks, restingHeartbeatTicks = heartbeatTicks } = raft.config;
  return isAtRest(raft) ? restingHeartbeatTicks : heartbeatTicks;
}

function isAtRest(raft: Raft): boolean {
  const { log, tracker, reads, leadTransferee } = raft;
  if (log.committed < log.lastIndex || raft.broadcastPending || raft.commitUntold) return false;
  if (!reads.isEmpty || leadTransferee !== '') return false;
  for (const [id, { state, match }] of tracker.progress) {
    if (id !== raft.id && (state !== 'replicate' || match < log.lastIndex)) return false;
  }
  return true;
}

export function tickLeader(raft: Raft): void {
  raft.heartbeatElapsed++;
  raft.timer.elapsed++;
  if (raft.config.checkQuorum && starvesQuorum(raft)) {
    raft.stalls.steppedDown(raft.log.committed);
    becomeFollower(raft, raft.term, '', 'entries reach no majority');
    return;
  }
  if (raft.timer.elapsed >= raft.config.electionTicks) {
    raft.timer.elapsed = 0;
    if (raft.config.checkQuorum && !checkQuorumAndReset(raft)) {
      becomeFollower(raft, raft.term, '', 'quorum lost');
      return;
    }
    // Abort a leadership transfer that has not finished within an election timeout (thesis, section 3.10).
    abortTransfer(raft);
  }
  if (raft.heartbeatElapsed >= heartbeatInterval(raft)) broadcastHeartbeat(raft);
}

/**
 * Increments `starvedTicks` of each follower that is behind. A follower is "starved" if for a long time it has answered
 * heartbeats but received no appends. A follower with a slow disk does receive appends, so it is not starved. Returns
 * true if the starved followers form a quorum, so that they could elect a leader by themselves.
 */
function starvesQuorum({ id: own, tracker, log, stalls }: Raft): boolean {
  const isStarved = (peer: Progress | undefined): boolean =>
    peer?.recentActive === true && peer.starvedTicks >= stalls.starvedTicksMax;
  let anyIsStarved = false;
  for (const [id, peer] of tracker.progress) {
    const waits = id !== own && peer.isAlive && peer.match < log.lastIndex && peer.state !== 'snapshot';
    peer.starvedTicks = waits ? peer.starvedTicks + 1 : 0;
    anyIsStarved ||= isStarved(peer);
  }
  return anyIsStarved && tracker.quorumOf((id) => isStarved(tracker.progress.get(id)));
}

/**
 * Returns true if a quorum has answered since the last check (thesis, section 6.2). Also resets the peers' activity for
 * the next check.
 */
function checkQuorumAndReset(raft: Raft): boolean {
  const heard = hasHeardQuorum(raft);
  for (const [id, peer] of raft.tracker.progress) peer.restartActivity(id === raft.id);
  return heard;
}

function hasHeardQuorum({ id: own, tracker }: Raft): boolean {
  return tracker.quorumOf((id) => id === own || tracker.progress.get(id)?.recentActive === true);
}

/**
 * Lets an idle leader send its heartbeat and check its quorum before they are due. If it has not heard from a quorum
 * yet, the check is skipped, so this call never makes the leader step down.
 */
export function maybeHeartbeatEarly(raft: Raft): void {
  const { heartbeatTicks } = raft.config;
  if (raft.role !== 'leader' || raft.heartbeatElapsed < heartbeatTicks || !isAtRest(raft)) return;
  if (hasHeardQuorum(raft)) {
    checkQuorumAndReset(raft);
    raft.timer.elapsed = 0;
  }
  broadcastHeartbeat(raft);
}
