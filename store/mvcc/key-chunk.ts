import type { KeyName } from './key-name.ts';
import type { KeyId, KeyTable } from './key-table.ts';
import type { RecordLog } from './record-log.ts';

const capacityMin = 8;
/** the maximum number of keys in a chunk */
export const chunkSizeMax = 512;

/** Packs four characters of `name`, starting at `from` and zero-padded, into a number that sorts like them. */
function headOf(name: KeyName, from: number): number {
  let head = 0;
  for (let i = from; i < from + 4; i++) head = (head << 8) | (i < name.length ? name.charCodeAt(i) : 0);
  return head >>> 0;
}

function commonLength(a: KeyName, b: KeyName): number {
  const max = Math.min(a.length, b.length);
  let length = 0;
  while (length < max && a.charCodeAt(length) === b.charCodeAt(length)) length++;
  return length;
}

/**
 * A sorted run of keys. Full key names are slow to read: they are in scattered records. So the chunk caches each name's
 * "head": the four characters after the common prefix. A search compares heads, and reads a full name only on a tie.
 *
 *     prefix   /pods/a/nginx-
 *     names    …-1  …-11 …-12 …-7c4f9
 *     ids      7    3    9    4
 *     heads    1    11   12   7c4f
 */
export class KeyChunk {
  readonly #log: RecordLog;
  readonly #table: KeyTable;
  #ids = new Uint32Array(capacityMin);
  #heads = new Uint32Array(capacityMin);
  #prefix: KeyName = '';
  #count = 0;
  /** the number of keys whose newest record is not a tombstone */
  live = 0;
  /** the chunk's lower bound: its names are >= `start`, and the names in earlier chunks are < `start` */
  start: KeyName;

  constructor(log: RecordLog, table: KeyTable, start: KeyName) {
    this.#log = log;
    this.#table = table;
    this.start = start;
  }

  get count(): number {
    return this.#count;
  }

  at(index: number): KeyId {
    return this.#ids[index]!;
  }

  /** the index of the first key that is not less than `name` */
  lowerBound(name: KeyName): number {
    const prefix = this.#prefix;
    if (commonLength(prefix, name) < prefix.length) return name < prefix ? 0 : this.#count;
    return this.#search(name, headOf(name, prefix.length));
  }

  /** like `lowerBound`, but `name` must start with the chunk's prefix */
  #search(name: KeyName, head: number): number {
    let high = this.#count;
    let low = high > 0 && this.#heads[high - 1]! < head ? high : 0; // fast path: after the last key
    while (low < high) {
      const middle = (low + high) >>> 1;
      const found = this.#heads[middle]!;
      if (found < head || (found === head && this.#compare(middle, name) < 0)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** requires that `count` is below `chunkSizeMax` */
  insert(name: KeyName, id: KeyId): void {
    if (this.#count === 0) this.#prefix = name;
    const common = commonLength(this.#prefix, name);
    if (common < this.#prefix.length) this.#setPrefix(name.slice(0, common));
    if (this.#count === this.#ids.length) this.#resize(Math.min(chunkSizeMax, this.#count * 2));
    const head = headOf(name, common);
    const index = this.#search(name, head);
    if (index < this.#count) {
      this.#ids.copyWithin(index + 1, index, this.#count);
      this.#heads.copyWithin(index + 1, index, this.#count);
    }
    this.#count++;
    this.#ids[index] = id;
    this.#heads[index] = head;
  }

  remove(index: number): void {
    this.#ids.copyWithin(index, index + 1, this.#count);
    this.#heads.copyWithin(index, index + 1, this.#count);
    this.#count--;
  }

  /** Moves the keys at `index` and above into a new chunk. */
  split(index: number): KeyChunk {
    const upper = new KeyChunk(this.#log, this.#table, this.#nameAt(index));
    upper.#resize(chunkSizeMax);
    upper.#ids.set(this.#ids.subarray(index, this.#count));
    upper.#heads.set(this.#heads.subarray(index, this.#count));
    upper.#prefix = this.#prefix;
    upper.#count = this.#count - index;
    this.#count = index;
    for (const half of [this, upper]) {
      const first = half.#nameAt(0);
      const last = half.#nameAt(half.#count - 1);
      half.#setPrefix(first.slice(0, commonLength(first, last)));
    }
    upper.live = this.live === this.#count + upper.#count ? upper.#count : upper.countLive(0, upper.#count);
    this.live -= upper.live;
    return upper;
  }

  /** counts the keys at the indexes [from, to) that are not deleted */
  countLive(from: number, to: number): number {
    let count = 0;
    for (let index = from; index < to; index++) if (this.#isLive(index)) count++;
    return count;
  }

  #isLive(index: number): boolean {
    return this.#log.version(this.#table.newest(this.#ids[index]!)) !== 0;
  }

  #nameAt(index: number): KeyName {
    return this.#log.name(this.#table.newest(this.#ids[index]!));
  }

  #compare(index: number, name: KeyName): number {
    return this.#log.compareKey(this.#table.newest(this.#ids[index]!), name);
  }

  #setPrefix(prefix: KeyName): void {
    if (prefix === this.#prefix) return;
    this.#prefix = prefix;
    for (let i = 0; i < this.#count; i++) {
      this.#heads[i] = this.#log.keyHead(this.#table.newest(this.#ids[i]!), prefix.length);
    }
  }

  #resize(capacity: number): void {
    const ids = this.#ids;
    const heads = this.#heads;
    this.#ids = new Uint32Array(capacity);
    this.#heads = new Uint32Array(capacity);
    this.#ids.set(ids);
    this.#heads.set(heads);
  }
}
