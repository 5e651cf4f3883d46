import type { Entry, LogIndex, NodeId, Role, Term } from '../types.ts';

/**
 * A member's state for the invariant checks, such as `RawNode.inspection`. It must be live, not a copy, because the
 * checks reread it when another member commits. A test that simulates the disk can supply the real `durableIndex`.
 */
export interface MemberView {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: Term;
  readonly vote: NodeId;
  readonly commit: LogIndex;
  readonly applied: LogIndex;
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  /** the last index on the member's disk */
  readonly durableIndex: LogIndex;
  readonly voters: ReadonlySet<NodeId>;
  readonly votersOutgoing: ReadonlySet<NodeId>;
  readonly learners?: ReadonlySet<NodeId>;
  /** returns the term of the entry at `index`, which may be `firstIndex - 1` */
  termAt(index: LogIndex): Term | undefined;
  entryAt(index: LogIndex): Entry | undefined;
  /** on a leader: returns the match index, the last index known to be replicated to member `id` */
  matchOf?(id: NodeId): LogIndex;
}
