import { assert } from '../../base/assert.ts';
import { chunkSizeMax, KeyChunk } from './key-chunk.ts';
import { noKey, KeyTable, type KeyId } from './key-table.ts';
import type { KeyName } from './key-name.ts';
import { noPosition, type PositionTracker, type Position, type RecordLog } from './record-log.ts';

/** the number of keys that move to a new chunk when the last chunk is split */
const splitRest = 32;

/**
 * All keys in order, as a list of sorted chunks. A hash table finds single keys; range reads and counts use the chunks.
 * In the record log, each record points to the key's previous record. A deletion adds a tombstone (version 0):
 *
 *     put x (rev 2), put x (3), delete x (5), put x (8):
 *     modRevision   2  3  5  8
 *     version       1  2  0  1      a read at 4 finds record 3; at 5, 6 or 7, nothing; from 8 on, record 8
 *     created       2  2  0  8
 */
export class KeyIndex implements PositionTracker {
  readonly #log: RecordLog;
  readonly #table: KeyTable;
  readonly #chunks: KeyChunk[] = [];
  #live = 0;

  constructor(log: RecordLog) {
    this.#log = log;
    this.#table = new KeyTable(log);
  }

  /** the number of keys that exist now */
  get liveCount(): number {
    return this.#live;
  }

  get size(): number {
    return this.#table.size;
  }

  /** -1 if there is no record of the key */
  find(name: KeyName): KeyId {
    return this.#table.find(name);
  }

  /** the newest record, which may be a tombstone */
  newest(id: KeyId): Position {
    return this.#table.newest(id);
  }

  isLive(id: KeyId): boolean {
    return this.#log.version(this.#table.newest(id)) !== 0;
  }

  /** the newest record; -1 if that is a tombstone */
  latest(id: KeyId): Position {
    const newest = this.#table.newest(id);
    return this.#log.version(newest) === 0 ? noPosition : newest;
  }

  /** the newest record at or before `revision`; -1 if there is none. `revision` must not be compacted. */
  newestUpTo(id: KeyId, revision: number): Position {
    const log = this.#log;
    let at = this.#table.newest(id);
    while (at !== noPosition && log.modRevision(at) > revision) {
      const leap = log.leapBack(at);
      at = log.previous(log.modRevision(leap) > revision ? leap : at);
    }
    return at;
  }

  /** the record that is valid at `revision`; -1 if there is none */
  positionAt(id: KeyId, revision: number): Position {
    const position = this.newestUpTo(id, revision);
    return position === noPosition || this.#log.version(position) === 0 ? noPosition : position;
  }

  /** Adds the newest record of the key `name`; `id` is the result of `find`. */
  append(name: KeyName, id: KeyId, position: Position): void {
    const isLive = this.#log.version(position) !== 0;
    if (id === noKey) {
      this.#insert(name, this.#table.add(name, position), Number(isLive));
      return;
    }
    const wasLive = this.isLive(id);
    this.#table.setNewest(id, position);
    if (isLive === wasLive) return;
    const by = isLive ? 1 : -1;
    this.#live += by;
    this.#chunks[this.#chunkOf(name)]!.live += by;
  }

  /** Removes a deleted key. Call it before the key's last record, a tombstone, is dropped. */
  remove(id: KeyId): void {
    assert(!this.isLive(id), 'only a key that was deleted may leave the index');
    const name = this.#log.name(this.#table.newest(id));
    const at = this.#chunkOf(name);
    const chunk = this.#chunks[at]!;
    const slot = chunk.lowerBound(name);
    assert(chunk.at(slot) === id, 'a key is in the chunk that covers its name');
    chunk.remove(slot);
    if (chunk.count === 0) this.#chunks.splice(at, 1);
    if (at === 0 && this.#chunks.length > 0) this.#chunks[0]!.start = '';
    this.#table.remove(name);
  }

  /** Unlinks an older record from its key. Call it before the record is dropped. */
  unlink(id: KeyId, position: Position): void {
    this.#log.forgetPrevious(this.#after(id, position));
  }

  moved(from: Position, to: Position): void {
    const id = this.#table.find(this.#log.name(from));
    if (this.#table.newest(id) === from) this.#table.setNewest(id, to);
    else this.#log.setPrevious(this.#after(id, from), to);
  }

  /** Visits the keys of [start, end) in order, deleted ones too, until `visit` returns false. */
  visit(start: KeyName, end: KeyName | undefined, visit: (id: KeyId) => boolean): void {
    for (let at = this.#chunkOf(start); at < this.#chunks.length; at++) {
      const chunk = this.#chunks[at]!;
      if (end !== undefined && chunk.start >= end) return;
      const to = this.#isBefore(at, end) ? chunk.count : chunk.lowerBound(end!);
      let slot = chunk.start >= start ? 0 : chunk.lowerBound(start);
      for (; slot < to; slot++) if (!visit(chunk.at(slot))) return;
    }
  }

  /** counts keys in [start, end) that exist now */
  countLive(start: KeyName, end: KeyName | undefined): number {
    let count = 0;
    for (let at = this.#chunkOf(start); at < this.#chunks.length; at++) {
      const chunk = this.#chunks[at]!;
      if (end !== undefined && chunk.start >= end) break;
      const before = this.#isBefore(at, end);
      if (before && chunk.start >= start) {
        count += chunk.live;
        continue;
      }
      count += chunk.countLive(chunk.lowerBound(start), before ? chunk.count : chunk.lowerBound(end!));
    }
    return count;
  }

  /** true if all keys of chunk `at` are less than `end`, judging by the start of the next chunk; false if unsure */
  #isBefore(at: number, end: KeyName | undefined): boolean {
    if (end === undefined) return true;
    const next = this.#chunks[at + 1];
    return next !== undefined && next.start <= end;
  }

  /** the record of this key that directly follows the one at `position` */
  #after(id: KeyId, position: Position): Position {
    const log = this.#log;
    const oldestInSegment = log.leapBack(position);
    let at = this.#table.newest(id);
    for (;;) {
      assert(at !== noPosition, 'each stored record of a key, except the newest, has a successor');
      const before = log.previous(at);
      if (before === position) return at;
      const leap = log.leapBack(at);
      // go back one record at a time inside the segment of `position`, and a whole segment at a time elsewhere
      if (leap === oldestInSegment) at = before;
      else if (log.previous(leap) === position) return leap;
      else at = log.previous(leap);
    }
  }

  #insert(name: KeyName, id: KeyId, live: number): void {
    this.#live += live;
    if (this.#chunks.length === 0) this.#chunks.push(new KeyChunk(this.#log, this.#table, ''));
    const at = this.#chunkOf(name);
    let chunk = this.#chunks[at]!;
    if (chunk.count === chunkSizeMax) {
      // split the last chunk near its end, so that keys that arrive in ascending order leave nearly full chunks
      const slot = at === this.#chunks.length - 1 ? chunk.count - splitRest : chunk.count >>> 1;
      const upper = chunk.split(slot);
      this.#chunks.splice(at + 1, 0, upper);
      if (name >= upper.start) chunk = upper;
    }
    chunk.insert(name, id);
    chunk.live += live;
  }

  /** the last chunk that starts at or before `name`; otherwise the first one */
  #chunkOf(name: KeyName): number {
    let low = 0;
    let high = this.#chunks.length - 1;
    if (high < 0 || this.#chunks[high]!.start <= name) return Math.max(0, high); // fast path for ascending keys
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#chunks[middle]!.start <= name) low = middle + 1;
      else high = middle;
    }
    return Math.max(0, low - 1);
  }
}
