import { totalBytes } from './entry.ts';
import type { Progress } from './progress/progress.ts';
import type { Raft } from './raft.ts';
import type { Message, NodeId } from './types.ts';

/**
 * Sends an append (even an empty one), or a snapshot if the entries that the peer needs are compacted. Does nothing
 * while the peer is paused.
 */
export function sendAppend(raft: Raft, to: NodeId): void {
  maybeSendAppend(raft, to, true);
}

/** Returns false if it sent nothing: the peer is paused, or there is nothing new and `evenIfEmpty` is false. */
export function maybeSendAppend(raft: Raft, to: NodeId, evenIfEmpty: boolean): boolean {
  const progress = raft.tracker.progress.get(to);
  if (!progress || progress.isPaused) return false;
  const index = progress.next - 1;
  const logTerm = raft.log.termAt(index);
  // If the inflight window is full, send an empty append. The peer's response shows if earlier appends were lost.
  const windowFull = progress.state === 'replicate' && progress.inflights.full;
  const entries = windowFull ? [] : raft.log.entriesFrom(progress.next, raft.config.maxSizePerMessageBytes);
  if (logTerm === undefined || entries === undefined) return maybeSendSnapshot(raft, to, progress);
  if (entries.length === 0 && !evenIfEmpty) return false;
  raft.outbox.send({ type: 'app', to, term: raft.term, index, logTerm, entries, commit: raft.log.committed });
  progress.sentEntries(entries.length, totalBytes(entries));
  return true;
}

function maybeSendSnapshot(raft: Raft, to: NodeId, progress: Progress): boolean {
  // Do not send a snapshot to a peer that does not answer.
  if (!progress.recentActive) return false;
  const snapshot = raft.log.snapshot();
  if (!snapshot) return false;
  progress.becomeSnapshot(snapshot.index);
  raft.outbox.send({ type: 'snap', to, term: raft.term, snapshot });
  return true;
}

export function broadcastAppend(raft: Raft): void {
  raft.broadcastPending = false;
  raft.commitUntold = false;
  for (const id of raft.tracker.progress.keys()) if (id !== raft.id) sendAppend(raft, id);
}

/** Sends heartbeats to all peers. The responses confirm `round`, by default the newest pending ReadIndex round. */
export function broadcastHeartbeat(raft: Raft, round: string | undefined = raft.reads.lastRound()): void {
  raft.heartbeatElapsed = 0;
  for (const [to, progress] of raft.tracker.progress) {
    if (to === raft.id) continue;
    // The peer may lack entries that it has not acknowledged, so do not tell it to commit them.
    const commit = Math.min(progress.match, raft.log.committed);
    raft.outbox.send({ type: 'heartbeat', to, term: raft.term, commit, context: round });
  }
}

/** The fields from which a receiver learns our commit index, whatever its term is. See `learnCommitted`. */
export function knownCommitted(raft: Raft): Pick<Message, 'commit' | 'commitTerm'> {
  const { committed: commit } = raft.log;
  const commitTerm = raft.log.termAt(commit);
  return commit > 0 && commitTerm !== undefined ? { commit, commitTerm } : {};
}
