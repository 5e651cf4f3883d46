import type { Entry, LogIndex, NodeId, Role, Term } from '../types.ts';
import type { MemberView } from './member-view.ts';

/** What the checker remembers of the log entry with a given index and term. */
export interface EntryRecord extends Pick<Entry, 'term' | 'type' | 'data'> {
  readonly previousTerm: Term;
}

/** The maximum number of compacted entries whose terms are kept. */
const compactedMax = 4096;

/**
 * A copy of a member's state at the last check, to find what has changed since. Of the log, it keeps the terms:
 *
 *     base       base + terms.length
 *       | t1 t1 t2 t2 |
 */
export class MemberShadow {
  view: MemberView;
  role: Role = 'follower';
  term: Term = 0;
  vote: NodeId = '';
  commit: LogIndex = 0;
  applied: LogIndex = 0;
  durable: LogIndex = 0;
  /** the leader's term and its match index for this member, when they were last checked */
  acknowledged = { term: 0, index: 0 };
  /** the durable index from before a restart; reset to 0 by the next check */
  durableBeforeRestart: LogIndex = 0;
  /** the last entry that the member's state machine applied; undefined if none was reported */
  appliedEntry: LogIndex | undefined;
  base: LogIndex;
  #baseTerm: Term;
  #terms: Term[] = [];

  constructor(view: MemberView) {
    this.view = view;
    this.base = view.firstIndex - 1;
    this.#baseTerm = view.termAt(this.base) ?? 0;
  }

  get lastIndex(): LogIndex {
    return this.base + this.#terms.length;
  }

  get lastTerm(): Term {
    return this.#terms.at(-1) ?? this.#baseTerm;
  }

  /** Returns the index up to which the member's log is unchanged since the last check. */
  lastUnchangedIndex(view: MemberView): LogIndex {
    let index = Math.min(this.lastIndex, view.lastIndex);
    while (index > this.base && view.termAt(index) !== this.#terms[index - this.base - 1]) index--;
    return index;
  }

  /** Drops all entries after `index`, and those that were compacted long ago. */
  keepTo(index: LogIndex, view: MemberView): void {
    const viewBase = view.firstIndex - 1;
    // Forget all terms if the log starts past `index` (after a snapshot), or ends before `base` (a crash lost one).
    if (viewBase > index || index < this.base) {
      this.base = viewBase;
      this.#baseTerm = view.termAt(viewBase) ?? 0;
      this.#terms = [];
      return;
    }
    this.#terms.length = index - this.base;
    const compacted = viewBase - this.base;
    if (compacted < compactedMax) return;
    this.#baseTerm = this.#terms[compacted - 1]!;
    this.#terms.splice(0, compacted);
    this.base = viewBase;
  }

  push(term: Term): void {
    this.#terms.push(term);
  }

  remember(view: MemberView): void {
    this.role = view.role;
    this.term = view.term;
    this.vote = view.vote;
    this.commit = view.commit;
    this.applied = view.applied;
    this.durable = view.durableIndex;
    this.durableBeforeRestart = 0;
  }

  /** Call this after a restart, which may have lost entries that were not on the disk. */
  restarted(): void {
    this.durableBeforeRestart = Math.min(this.durable, this.lastIndex);
    this.role = 'follower';
    this.term = 0;
    this.vote = '';
    this.commit = 0;
    this.applied = 0;
    this.appliedEntry = undefined;
  }
}

/** True if the contents are equal. Members of one process usually share the payload, which makes this fast. */
export const isContentOf = ({ type, data }: Entry, record: EntryRecord): boolean =>
  type === record.type && (data === record.data || Buffer.compare(data, record.data) === 0);
