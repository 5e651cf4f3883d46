import { assert } from '../../base/assert.ts';
import type { KeyName } from './key-name.ts';
import { noPosition, type Position, type RecordLog } from './record-log.ts';
import type { Commit, StoreEvent } from './types.ts';

/** One put or delete within a revision. It reads its event lazily, so use it before the store's next write. */
export class Change {
  readonly #history: History;
  readonly #position: Position;
  readonly name: KeyName;
  readonly sub: number;
  /** 0 put, 1 delete */
  readonly type: 0 | 1;
  #event: StoreEvent | undefined;

  constructor(history: History, log: RecordLog, position: Position) {
    this.#history = history;
    this.#position = position;
    this.name = log.name(position);
    this.sub = log.sub(position);
    this.type = log.version(position) === 0 ? 1 : 0;
  }

  /** each call returns the same object */
  get event(): StoreEvent {
    return (this.#event ??= this.#history.eventOf(this.#position));
  }
}

/**
 * Provides the events since the last compaction, from which watchers catch up. The events are not stored, but built on
 * demand from the records of the RecordLog.
 */
export class History {
  readonly #log: RecordLog;
  #first: number;
  #last: number;
  /** the compaction revision; its events have no `prevKv`, because the compaction removes those values */
  #forgotten = 0;

  constructor(log: RecordLog, nextRevision: number) {
    this.#log = log;
    this.#first = nextRevision;
    this.#last = nextRevision - 1;
  }

  /** the revision of the oldest change, or the next revision if the history is empty */
  get firstRevision(): number {
    return this.#first;
  }

  get lastRevision(): number {
    return this.#last;
  }

  /** Adds a revision, whose records are already in the log. */
  append(revision: number): void {
    assert(revision === this.#last + 1, 'commits follow each other without a gap');
    this.#last = revision;
  }

  /** up to `limit` changes in order, from `sub` on; undefined if the revision is compacted or in the future */
  changesAt(revision: number, sub = 0, limit = Infinity): Change[] | undefined {
    if (revision < this.#first || revision > this.#last) return undefined;
    const changes: Change[] = [];
    const visit = (position: Position): boolean =>
      this.#log.modRevision(position) === revision && changes.push(new Change(this, this.#log, position)) < limit;
    this.#log.visitFrom(revision, visit, sub);
    return changes;
  }

  at(revision: number): Commit | undefined {
    const changes = this.changesAt(revision);
    return changes && { revision, events: changes.map(({ event }) => event) };
  }

  eventOf(position: Position): StoreEvent {
    const log = this.#log;
    const kv = log.read(position);
    let before = kv.modRevision === this.#forgotten ? noPosition : log.previous(position);
    // nested transactions can change a key twice, and no client could read the value in between
    while (before !== noPosition && log.modRevision(before) === kv.modRevision) before = log.previous(before);
    const prevKv = before === noPosition || log.version(before) === 0 ? undefined : log.read(before);
    return { type: kv.version === 0 ? 1 : 0, kv, prevKv };
  }

  /** Drops revisions before `revision`. */
  dropBefore(revision: number): void {
    if (revision <= this.#first) return;
    this.#first = Math.min(revision, this.#last + 1);
    this.#log.settleBefore(this.#first);
  }

  /** Events at the compaction revision lose their previous values, which the compaction has removed. */
  forgetPrevious(revision: number): void {
    this.#forgotten = revision;
  }
}
