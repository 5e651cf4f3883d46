import type { Raft } from './raft.ts';
import { maxPendingReads } from './read-only.ts';
import { broadcastHeartbeat } from './sending.ts';
import type { LogIndex, Message, NodeId, Refusal } from './types.ts';

/** A linearizable read (Raft paper, section 8): record the commit index, confirm that we still lead, then respond. */
export function handleReadIndexAsLeader(raft: Raft, message: Message): Refusal | undefined {
  if (message.context === undefined) return undefined;
  if (raft.hasCommittedInTerm) return startRead(raft, message.from, message.context);
  if (raft.readsBeforeFirstCommit.length >= maxPendingReads) return 'too-many-reads';
  raft.readsBeforeFirstCommit.push(message);
  return undefined;
}

function startRead(raft: Raft, from: NodeId, context: string): Refusal | undefined {
  const index = raft.log.committed;
  const round = raft.reads.add({ from, context, index });
  if (round === undefined) return 'too-many-reads';
  // A single voter is a quorum by itself and needs no heartbeats.
  if (!confirmRound(raft, round, raft.id)) broadcastHeartbeat(raft, round);
  return undefined;
}

/**
 * Counts a response to a heartbeat of this round. Once a quorum has responded, answers the reads of this and all
 * earlier rounds, and returns true.
 */
export function confirmRound(raft: Raft, round: string, by: NodeId): boolean {
  const acks = raft.reads.acknowledge(round, by);
  if (!acks || !raft.tracker.quorumOf((id) => acks.has(id))) return false;
  for (const request of raft.reads.releaseTo(round)) answerRead(raft, request.from, request.context, request.index);
  return true;
}

function answerRead(raft: Raft, to: NodeId, context: string, index: LogIndex): void {
  if (to === raft.id) raft.readStates.push({ index, context });
  else raft.outbox.send({ type: 'read-index-resp', to, term: raft.term, index, context });
}

export function releaseReadsAfterFirstCommit(raft: Raft): void {
  if (raft.readsBeforeFirstCommit.length === 0 || !raft.hasCommittedInTerm) return;
  const waiting = raft.readsBeforeFirstCommit;
  raft.readsBeforeFirstCommit = [];
  for (const { from, context } of waiting) if (context !== undefined) startRead(raft, from, context);
}

export function handleReadIndexAsFollower(raft: Raft, message: Message): Refusal | undefined {
  if (raft.leader === '') return 'no-leader';
  raft.outbox.send({ ...message, to: raft.leader, term: 0 });
  return undefined;
}

export function handleReadIndexResponse(raft: Raft, message: Message): void {
  if (message.context === undefined || message.index === undefined) return;
  raft.readStates.push({ index: message.index, context: message.context });
}
