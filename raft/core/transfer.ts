import type { Raft } from './raft.ts';
import { knownCommitted, sendAppend } from './sending.ts';
import type { Message, NodeId, Refusal } from './types.ts';

/**
 * Leadership transfer (Raft thesis, section 3.10): bring the target up to date, then tell it to campaign at once.
 * Proposals are refused meanwhile. The transfer ends when we see the target's higher term, or after an election
 * timeout. It needs no write to our own disk, so even a leader with a stuck disk can hand over.
 */
export function handleTransferAsLeader(raft: Raft, message: Message): Refusal | undefined {
  // the context holds the target's id and, after a space, the reason
  const [, to = '', reason = ''] = /^(\S*) ?(.*)$/s.exec(message.context ?? '') ?? [];
  const progress = raft.tracker.progress.get(to);
  if (!progress || !raft.tracker.isVoter(to)) return 'not-a-voter';
  if (raft.leadTransferee === to) return undefined;
  abortTransfer(raft);
  if (to === raft.id) return undefined;
  raft.leadTransferee = to;
  raft.transferReason = reason;
  raft.timer.elapsed = 0;
  if (progress.match === raft.log.lastIndex) sendTimeoutNow(raft, to);
  else sendAppend(raft, to);
  return undefined;
}

/**
 * Returns the live voter that can take over leadership soonest; '' if there is none. It prefers voters to which entries
 * are flowing, and among those the one with the longest log.
 */
export function bestSuccessor(raft: Raft): NodeId {
  let best = { id: '', match: -1, replicates: false };
  for (const id of raft.role === 'leader' ? raft.tracker.voters() : []) {
    const peer = raft.tracker.progress.get(id);
    if (id === raft.id || !peer?.isAlive) continue;
    // A peer whose connection has closed counts as alive for up to two election timeouts, but is probed at once.
    const replicates = peer.state === 'replicate';
    const isBetter = replicates === best.replicates ? peer.match > best.match : replicates;
    if (isBetter) best = { id, match: peer.match, replicates };
  }
  return best.id;
}

export function handleTransferAsFollower(raft: Raft, message: Message): Refusal | undefined {
  if (raft.leader === '') return 'no-leader';
  raft.outbox.send({ ...message, to: raft.leader, term: 0 });
  return undefined;
}

export function maybeFinishTransfer(raft: Raft, peer: NodeId): void {
  if (peer !== raft.leadTransferee) return;
  if (raft.tracker.progress.get(peer)?.match === raft.log.lastIndex) sendTimeoutNow(raft, peer);
}

export function abortTransfer(raft: Raft): void {
  raft.leadTransferee = '';
  raft.transferReason = '';
}

export function sendTimeoutNow(raft: Raft, to: NodeId): void {
  const context = raft.transferReason === '' ? undefined : raft.transferReason;
  raft.outbox.send({ type: 'timeout-now', to, term: raft.term, context, ...knownCommitted(raft) });
}
