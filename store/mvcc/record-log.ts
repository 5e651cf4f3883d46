import { assert } from '../../base/assert.ts';
import { partitionPoint } from '../../base/partition-point.ts';
import { RecordList } from './record-list.ts';
import { type EncodedRecord, messageBytesMax } from './record-message.ts';
import { RecordSegment } from './record-segment.ts';
import type { KeyName } from './key-name.ts';
import type { NewRecord, StoredValue } from './types.ts';

/**
 * The position of a record: segment × 4096 + slot, a small integer.
 * It is valid until the record is dropped or moved; the log tells the `PositionTracker` about moves.
 */
export type Position = number;
export const noPosition: Position = -1;
/** marks a record as dropped; it is stored in place of the link to the previous record */
const droppedMark = -2;

const slotBits = 12;
const slotMask = (1 << slotBits) - 1;
/** positions stay below 2^31, so V8 stores them without extra memory */
const segmentsMax = 1 << (31 - slotBits);

/** The size limits of segments. The first segment is small, and each later one may double in size. */
export interface SegmentLimits {
  readonly slotsMin: number;
  /** at most 4096 */
  readonly slotsMax: number;
  readonly bytesMin: number;
  /** the maximum total size of a segment's messages; a larger record gets its own segment */
  readonly bytesMax: number;
}
const defaults: SegmentLimits = { slotsMin: 16, slotsMax: slotMask + 1, bytesMin: 1024, bytesMax: 1024 * 1024 };

/** a settled segment (one that has left the history) is repacked if less than this fraction of it is live */
const liveShareMin = 1 / 4;

/** An object that stores positions of records. The log notifies it when a record moves. */
export interface PositionTracker {
  /** the record at `from` is still readable during the call */
  moved(from: Position, to: Position): void;
}

/**
 * All records in the order of their creation. The "history" is the tail of the log that is not compacted yet. Each
 * record links to the previous record with the same key, until the previous one is dropped.
 *
 *     two records per segment; x is put in the revisions 2, 4 and 6, y is put in 3 and deleted in 5:
 *
 *     [2x 3y] [4x 5y†] [6x   ]         history from 2 on
 *
 *     compaction at 5 drops 2x and 3y, and so the whole first segment
 *             [4x 5y†] [6x   ]         history from 5 on (a watch may start there)
 *
 *     z is put in 7 and 8, and compaction at 8 drops 4x, 5y† and 7z:
 *                      [6x 7z] [8z  ]  history from 8 on; the segment of 6x is settled, and half of it is live
 *
 * If less than a quarter of a settled segment is live, its records move to another segment outside the
 * history. That way, one old key does not keep a whole segment in memory.
 */
export class RecordLog {
  readonly #limits: SegmentLimits;
  readonly #segments: (RecordSegment | undefined)[] = [];
  readonly #freeIds: number[] = [];
  /** segments of the history, oldest first; the last one is open */
  readonly #history: RecordSegment[] = [];
  /** the open segment outside the history, to which `repack` moves records */
  #settling: RecordSegment | undefined;
  /** settled segments with few live records, which `repack` will move out */
  readonly #sparse = new Set<RecordSegment>();

  constructor(limits: SegmentLimits = defaults) {
    this.#limits = limits;
  }

  /**
   * Appends a copy of a record, which must not be older than the last one. `previous` is the position of the newest
   * record with the same key, or -1.
   */
  append(record: NewRecord | EncodedRecord, previous: Position): Position {
    const bytes = messageBytesMax(record);
    const history = this.#history;
    let open = history[history.length - 1];
    if (open === undefined || !open.fits(bytes)) {
      open = this.#next(open, bytes);
      history.push(open);
    }
    const beside = previous >= 0 && previous >>> slotBits === open.id;
    return (open.id << slotBits) | open.append(record, beside ? previous & slotMask : -1, previous);
  }

