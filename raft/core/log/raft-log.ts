import { entryBytes, limitBytes, totalBytes } from '../entry.ts';
import { LogCompactedError, LogConflictError, LogCorruptionError, LogUnavailableError } from '../errors.ts';
import type { Entry, LogIndex, LogStorage, SnapshotMeta, Term } from '../types.ts';
import { Unstable } from './unstable.ts';

/**
 * The whole log: stored entries, then those that are not on disk yet.
 *
 *     snapshot | first ... applied ... handedOut ... committed ... last
 *
 * Entries up to `handedOut` have been given to the state machine; they are always on disk (<= `stableIndex`).
 * Invariants: applied <= handedOut <= committed <= lastIndex; committed never decreases; no committed entry is ever
 * overwritten.
 */
export class RaftLog {
  readonly unstable: Unstable;
  committed: LogIndex;
  applied: LogIndex;
  readonly #storage: LogStorage;
  readonly #maxHandedOutBytes: number;
  /** committed entries that are handed out but not applied yet, oldest first */
  #batches: { last: LogIndex; bytes: number }[] = [];
  #handedOut: LogIndex;
  #handedOutBytes = 0;

  constructor(storage: LogStorage, committed: LogIndex, applied: LogIndex, maxHandedOutBytes: number) {
    this.#storage = storage;
    this.unstable = new Unstable(storage.lastIndex() + 1);
    // The commit index is written without fsync, so after a crash the applied index may be ahead of it.
    this.committed = Math.max(committed, applied, storage.firstIndex() - 1);
    this.applied = Math.max(applied, storage.firstIndex() - 1);
    this.#handedOut = this.applied;
    this.#maxHandedOutBytes = maxHandedOutBytes;
    if (this.committed > storage.lastIndex()) {
      throw new LogCorruptionError(
        `the log ends at ${storage.lastIndex()}, but ${this.committed} is committed: the log was truncated or lost; ` +
          'remove this member and add it anew',
      );
    }
  }

  get firstIndex(): LogIndex {
    return this.unstable.snapshot ? this.unstable.snapshot.index + 1 : this.#storage.firstIndex();
  }

  get lastIndex(): LogIndex {
    return this.unstable.end - 1;
  }

  /** entries up to here are on our own disk */
  get stableIndex(): LogIndex {
    return this.unstable.offset - 1;
  }

  get lastTerm(): Term {
    return this.termAt(this.lastIndex) ?? 0;
  }

  /** undefined outside the log */
  termAt(index: LogIndex): Term | undefined {
    const term = this.unstable.termAt(index);
    if (term !== undefined) return term;
    if (index < this.firstIndex - 1 || index > this.lastIndex) return undefined;
    // use try/catch directly, not a helper that takes a closure: every step calls this method, and the closure would
    // cost more than the lookup
    try {
      return this.#storage.term(index);
    } catch (error) {
      return ignoreMissingEntries(error);
    }
  }

  matchTerm(index: LogIndex, term: Term): boolean {
    return this.termAt(index) === term;
  }

  /** Throws if the leader's entry at `index` differs from one that is committed here. */
  checkCommitted(index: LogIndex, term: Term): void {
    const ours = index <= this.committed ? this.termAt(index) : undefined;
    if (ours === undefined || ours === term) return;
    throw new LogConflictError(
      `entry ${index} is committed here with term ${ours}, but the leader has term ${term} there: the other members ` +
        'have lost acknowledged writes. Keep a copy of this data directory; then remove this member and add it anew',
    );
  }

