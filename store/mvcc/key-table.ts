import { assert } from '../../base/assert.ts';
import type { KeyName } from './key-name.ts';
import { noPosition, type Position, type RecordLog } from './record-log.ts';

/** An integer that identifies a key in its table. After the key is removed, its id can be reused. */
export type KeyId = number;
export const noKey: KeyId = -1;

const sizeMin = 16;
/** a slot is two 32-bit words, and there are two slots per key, so the table is at most half full */
const wordsPerKey = 4;

function hashOf(name: KeyName): number {
  let h = 0x811c9dc5;
  for (let i = 0; i < name.length; i++) h = Math.imul(h ^ name.charCodeAt(i), 0x01000193);
  // mix the high bits into the low ones, which choose the bucket
  h ^= h >>> 15;
  return Math.imul(h, 0x2c1b3c6d) >>> 2; // 30 bits, so that V8 does not allocate a heap number
}

/**
 * A hash table from a key's name to the position of its newest record. The names are stored only in the records. It
 * uses open addressing, so even a million keys take just two typed arrays outside the JavaScript heap:
 *
 *     put b, put a, put c; the hash of b ends in 4, those of a and c in 1:
 *
 *     id        0   1   2        slot     0  1  2  3  4  5  6  7
 *     newest   @b  @a  @c        id + 1   .  2  3  .  1  .  .  .     c takes the next free slot
 *                                hash     . …1 …1  . …4  .  .  .
 *
 *     after a is removed, c moves back; otherwise its search would end at the gap
 *                                id + 1   .  3  .  .  1  .  .  .
 */
export class KeyTable {
  readonly #log: RecordLog;
  /** two words for each slot: id + 1 and the hash. They are adjacent, so a search usually reads one cache line */
  #places = new Uint32Array(wordsPerKey * sizeMin);
  #newest = new Uint32Array(sizeMin);
  /** the number of ids allocated so far, including those that are free again */
  #allocated = 0;
  readonly #free: KeyId[] = [];

  constructor(log: RecordLog) {
    this.#log = log;
  }

  get size(): number {
    return this.#allocated - this.#free.length;
  }

  /** -1 if there is no such key */
  find(name: KeyName): KeyId {
    return this.#places[this.#search(name)]! - 1;
  }

  newest(id: KeyId): Position {
    return this.#newest[id]!;
  }

  setNewest(id: KeyId, position: Position): void {
    this.#newest[id] = position;
  }

  /** adds a key that is not in the table yet */
  add(name: KeyName, position: Position): KeyId {
    assert(position !== noPosition, 'a key has a record');
    if (this.#allocated === this.#newest.length && this.#free.length === 0) this.#grow();
    const id = this.#free.pop() ?? this.#allocated++;
    this.#newest[id] = position;
    this.#insert(id, hashOf(name));
    return id;
  }

  /** removes a key that is in the table */
  remove(name: KeyName): void {
    const places = this.#places;
    const mask = places.length - 1;
    let hole = this.#search(name);
    this.#free.push(places[hole]! - 1);
    // move displaced keys back, so that their searches do not end at the gap
    for (let at = (hole + 2) & mask; places[at] !== 0; at = (at + 2) & mask) {
      const wanted = places[at + 1]! << 1;
      if (((at - wanted) & mask) < ((at - hole) & mask)) continue;
      places[hole] = places[at]!;
      places[hole + 1] = places[at + 1]!;
      hole = at;
    }
    places[hole] = 0;
  }

  /** Returns the offset of the key's slot, or of the free slot at which its search ends. */
  #search(name: KeyName): number {
    const hash = hashOf(name);
    const places = this.#places;
    const mask = places.length - 1;
    for (let at = (hash << 1) & mask; ; at = (at + 2) & mask) {
      const id = places[at]! - 1;
      if (id === noKey) return at;
      if (places[at + 1] === hash && this.#log.compareKey(this.#newest[id]!, name) === 0) return at;
    }
  }

  #insert(id: KeyId, hash: number): void {
    const places = this.#places;
    const mask = places.length - 1;
    let at = (hash << 1) & mask;
    while (places[at] !== 0) at = (at + 2) & mask;
    places[at] = id + 1;
    places[at + 1] = hash;
  }

  #grow(): void {
    const newest = this.#newest;
    const places = this.#places;
    this.#newest = new Uint32Array(2 * newest.length);
    this.#newest.set(newest);
    this.#places = new Uint32Array(2 * places.length);
    for (let at = 0; at < places.length; at += 2) if (places[at] !== 0) this.#insert(places[at]! - 1, places[at + 1]!);
  }
}
