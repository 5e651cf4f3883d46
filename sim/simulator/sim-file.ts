import { partitionPoint } from '../../base/partition-point.ts';
import type { Random } from '../../base/random.ts';
import { chance } from './sim-random.ts';
import type { UnsyncedFate } from './types.ts';

/** A disk writes a sector completely or not at all. */
export const sectorBytes = 512;
const pageBytes = 4096;

/** A byte array that can grow. */
class Extent {
  #bytes = Buffer.alloc(0);
  size = 0;

  get bytes(): Buffer {
    return this.#bytes.subarray(0, this.size);
  }

  write(offset: number, bytes: Uint8Array): void {
    const end = offset + bytes.length;
    if (end > this.#bytes.length) {
      const bigger = Buffer.alloc(Math.max(end, 2 * this.#bytes.length, pageBytes));
      this.#bytes.copy(bigger, 0, 0, this.size);
      this.#bytes = bigger;
    }
    this.#bytes.set(bytes, offset);
    this.size = Math.max(this.size, end);
  }

  /** Changes the size. Bytes that are cut off read as zeros if the array grows again. */
  truncate(size: number): void {
    if (size < this.size) this.#bytes.fill(0, size, this.size);
    else if (size > this.size) this.write(this.size, Buffer.alloc(size - this.size));
    this.size = size;
  }

  assign(other: Extent): void {
    this.#bytes = Buffer.from(other.bytes);
    this.size = other.size;
  }
}

/** A write. `number` is its sequence number among the file's changes, and `size` is the file's size after the write. */
interface Write {
  readonly kind: 'write';
  readonly number: number;
  readonly offset: number;
  readonly bytes: Uint8Array;
  readonly size: number;
}
type Change = Write | { readonly kind: 'truncate'; readonly number: number; readonly size: number };

function apply(extent: Extent, change: Change): void {
  if (change.kind === 'write') extent.write(change.offset, change.bytes);
  else extent.truncate(change.size);
}

/**
 * One file: the content that processes see, the durable content, and the unsynced changes in order. A sync makes
 * durable all changes that were made before the sync began.
 */
export class SimFile {
  readonly #seen = new Extent();
  readonly #durable = new Extent();
  #unsynced: Change[] = [];
  #made = 0;

  get size(): number {
    return this.#seen.size;
  }

  get content(): Buffer {
    return this.#seen.bytes;
  }

  /** The number of changes so far. Pass it to `synced` as `mark`. */
  get made(): number {
    return this.#made;
  }

  /** The caller must not change `bytes` afterwards. */
  write(offset: number, bytes: Uint8Array): void {
    this.#seen.write(offset, bytes);
    this.#unsynced.push({ kind: 'write', number: this.#made++, offset, bytes, size: this.#seen.size });
  }

  truncate(size: number): void {
    this.#seen.truncate(size);
    this.#unsynced.push({ kind: 'truncate', number: this.#made++, size });
  }

  /** Makes the changes numbered `from` to `mark - 1` durable, and possibly earlier ones too (see `#take`). */
  synced(mark: number, from = 0): void {
    for (const change of this.#take(mark, from)) apply(this.#durable, change);
  }

  /**
   * Called if a sync fails. Like Linux ("fsyncgate"), we then mark the pages as clean, so no later sync writes them. As
   * in a crash, a random part of these changes becomes durable.
   */
  syncFailed(mark: number, random: Random, from = 0): void {
    survive(this.#durable, this.#take(mark, from), 'scattered', random);
  }

  /** Called when the machine loses its power. */
  lose(fate: UnsyncedFate, random: Random): void {
    survive(this.#durable, this.#take(this.#made), fate, random);
    this.#seen.assign(this.#durable);
  }

  /** Flips a bit of the durable content, which all later readers see. Returns false if there is no such byte. */
  flipBit(offset: number, bit: number): boolean {
    if (offset >= this.#durable.size || offset >= this.#seen.size) return false;
    for (const extent of [this.#durable, this.#seen]) {
      extent.write(offset, Uint8Array.of(extent.bytes[offset]! ^ (1 << bit)));
    }
    return true;
  }

  /**
   * Removes and returns the unsynced changes from number `from` up to `mark`. A sync writes whole pages, so the result
   * includes the parts of earlier changes that lie in the page where change `from` begins. If an earlier change is a
   * truncation, or ends after the start of change `from`, all earlier changes are included.
   */
  #take(mark: number, from = 0): Change[] {
    const until = countBelow(this.#unsynced, mark);
    const first = countBelow(this.#unsynced, from);
    const changes = this.#unsynced.splice(0, until);
    const asked = changes[first];
    if (asked?.kind !== 'write') return changes;
    const earlier: Write[] = [];
    for (const change of changes.slice(0, first)) {
      if (change.kind !== 'write' || change.offset + change.bytes.length > asked.offset) return changes;
      earlier.push(change);
    }
    const page = pageOf(asked.offset);
    this.#unsynced.unshift(...earlier.flatMap((change) => partOf(change, 0, page)));
    return [...earlier.flatMap((change) => partOf(change, page, Infinity)), ...changes.slice(first)];
  }
}

/** Returns the part of a write between two offsets of the file. */
function partOf(change: Write, from: number, to: number): Write[] {
  const { number, offset, bytes, size } = change;
  const start = Math.max(offset, from);
  const end = Math.min(offset + bytes.length, to);
  if (start >= end) return [];
  return [
    {
      kind: 'write',
      number,
      offset: start,
      bytes: bytes.subarray(start - offset, end - offset),
      size: Math.min(size, to),
    },
  ];
}

const pageOf = (offset: number): number => offset - (offset % pageBytes);

/** Counts the changes before the one with that number. */
const countBelow = (changes: readonly Change[], number: number): number =>
  partitionPoint(changes, (change) => change.number < number);

/** Applies those unsynced changes that survive a power loss or a failed sync. `fate` decides which. */
function survive(durable: Extent, changes: readonly Change[], fate: UnsyncedFate, random: Random): void {
  if (fate === 'lost' || changes.length === 0) return;
  if (fate === 'kept') for (const change of changes) apply(durable, change);
  else if (fate === 'torn') tear(durable, changes, random);
  else scatter(durable, changes, random);
}

/**
 * Simulates a torn write: keeps a random prefix of `changes`, and the start of the next write. If that write overwrites
 * existing data, the kept part ends at a sector boundary, because disks write whole sectors.
 */
function tear(durable: Extent, changes: readonly Change[], random: Random): void {
  const whole = random.below(changes.length + 1);
  for (const change of changes.slice(0, whole)) apply(durable, change);
  const torn = changes[whole];
  if (torn?.kind !== 'write') return;
  const end = torn.offset + random.below(torn.bytes.length + 1);
  const least = end < durable.size ? end - (end % sectorBytes) : end;
  if (least > torn.offset) durable.write(torn.offset, torn.bytes.subarray(0, least - torn.offset));
}

/**
 * The kernel writes blocks back in any order. So each block independently keeps a random prefix of `changes`, and
 * another random prefix decides the file's size. Missing bytes read as zeros.
 */
function scatter(durable: Extent, changes: readonly Change[], random: Random): void {
  const blockBytes = chance(random, 0.5) ? sectorBytes : pageBytes;
  const changesOfBlock = new Map<number, number>();
  const survives = (block: number, change: number): boolean => {
    const until = changesOfBlock.getOrInsertComputed(block, () =>
      chance(random, 0.5) ? changes.length : random.below(changes.length + 1),
    );
    return change < until;
  };
  const sizeChanges = random.below(changes.length + 1);
  const size = sizeChanges === 0 ? durable.size : changes[sizeChanges - 1]!.size;
  for (const [i, change] of changes.entries()) {
    if (change.kind === 'truncate') {
      if (i < sizeChanges) durable.truncate(change.size);
      continue;
    }
    const { offset, bytes } = change;
    for (let at = 0; at < bytes.length;) {
      const block = Math.floor((offset + at) / blockBytes);
      const end = Math.min(bytes.length, (block + 1) * blockBytes - offset);
      if (survives(block, i)) durable.write(offset + at, bytes.subarray(at, end));
      at = end;
    }
  }
  durable.truncate(size);
}
