import { latin1Of } from '../../base/text/latin1.ts';
import type { KeyName } from './key-name.ts';
import { bytesHash, recordHash } from './record-hash.ts';
import { type EncodedRecord, numberBytes, writeMessage } from './record-message.ts';
import type { NewRecord, StoredValue } from './types.ts';

const numbersPerSlot = 3;
const modAt = 0;
const createAt = 1;
const versionAt = 2;

const wordsPerSlot = 7;
const subAt = 0;
const hashAt = 1;
const firstAt = 2;
const messageAt = 3;
const keyLengthAt = 4;
const valueLengthAt = 5;
const previousAt = 6;

/** `seal` shrinks a segment if more than this fraction of its capacity is unused */
const slackMax = 1 / 4;

/**
 * Stores records outside the JavaScript heap: numeric fields in two typed arrays (`numbers` and `words`), and protobuf
 * messages in one buffer (`bytes`). Written bytes never change, so readers get views instead of copies.
 *
 *     put x=a (rev 2), put y=bb (3), put x=c (4):
 *
 *     slot      0               │ 1                │ 2
 *     numbers   2 2 1           │ 3 3 1            │ 4 2 2
 *     words     0 # 0 0 1 1 -1  │ 0 # 1 12 1 2 -1  │ 0 # 0 25 1 1 0
 *     bytes     ..x........a    │ ..y........bb    │ ..x........c
 *
 * `numbers` holds modRevision, createRevision and version. `words` holds the sub-revision, the hash (#), the first slot
 * with this key, the message's offset, the lengths of key and value, and the key's previous record (-1 for none).
 */
export class RecordSegment {
  /** this segment's index in the RecordLog's array of segments */
  readonly id: number;
  /** true if the segment is full and older than the last compaction; it may still hold keys' current values */
  settled = false;
  /** the records in slots 0 to `moved - 1` have been moved to another segment */
  moved = 0;
  #count = 0;
  #live = 0;
  #used = 0;
  /** the size of the messages that are no longer in use */
  #releasedBytes = 0;
  #slots: number;
  #numbers: Float64Array;
  #words: Uint32Array;
  #bytes: Uint8Array;
  /** cached, because reading `bytes.buffer` is a call into V8 */
  #buffer: ArrayBufferLike;
  /** another view of `bytes` */
  #data: DataView;
  /** exists only if a record has a lease */
  #leases: BigInt64Array | undefined;

  constructor(id: number, slots: number, bytes: number) {
    this.id = id;
    this.#slots = slots;
    this.#numbers = new Float64Array(slots * numbersPerSlot);
    this.#words = new Uint32Array(slots * wordsPerSlot);
    this.#bytes = new Uint8Array(bytes);
    this.#buffer = this.#bytes.buffer;
    this.#data = new DataView(this.#buffer);
  }

  get count(): number {
    return this.#count;
  }

  /** the number of records that are still in use, as a key's current value or history */
  get live(): number {
    return this.#live;
  }