  /** the previous record with the same key; -1 if there is none */
  previous(position: Position): Position {
    return Math.max(noPosition, this.#at(position).previous(position & slotMask));
  }

  /** Clears the record's link to its previous record. Call it when the previous record is dropped. */
  forgetPrevious(position: Position): void {
    this.#at(position).setPrevious(position & slotMask, noPosition);
  }

  /** Updates the record's link to its previous record. Call it after the previous record has moved. */
  setPrevious(position: Position, previous: Position): void {
    this.#at(position).setPrevious(position & slotMask, previous);
  }

  isDropped(position: Position): boolean {
    return this.#at(position).previous(position & slotMask) === droppedMark;
  }

  /**
   * Returns the oldest record with the same key in the same segment, so that searches can skip the versions in between.
   * The returned record may already be dropped, in which case it has no previous record.
   */
  leapBack(position: Position): Position {
    return (position & ~slotMask) | this.#at(position).first(position & slotMask);
  }

  name(position: Position): KeyName {
    return this.#at(position).name(position & slotMask);
  }

  /** Negative if the record's key is less than `name`, 0 if they are equal. */
  compareKey(position: Position, name: KeyName): number {
    return this.#at(position).compareKey(position & slotMask, name);
  }

  keyHead(position: Position, from: number): number {
    return this.#at(position).keyHead(position & slotMask, from);
  }

  read(position: Position): StoredValue {
    return this.#at(position).read(position & slotMask);
  }

  list(positions: readonly Position[], keysOnly = false): RecordList {
    const segments = positions.map((position) => this.#at(position));
    const slots = positions.map((position) => position & slotMask);
    return new RecordList(segments, slots, keysOnly);
  }

  message(position: Position): Uint8Array {
    return this.#at(position).message(position & slotMask);
  }

  key(position: Position): Uint8Array {
    return this.#at(position).key(position & slotMask);
  }

  modRevision(position: Position): number {
    return this.#at(position).modRevision(position & slotMask);
  }

  createRevision(position: Position): number {
    return this.#at(position).createRevision(position & slotMask);
  }

  /** 0 for a tombstone */
  version(position: Position): number {
    return this.#at(position).version(position & slotMask);
  }

  sub(position: Position): number {
    return this.#at(position).sub(position & slotMask);
  }

  lease(position: Position): bigint {
    return this.#at(position).lease(position & slotMask);
  }

  hash(position: Position): number {
    return this.#at(position).hash(position & slotMask);
  }

  /** the size of key and value */
  contentBytes(position: Position): number {
    return this.#at(position).contentBytes(position & slotMask);
  }

  /** all segments in no particular order, for measurements */
  get segments(): Pick<RecordSegment, 'count' | 'live' | 'settled' | 'usedBytes'>[] {
    return this.#segments.filter((segment) => segment !== undefined);
  }

  /** Marks a record as removed from its key's chain of versions. Watch events can still be built from it. */
  drop(position: Position): void {
    const segment = this.#at(position);
    segment.setPrevious(position & slotMask, droppedMark);
    segment.release(position & slotMask);
    if (segment.settled) this.#tidy(segment);
  }

  /** Visits the history's records from `revision` and its sub-revision `sub` on, until `visit` returns false. */
  visitFrom(revision: number, visit: (position: Position) => boolean, sub = 0): void {
    const history = this.#history;
    // the last segment that starts earlier may contain the first record
    let at = Math.max(0, partitionPoint(history, (segment) => segment.isBefore(0, revision, sub)) - 1);
    let slot = history[at]?.firstFrom(revision, sub) ?? 0;
    for (; at < history.length; at++, slot = 0) {
      const segment = history[at]!;
      for (; slot < segment.count; slot++) if (!visit((segment.id << slotBits) | slot)) return;
    }
  }

  /** Removes from the history all segments that end before `revision`, which makes them "settled". */
  settleBefore(revision: number): void {
    const history = this.#history;
    let count = 0;
    while (count < history.length - 1 && lastRevision(history[count]!) < revision) count++;
    if (count > 0) for (const segment of history.splice(0, count)) this.#settle(segment);
  }

  get repackPending(): boolean {
    return this.#sparse.size > 0;
  }

  /** Moves records out of nearly empty segments. It scans up to `budget` records and returns how many it scanned. */
  repack(budget: number, keeper: PositionTracker): number {
    let scanned = 0;
    for (const segment of this.#sparse) {
      for (; segment.live > 0 && scanned < budget; scanned++) {
        assert(
          segment.moved < segment.count,
          'every live record of a segment is in a slot that repacking has not scanned yet',
        );
        const from = (segment.id << slotBits) | segment.moved++;
        if (this.isDropped(from)) continue;
        keeper.moved(from, this.#appendSettled(this.read(from), this.previous(from)));
        segment.release(from & slotMask);
      }
      if (segment.live > 0) break;
      this.#free(segment);
    }
    return scanned;
  }

  #appendSettled(record: StoredValue, previous: Position): Position {
    const bytes = messageBytesMax(record);
    let open = this.#settling;
    if (open === undefined || !open.fits(bytes)) {
      this.#settling = this.#next(open, bytes);
      if (open !== undefined) this.#settle(open);
      open = this.#settling;
    }
    return (open.id << slotBits) | open.append(record, -1, previous);
  }

  /** Opens a new segment with room for a record of `bytes`. */
  #next(previous: RecordSegment | undefined, bytes: number): RecordSegment {
    const { slotsMin, slotsMax, bytesMin, bytesMax } = this.#limits;
    previous?.seal();
    const slots = Math.min(slotsMax, Math.max(slotsMin, 2 * (previous?.count ?? 0)));
    // add `bytes` so that segments grow: it overestimates a record, so twice the used bytes may again fit only one
    const usual = Math.min(bytesMax, Math.max(bytesMin, 2 * (previous?.usedBytes ?? 0) + bytes));
    const id = this.#freeIds.pop() ?? this.#segments.length;
    assert(id < segmentsMax, 'positions stay small integers');
    const segment = new RecordSegment(id, slots, Math.max(usual, bytes));
    this.#segments[id] = segment;
    return segment;
  }

  #settle(segment: RecordSegment): void {
    segment.settled = true;
    this.#tidy(segment);
  }

  #tidy(segment: RecordSegment): void {
    if (segment.live === 0) this.#free(segment);
    else if (segment.liveShare < liveShareMin) this.#sparse.add(segment);
  }

  #free(segment: RecordSegment): void {
    this.#sparse.delete(segment);
    this.#segments[segment.id] = undefined;
    this.#freeIds.push(segment.id);
  }

  #at(position: Position): RecordSegment {
    return this.#segments[position >>> slotBits]!;
  }
}

const lastRevision = (segment: RecordSegment): number => segment.modRevision(segment.count - 1);
