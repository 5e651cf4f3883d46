import type { Entry, LogIndex, NodeId, Role, Term } from '../types.ts';

/**
 * The state of a member for the checks, such as `RawNode.inspection`. It must be live, because the checks keep it and
 * read it again when another member commits. A test that simulates the disk can supply the real `durableIndex`.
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
  /** for a leader: returns the last index that it believes another member to have */
  matchOf?(id: NodeId): LogIndex;
}