  /** the fraction of the records that is still in use, by number or by size, whichever is less */
  get liveShare(): number {
    return Math.min(this.#live / this.#count, 1 - this.#releasedBytes / this.#used);
  }

  /** the size of the messages */
  get usedBytes(): number {
    return this.#used;
  }

  fits(bytes: number): boolean {
    return this.#count < this.#slots && this.#used + bytes <= this.#bytes.length;
  }

  /**
   * Copies a record into this segment; call `fits` first. `beside` is a slot of this segment with the same key, or -1.
   * `previous` is the log position of the key's previous record. Returns the new slot.
   */
  append(record: NewRecord | EncodedRecord, beside: number, previous: number): number {
    const slot = this.#count++;
    const isEncoded = 'message' in record;
    const keyLength = isEncoded ? record.name.length : record.key.length;
    const valueLength = isEncoded ? record.valueLength : record.value.length;
    const n = slot * numbersPerSlot;
    const numbers = this.#numbers;
    numbers[n + modAt] = record.modRevision;
    numbers[n + createAt] = record.createRevision;
    numbers[n + versionAt] = record.version;
    const w = slot * wordsPerSlot;
    const words = this.#words;
    words[w + subAt] = record.sub;
    words[w + firstAt] = beside < 0 ? slot : words[beside * wordsPerSlot + firstAt]!;
    words[w + messageAt] = this.#used;
    words[w + keyLengthAt] = keyLength;
    words[w + valueLengthAt] = valueLength;
    words[w + previousAt] = previous;
    if (record.lease !== 0n) (this.#leases ??= new BigInt64Array(this.#slots))[slot] = record.lease;
    if (isEncoded) {
      this.#bytes.set(record.message, this.#used);
      this.#used += record.message.length;
    } else this.#used = writeMessage(this.#bytes, this.#used, record);
    const keyHash = bytesHash(this.#data, this.#keyAt(slot), keyLength);
    words[w + hashAt] = recordHash(
      bytesHash(this.#data, this.#valueAt(slot, valueLength), valueLength, keyHash),
      record,
    );
    this.#live++;
    return slot;
  }

  /** Counts a record as no longer in use. It stays readable. */
  release(slot: number): void {
    this.#live--;
    this.#releasedBytes += this.#messageBytes(slot);
  }

  modRevision(slot: number): number {
    return this.#numbers[slot * numbersPerSlot + modAt]!;
  }

  createRevision(slot: number): number {
    return this.#numbers[slot * numbersPerSlot + createAt]!;
  }

  version(slot: number): number {
    return this.#numbers[slot * numbersPerSlot + versionAt]!;
  }

  sub(slot: number): number {
    return this.#words[slot * wordsPerSlot + subAt]!;
  }

  hash(slot: number): number {
    return this.#words[slot * wordsPerSlot + hashAt]!;
  }

  lease(slot: number): bigint {
    return this.#leases === undefined ? 0n : this.#leases[slot]!;
  }

  /** the first slot of this segment with the same key */
  first(slot: number): number {
    return this.#words[slot * wordsPerSlot + firstAt]!;
  }

  /** the log position of the key's previous record, as passed to `append` or `setPrevious` */
  previous(slot: number): number {
    return this.#words[slot * wordsPerSlot + previousAt]! | 0;
  }

  setPrevious(slot: number, previous: number): void {
    this.#words[slot * wordsPerSlot + previousAt] = previous;
  }

  keyLength(slot: number): number {
    return this.#words[slot * wordsPerSlot + keyLengthAt]!;
  }

  key(slot: number): Uint8Array {
    return this.#view(this.#keyAt(slot), this.keyLength(slot));
  }

  name(slot: number): KeyName {
    const at = this.#keyAt(slot);
    return latin1Of(this.#bytes, at, at + this.keyLength(slot));
  }

  /** Negative if the key is less than `name`, 0 if they are equal. */
  compareKey(slot: number, name: KeyName): number {
    const length = this.keyLength(slot);
    const at = this.#keyAt(slot);
    const bytes = this.#bytes;
    const common = Math.min(length, name.length);
    for (let i = 0; i < common; i++) {
      const difference = bytes[at + i]! - name.charCodeAt(i);
      if (difference !== 0) return difference;
    }
    return length - name.length;
  }

  /** Returns four key bytes from offset `from`, zero-padded, as a number that sorts like those bytes. */
  keyHead(slot: number, from: number): number {
    const length = this.keyLength(slot);
    const at = this.#keyAt(slot);
    let head = 0;
    for (let i = from; i < from + 4; i++) head = (head << 8) | (i < length ? this.#bytes[at + i]! : 0);
    return head >>> 0;
  }

  value(slot: number): Uint8Array {
    const length = this.#words[slot * wordsPerSlot + valueLengthAt]!;
    return this.#view(this.#valueAt(slot, length), length);
  }

  /** the record as a protobuf message; see record-message.ts */
  message(slot: number): Uint8Array {
    return this.#view(this.#messageAt(slot), this.#messageBytes(slot));
  }

  /** the size of key and value */
  contentBytes(slot: number): number {
    const w = slot * wordsPerSlot;
    return this.#words[w + keyLengthAt]! + this.#words[w + valueLengthAt]!;
  }

  read(slot: number): StoredValue {
    return {
      key: this.key(slot),
      createRevision: this.createRevision(slot),
      modRevision: this.modRevision(slot),
      version: this.version(slot),
      value: this.value(slot),
      lease: this.lease(slot),
      sub: this.sub(slot),
      hash: this.hash(slot),
    };
  }

  /**
   * Returns the first slot at or after this revision and sub-revision, or `count` if there is none. The records must be
   * in the order of their revisions.
   */
  firstFrom(revision: number, sub: number): number {
    let low = 0;
    let high = this.#count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.isBefore(middle, revision, sub)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  isBefore(slot: number, revision: number, sub: number): boolean {
    return (this.modRevision(slot) - revision || this.sub(slot) - sub) < 0;
  }

  /** Frees unused memory. Call it after the last `append`. */
  seal(): void {
    if (this.#count < this.#slots * (1 - slackMax)) {
      this.#slots = this.#count;
      this.#numbers = this.#numbers.slice(0, this.#count * numbersPerSlot);
      this.#words = this.#words.slice(0, this.#count * wordsPerSlot);
      this.#leases = this.#leases?.slice(0, this.#count);
    }
    if (this.#used < this.#bytes.length * (1 - slackMax)) this.#bytes = this.#bytes.slice(0, this.#used);
    this.#buffer = this.#bytes.buffer;
    this.#data = new DataView(this.#buffer);
  }

  #messageAt(slot: number): number {
    return this.#words[slot * wordsPerSlot + messageAt]!;
  }

  #messageBytes(slot: number): number {
    return (slot + 1 < this.#count ? this.#messageAt(slot + 1) : this.#used) - this.#messageAt(slot);
  }

  #keyAt(slot: number): number {
    return this.#messageAt(slot) + numberBytes(this.keyLength(slot));
  }

  #valueAt(slot: number, length: number): number {
    const revisions = numberBytes(this.createRevision(slot)) + numberBytes(this.modRevision(slot));
    return this.#keyAt(slot) + this.keyLength(slot) + revisions + numberBytes(this.version(slot)) + numberBytes(length);
  }

  #view(at: number, length: number): Uint8Array {
    return new Uint8Array(this.#buffer, at, length);
  }
}
