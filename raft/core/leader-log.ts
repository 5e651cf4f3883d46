import { payloadBytes } from './entry.ts';
import { releaseReadsAfterFirstCommit } from './read-index.ts';
import type { Raft } from './raft.ts';
import type { Entry, LogIndex, Term } from './types.ts';

/** A proposed entry, before it has an index in the log. */
export type Proposal = Pick<Entry, 'type' | 'data'>;

/** Appends the proposals. Returns false and appends none if uncommitted entries would exceed `maxUncommittedBytes`. */
export function appendAsLeader(raft: Raft, proposals: readonly Proposal[]): boolean {
  const { lastIndex } = raft.log;
  const { term } = raft;
  const entries = proposals.map(({ type, data }, i): Entry => ({ term, index: lastIndex + 1 + i, type, data }));
  const bytes = payloadBytes(entries);
  // Skip the limit if nothing is uncommitted, so that a proposal larger than the limit is not refused forever. Skip it
  // for empty entries too, so that a new leader can always append its first entry.
  if (raft.uncommittedBytes > 0 && bytes > 0 && raft.uncommittedBytes + bytes > raft.config.maxUncommittedBytes) {
    return false;
  }
  raft.uncommittedBytes += bytes;
  raft.log.append(entries);
  raft.broadcastPending = true;
  return true;
}

/** Subtracts committed entries from `uncommittedBytes` when they are handed to the state machine. */
export function releaseUncommitted(raft: Raft, committed: readonly Entry[]): void {
  raft.uncommittedBytes = Math.max(0, raft.uncommittedBytes - payloadBytes(committed));
}

/** Commits entries that a quorum holds. Returns whether the commit index moved. */
export function maybeCommit(raft: Raft): boolean {
  const before = raft.log.committed;
  if (!raft.log.maybeCommit(raft.tracker.committed(), raft.term)) return false;
  const followersWait = before < raft.forwardedIndex || before < raft.pendingConfIndex;
  if (raft.config.lazyCommit === true && !followersWait) raft.commitUntold = true;
  else raft.broadcastPending = true;
  releaseReadsAfterFirstCommit(raft);
  return true;
}

/** Records that entries up to `index` are on our disk. Only then does a leader count itself toward their quorum. */
export function ownAppendDurable(raft: Raft, index: LogIndex, term: Term): void {
  if (!raft.log.unstable.acknowledge(index, term) || raft.role !== 'leader') return;
  const own = raft.tracker.progress.get(raft.id);
  if (own?.maybeUpdate(raft.log.stableIndex)) maybeCommit(raft);
}
