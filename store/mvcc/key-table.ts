import { assert } from '../../base/assert.ts';
import type { KeyName } from './key-name.ts';
import { noPosition } from './record-log.ts';
import type { Position, RecordLog } from './record-log.ts';

/** The number of a key in its table. After the key is removed, the number can be reused. */
export type KeyId = number;
export const noKey: KeyId = -1;

const sizeMin = 16;

function hashOf(name: KeyName): number {
  let h = 0x811c9dc5;
  for (let i = 0; i < name.length; i++) h = Math.imul(h ^ name.charCodeAt(i), 0x01000193);
  // mix the high bits into the low ones, which choose the bucket
  h ^= h >>> 15;
  return Math.imul(h, 0x2c1b3c6d) >>> 0;
}

/** a copy of `from` with twice the size */
function grown(from: Uint32Array): Uint32Array<ArrayBuffer> {
  const to = new Uint32Array(from.length * 2);
  to.set(from);
  return to;
}

/**
 * Finds the newest record of a key by its name. The names themselves are in the records. It uses open addressing,
 * so a million keys are just three arrays outside the JavaScript heap:
 *
 *     put b, put a, put c; the hash of b ends in 4, those of a and c in 1:
 *
 *     id        0   1   2
 *     newest   @b  @a  @c
 *     hashes   …4  …1  …1        places   0 1 2 3 4 5 6 7
 *                                         . 2 3 . 1 . . .     id + 1; c takes the next free one
 *
 *     after a is removed, c moves up; otherwise its search would end at the gap
 *                                         . 3 . . 1 . . .
 */
export class KeyTable {
  readonly #log: RecordLog;
  #places = new Uint32Array(2 * sizeMin);
  #newest = new Uint32Array(sizeMin);
  #hashes = new Uint32Array(sizeMin);
  /** the number of ids so far, including free ones */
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
    const hash = hashOf(name);
    const mask = this.#places.length - 1;
    for (let place = hash & mask; ; place = (place + 1) & mask) {
      const id = this.#places[place]! - 1;
      if (id < 0) return noKey;
      if (this.#hashes[id] === hash && this.#log.compareKey(this.#newest[id]!, name) === 0) return id;
    }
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
    this.#hashes[id] = hashOf(name);
    this.#settle(id);
    return id;
  }

  remove(id: KeyId): void {
    const places = this.#places;
    const mask = places.length - 1;
    let hole = this.#hashes[id]! & mask;
    while (places[hole] !== id + 1) hole = (hole + 1) & mask;
    // move displaced keys up, so that their searches do not end at the gap
    for (let place = (hole + 1) & mask; places[place] !== 0; place = (place + 1) & mask) {
      const wanted = this.#hashes[places[place]! - 1]! & mask;
      if (((place - wanted) & mask) < ((place - hole) & mask)) continue;
      places[hole] = places[place]!;
      hole = place;
    }
    places[hole] = 0;
    this.#free.push(id);
  }

  #settle(id: KeyId): void {
    const mask = this.#places.length - 1;
    let place = this.#hashes[id]! & mask;
    while (this.#places[place] !== 0) place = (place + 1) & mask;
    this.#places[place] = id + 1;
  }

  #grow(): void {
    this.#newest = grown(this.#newest);
    this.#hashes = grown(this.#hashes);
    this.#places = new Uint32Array(2 * this.#newest.length);
    for (let id = 0; id < this.#allocated; id++) this.#settle(id);
  }
}
