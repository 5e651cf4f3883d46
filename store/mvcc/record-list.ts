import type { RecordSegment } from './record-segment.ts';
import type { KeyValue, KeyValues, SortField } from './types.ts';

const noBytes = new Uint8Array(0);

/**
 * The records that a read has chosen. It creates an object for a record only on demand: for a long list, the objects
 * would take most of the time. It holds on to its segments, so later writes and compactions do not change it.
 */
export class RecordList implements KeyValues {
  readonly #segments: RecordSegment[];
  readonly #slots: number[];
  readonly #keysOnly: boolean;

  /** Record `i` is in `slots[i]` of `segments[i]`. */
  constructor(segments: RecordSegment[], slots: number[], keysOnly: boolean) {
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

  append(more: RecordList): void {
    for (const segment of more.#segments) this.#segments.push(segment);
    for (const slot of more.#slots) this.#slots.push(slot);
  }

  slice(from: number, to: number): RecordList {
    return new RecordList(this.#segments.slice(from, to), this.#slots.slice(from, to), this.#keysOnly);
  }

  pick(indexes: readonly number[]): RecordList {
    const segments = indexes.map((index) => this.#segments[index]!);
    const slots = indexes.map((index) => this.#slots[index]!);
    return new RecordList(segments, slots, this.#keysOnly);
  }

  field(index: number, name: SortField): number | Uint8Array {
    return this.#segments[index]![name](this.#slots[index]!);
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
