import type { RecordSegment } from './record-segment.ts';
import type { KeyValue, KeyValues } from './types.ts';

const noBytes = new Uint8Array(0);

/**
 * The records that a read has chosen. It creates an object for a record only on demand: for a long list, the objects
 * would take most of the time. It holds on to its segments, so later writes and compactions do not change it.
 */
export class RecordList implements KeyValues {
  readonly #segments: readonly RecordSegment[];
  readonly #slots: readonly number[];
  readonly #keysOnly: boolean;

  /** Record `i` is in `slots[i]` of `segments[i]`. */
  constructor(segments: readonly RecordSegment[], slots: readonly number[], keysOnly: boolean) {
    this.#segments = segments;
    this.#slots = slots;
    this.#keysOnly = keysOnly;
  }

  get length(): number {
    return this.#slots.length;
  }

  get contentBytes(): number {
    let bytes = 0;
    for (const [i, segment] of this.#segments.entries()) {
      const slot = this.#slots[i]!;
      bytes += this.#keysOnly ? segment.keyLength(slot) : segment.contentBytes(slot);
    }
    return bytes;
  }

  read(index: number): KeyValue {
    const record = this.#segments[index]!.read(this.#slots[index]!);
    return this.#keysOnly ? { ...record, value: noBytes } : record;
  }

  encoded(index: number): Uint8Array | undefined {
    return this.#keysOnly ? undefined : this.#segments[index]!.message(this.#slots[index]!);
  }

  *[Symbol.iterator](): Iterator<KeyValue> {
    for (let i = 0; i < this.length; i++) yield this.read(i);
  }
}
