import { memoized } from '../../base/memoized.ts';

const two32 = 4294967296;
/** up to this size, a loop copies bytes faster than a call to `set` */
const loopBytesMax = 96;
/** the writer keeps a reference to a field of at least this size, instead of copying it */
const largeBytesMin = 16 * 1024;
/** a longer message is written in several parts */
const bufferBytes = 256 * 1024;
const encoder = new TextEncoder();

/**
 * Writes the protobuf wire format for the codecs that load.ts generates. Write a message's fields from last to first:
 * the buffer fills from back to front, so that the length of a nested message is known when its prefix is written.
 */
export class WireWriter {
  readonly #buffer = Buffer.allocUnsafeSlow(bufferBytes);
  readonly #memory = this.#buffer.buffer;
  #pos = bufferBytes;
  /** the parts of the message that follow the buffer's content, last first */
  #parts: Uint8Array[] = [];
  #partBytes = 0;

  reset(): void {
    this.#pos = bufferBytes;
    if (this.#partBytes > 0) this.#parts = [];
    this.#partBytes = 0;
  }

  /** Returns a copy of the message. Do not keep a small copy for long: it pins a whole slab of Node.js' buffer pool. */
  finish(): Uint8Array {
    return this.#partBytes === 0 ? this.#takeBuffered() : Buffer.concat(this.finishParts());
  }

  /** Returns the message in parts. Each large field is a part of its own, and is not copied. */
  finishParts(): Uint8Array[] {
    if (this.#partBytes === 0) return [this.#takeBuffered()];
    this.#addPart(this.#takeBuffered());
    const parts = this.#parts.reverse();
    this.reset();
    return parts;
  }

  /** Returns a copy of the buffer's content, and empties the buffer. */
  #takeBuffered(): Uint8Array {
    const size = bufferBytes - this.#pos;
    const out = Buffer.allocUnsafe(size);
    if (size > loopBytesMax) out.set(new Uint8Array(this.#memory, this.#pos, size));
    else for (let i = 0; i < size; i++) out[i] = this.#buffer[this.#pos + i]!;
    this.#pos = bufferBytes;
    return out;
  }

  #addPart(part: Uint8Array): void {
    if (part.length > 0) this.#parts.push(part);
    this.#partBytes += part.length;
  }

  /** returns the number of bytes written so far, to pass to `length` later */
  mark(): number {
    return bufferBytes - this.#pos + this.#partBytes;
  }

  /** writes the length of what was written since `mark` */
  length(mark: number): void {
    this.uint32(this.mark() - mark);
  }

  uint32(value: number): void {
    this.#reserve(5);
    if (value < 128) {
      this.#buffer[--this.#pos] = value;
      return;
    }
    const size = value < 0x4000 ? 2 : value < 0x200000 ? 3 : value < 0x10000000 ? 4 : 5;
    let at = (this.#pos -= size);
    for (let rest = value; ; rest >>>= 7) {
      if (rest < 128) {
        this.#buffer[at] = rest;
        return;
      }
      this.#buffer[at++] = (rest & 127) | 128;
    }
  }

  int32(value: number): void {
    if (value >= 0) this.uint32(value);
    else this.int64(value);
  }

  bool(value: boolean): void {
    this.uint32(value ? 1 : 0);
  }

  /** Clamps to the largest int64, because decoding rounds that value up to 2 ** 63, which would overflow here. */
  int64(value: number): void {
    if (value >= 0 && value < two32) this.uint32(value);
    else if (value >= 2 ** 63) this.uint64Big(2n ** 63n - 1n);
    else this.uint64Big(BigInt.asUintN(64, BigInt(Math.trunc(value))));
  }

  uint64(value: number): void {
    if (value < 2 ** 63) this.int64(value);
    else this.uint64Big(value >= 2 ** 64 ? 2n ** 64n - 1n : BigInt(value));
  }

  uint64Big(value: bigint): void {
    const bytes = varintOf(value);
    this.#reserve(10);
    this.#pos -= bytes.length;
    for (let i = 0; i < bytes.length; i++) this.#buffer[this.#pos + i] = bytes[i]!;
  }

  int64Big(value: bigint): void {
    this.uint64Big(BigInt.asUintN(64, value));
  }

  fixed64Big(value: bigint): void {
    this.#reserve(8);
    this.#pos -= 8;
    new DataView(this.#buffer.buffer).setBigUint64(this.#pos, value, true);
  }

  double(value: number): void {
    this.#reserve(8);
    this.#pos -= 8;
    new DataView(this.#buffer.buffer).setFloat64(this.#pos, value, true);
  }

  float(value: number): void {
    this.#reserve(4);
    this.#pos -= 4;
    new DataView(this.#buffer.buffer).setFloat32(this.#pos, value, true);
  }

  bytesField(value: Uint8Array): void {
    const { length } = value;
    if (length < largeBytesMin) {
      this.#reserve(length);
      this.#pos -= length;
      this.#buffer.set(value, this.#pos);
    } else {
      this.#addPart(this.#takeBuffered());
      this.#addPart(value);
    }
    this.uint32(length);
  }

  string(value: string): void {
    if (value.length < 48 && this.#ascii(value)) return;
    this.bytesField(encoder.encode(value));
  }

  #ascii(value: string): boolean {
    this.#reserve(value.length);
    const start = this.#pos - value.length;
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i);
      if (code > 127) return false;
      this.#buffer[start + i] = code;
    }
    this.#pos = start;
    this.uint32(value.length);
    return true;
  }

  #reserve(size: number): void {
    if (this.#pos < size) this.#addPart(this.#takeBuffered());
  }
}

const varintsMax = 1024;

/**
 * Encodes an unsigned 64-bit integer. It caches the bytes, because values such as member ids recur, and bigint
 * arithmetic takes several times as long as encoding the rest of a message.
 */
export const varintOf = memoized(varintsMax, (value: bigint): readonly number[] => {
  const bytes: number[] = [];
  let low = Number(value & 0xffffffffn);
  let high = Number((value >> 32n) & 0xffffffffn);
  while (high > 0 || low > 127) {
    bytes.push((low & 127) | 128);
    low = ((low >>> 7) | (high << 25)) >>> 0;
    high >>>= 7;
  }
  bytes.push(low);
  return bytes;
});