  /** True if a candidate's log is at least as up to date as ours: compares last terms, then lengths (section 5.4.1). */
  isUpToDate(lastIndex: LogIndex, lastTerm: Term): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex);
  }

  /** Returns entries from `low` on, up to about `maxBytes` but at least one; undefined if they have been compacted. */
  entriesFrom(low: LogIndex, maxBytes: number, end: LogIndex = this.unstable.end): readonly Entry[] | undefined {
    if (low >= end) return [];
    if (low < this.firstIndex) return undefined;
    const { offset } = this.unstable;
    if (low >= offset) return limitBytes(this.unstable.entries.slice(low - offset, end - offset), maxBytes);
    const storedEnd = Math.min(end, offset);
    const stored = this.#stored(low, storedEnd, maxBytes);
    if (stored === undefined || stored.length < storedEnd - low || end <= offset) return stored;
    const room = maxBytes - totalBytes(stored);
    const next = this.unstable.entries[0];
    if (!next || entryBytes(next) > room) return stored;
    return [...stored, ...limitBytes(this.unstable.entries.slice(0, end - offset), room)];
  }

  #stored(low: LogIndex, end: LogIndex, maxBytes: number): readonly Entry[] | undefined {
    try {
      return this.#storage.entries(low, end, maxBytes);
    } catch (error) {
      return ignoreMissingEntries(error);
    }
  }

  /** The newest snapshot to offer to a follower, or undefined while there is none. */
  snapshot(): SnapshotMeta | undefined {
    return this.unstable.snapshot ?? this.#storage.snapshot();
  }

  append(entries: readonly Entry[]): void {
    const first = entries[0]?.index;
    if (first === undefined) return;
    if (first <= this.committed) {
      throw new LogCorruptionError(
        `entry ${first} would overwrite the committed log (committed up to ${this.committed})`,
      );
    }
    this.unstable.truncateAndAppend(entries);
  }

  /**
   * Appends the leader's entries after (prevIndex, prevTerm), skipping those that the log already has (section 5.3).
   * Returns the index of the last of `entries`, or undefined if the logs do not match at prevIndex.
   */
  maybeAppend(prevIndex: LogIndex, prevTerm: Term, commit: LogIndex, entries: readonly Entry[]): LogIndex | undefined {
    if (!this.matchTerm(prevIndex, prevTerm)) return undefined;
    const lastNew = prevIndex + entries.length;
    const conflict = entries.findIndex((entry) => !this.matchTerm(entry.index, entry.term));
    if (conflict >= 0) this.append(entries.slice(conflict));
    this.commitTo(Math.min(commit, lastNew));
    return lastNew;
  }

  /**
   * Returns the last index at or before `index` whose term is at most `term`. That is the last place where our log can
   * match a peer whose entry at `index` has `term`; see `handleRejection` in leader.ts.
   */
  findConflictByTerm(index: LogIndex, term: Term): { index: LogIndex; term: Term } {
    let at = Math.min(index, this.lastIndex);
    for (; at > 0; at--) {
      const ours = this.termAt(at);
      if (ours === undefined) return { index: at, term: 0 };
      if (ours <= term) return { index: at, term: ours };
    }
    return { index: 0, term: 0 };
  }

  commitTo(index: LogIndex): void {
    if (index <= this.committed) return;
    if (index > this.lastIndex) {
      throw new LogCorruptionError(
        `the leader says ${index} is committed and was acknowledged here, but the log ends at ${this.lastIndex}: ` +
          'the log was truncated or lost; remove this member and add it anew',
      );
    }
    this.committed = index;
  }

  /**
   * Commits `index` only if its entry is from the leader's own term. For an entry of an earlier term, a majority is not
   * enough; it is committed together with a later entry (section 5.4.2).
   */
  maybeCommit(index: LogIndex, term: Term): boolean {
    if (index <= this.committed || !this.matchTerm(index, term)) return false;
    this.commitTo(index);
    return true;
  }

  hasNextCommitted(): boolean {
    if (this.unstable.snapshot || this.#handedOutBytes >= this.#maxHandedOutBytes) return false;
    return this.#handedOut < Math.min(this.committed, this.stableIndex);
  }

  /**
   * Returns the next committed, locally durable entries to apply, in order and each once.
   * The size of the entries that are handed out but not applied is bounded.
   */
  handOutCommitted(): readonly Entry[] {
    if (!this.hasNextCommitted()) return [];
    const end = Math.min(this.committed, this.stableIndex) + 1;
    const entries = this.entriesFrom(this.#handedOut + 1, this.#maxHandedOutBytes - this.#handedOutBytes, end);
    const last = entries?.at(-1);
    if (!entries || !last) throw new LogCorruptionError(`committed entry ${this.#handedOut + 1} is not in the log`);
    const bytes = totalBytes(entries);
    this.#batches.push({ last: last.index, bytes });
    this.#handedOutBytes += bytes;
    this.#handedOut = last.index;
    return entries;
  }

  appliedTo(index: LogIndex): void {
    if (index <= this.applied) return;
    this.applied = index;
    this.#handedOut = Math.max(this.#handedOut, index);
    while (this.#batches[0] && this.#batches[0].last <= index) this.#handedOutBytes -= this.#batches.shift()!.bytes;
  }

  restore(snapshot: SnapshotMeta): void {
    this.committed = snapshot.index;
    this.unstable.restore(snapshot);
  }

  /** True if a committed but unapplied entry satisfies `matches`. Reads the log in pages, to keep memory bounded. */
  someUnapplied(matches: (entry: Entry) => boolean, pageBytes: number): boolean {
    let low = Math.max(this.applied + 1, this.firstIndex);
    while (low <= this.committed) {
      const page = this.entriesFrom(low, pageBytes, this.committed + 1);
      if (!page || page.length === 0) return false;
      if (page.some(matches)) return true;
      low += page.length;
    }
    return false;
  }
}

/** Missing entries are normal: the storage may be compacted at any time, even between our range check and the read. */
function ignoreMissingEntries(error: unknown): undefined {
  if (error instanceof LogCompactedError || error instanceof LogUnavailableError) return undefined;
  throw error;
}
