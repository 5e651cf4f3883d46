import type { Raft } from './raft.ts';
import type { Entry, LogIndex, NodeId, Role, Term } from './types.ts';

/**
 * A live, read-only view of a member for invariant checkers. It shows the log as the member sees it, including
 * entries that are not on disk yet.
 */
export class Inspection {
  readonly #raft: Raft;

  constructor(raft: Raft) {
    this.#raft = raft;
  }

  get id(): NodeId {
    return this.#raft.id;
  }

  get role(): Role {
    return this.#raft.role;
  }

  get term(): Term {
    return this.#raft.term;
  }

  get vote(): NodeId {
    return this.#raft.vote;
  }

  get commit(): LogIndex {
    return this.#raft.log.committed;
  }

  get applied(): LogIndex {
    return this.#raft.log.applied;
  }

  get firstIndex(): LogIndex {
    return this.#raft.log.firstIndex;
  }

  get lastIndex(): LogIndex {
    return this.#raft.log.lastIndex;
  }

  /** the last index that the core's caller has reported as written to disk; 0 while a snapshot replaces the log */
  get durableIndex(): LogIndex {
    const { stableIndex, unstable } = this.#raft.log;
    return unstable.snapshot?.index === stableIndex ? 0 : stableIndex;
  }

  get voters(): ReadonlySet<NodeId> {
    return this.#raft.tracker.configuration.incoming;
  }

  get votersOutgoing(): ReadonlySet<NodeId> {
    return this.#raft.tracker.configuration.outgoing;
  }

  get learners(): ReadonlySet<NodeId> {
    return this.#raft.tracker.configuration.learners;
  }

  /** on a leader: the index of the last entry that member `id` is known to have; 0 if unknown */
  matchOf(id: NodeId): LogIndex {
    return this.#raft.tracker.progress.get(id)?.match ?? 0;
  }

  /** the term of the entry at `index`; undefined unless `index` is in the range `firstIndex - 1` to `lastIndex` */
  termAt(index: LogIndex): Term | undefined {
    return this.#raft.log.termAt(index);
  }

  entryAt(index: LogIndex): Entry | undefined {
    const { offset, entries } = this.#raft.log.unstable;
    if (index >= offset) return entries[index - offset];
    return this.#raft.log.entriesFrom(index, 0, index + 1)?.[0];
  }
}
