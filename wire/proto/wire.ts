/**
 * A reader and a writer for the proto3 subset of the protobuf wire format. The codecs that load.ts generates use them.
 *
 * The writer fills its buffer from back to front, so that the length of a nested message is known by the time its
 * prefix is written, without measuring first.
 */
import { memoized } from '../../base/memoized.ts';

const empty = new Uint8Array(0);
const two32 = 4294967296;
/** scratch space for joining two 32-bit halves into a bigint. This is several times faster than bigint arithmetic */
const halves = new DataView(new ArrayBuffer(8));
/** up to this size, a loop copies bytes faster than a call to `set` */
const loopBytesMax = 96;
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const encoder = new TextEncoder();

export class WireError extends Error {
  override name = 'WireError';
}

export class WireReader {
  readonly bytes: Uint8Array;
  pos = 0;
  /** the length and the buffer are cached, because reading them from `bytes` is a call into V8 */
  readonly #length: number;
  #buffer: ArrayBufferLike | undefined;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.#length = bytes.length;
  }

  /** the low 32 bits of a varint, unsigned */
  uint32(): number {
    const { bytes } = this;
    let byte = this.#byte();
    if (byte < 128) return byte;
    let value = byte & 127;
    for (let shift = 7; shift < 35; shift += 7) {
      byte = this.#byte();
      value |= (byte & 127) << shift;
      if (byte < 128) return value >>> 0;
    }
    // a negative int32 takes ten bytes, and the last five are only sign extension
    for (let i = 0; i < 5; i++) {
      if (this.pos >= bytes.length) break;
      if (bytes[this.pos++]! < 128) return value >>> 0;
    }
    throw new WireError('invalid varint encoding');
  }

  int32(): number {
    return this.uint32() | 0;
  }

  sint32(): number {
    const value = this.uint32();
    return (value >>> 1) ^ -(value & 1);
  }

  bool(): boolean {
    return this.#low64() !== 0 || this.#high !== 0;
  }

  /** an int64 as a number; exact to 2^53 */
  int64(): number {
    const low = this.#low64();
    if (this.#high >= 0x80000000) {
      // two's complement
      return -((~this.#high >>> 0) * two32 + (~low >>> 0) + 1);
    }
    return this.#high * two32 + low;
  }

  uint64(): number {
    const low = this.#low64();
    return this.#high * two32 + low;
  }

  sint64(): number {
    return Number(this.sint64Big());
  }

  uint64Big(): bigint {
    this.#fillHalves();
    return halves.getBigUint64(0);
  }

  int64Big(): bigint {
    this.#fillHalves();
    return halves.getBigInt64(0);
  }

  sint64Big(): bigint {
    const value = this.uint64Big();
    return BigInt.asIntN(64, (value >> 1n) ^ -(value & 1n));
  }

  fixed64Big(): bigint {
    this.#need(8);
    const view = new DataView(this.bytes.buffer, this.bytes.byteOffset + this.pos, 8);
    this.pos += 8;
    return view.getBigUint64(0, true);
  }

  double(): number {
    this.#need(8);
    const view = new DataView(this.bytes.buffer, this.bytes.byteOffset + this.pos, 8);
    this.pos += 8;
    return view.getFloat64(0, true);
  }

  float(): number {
    this.#need(4);
    const view = new DataView(this.bytes.buffer, this.bytes.byteOffset + this.pos, 4);
    this.pos += 4;
    return view.getFloat32(0, true);
  }

  /** A view of the input, not a copy. */
  bytesField(): Uint8Array {
    return this.view(this.uint32());
  }

  /** Returns a view of the next `length` bytes. */
  view(length: number): Uint8Array {
    if (length === 0) return empty;
    this.#need(length);
    const start = this.pos;
    this.pos += length;
    return new Uint8Array((this.#buffer ??= this.bytes.buffer), this.bytes.byteOffset + start, length);
  }

  string(): string {
    const length = this.uint32();
    this.#need(length);
    const start = this.pos;
    const end = start + length;
    this.pos = end;
    if (length > 48) return decoder.decode(this.bytes.subarray(start, end));
    let text = '';
    for (let i = start; i < end; i++) {
      const byte = this.bytes[i]!;
      if (byte > 127) return decoder.decode(this.bytes.subarray(start, end));
      text += String.fromCharCode(byte);
    }
    return text;
  }

  /** reads the length prefix of a length-delimited field, and returns the offset at which the field ends */
  end(): number {
    const length = this.uint32();
    this.#need(length);
    return this.pos + length;
  }

  /** skips the value of an unknown field whose tag has already been read */
  skipField(tag: number): void {
    if (tag >>> 3 === 0) throw new WireError(`field number 0 at offset ${this.pos}`);
    this.skip(tag & 7);
  }

  skip(wireType: number): void {
    if (wireType === 0) this.uint64();
    else if (wireType === 1) this.#advance(8);
    else if (wireType === 2) this.#advance(this.uint32());
    else if (wireType === 5) this.#advance(4);
    else throw new WireError(`invalid wire type ${wireType} at offset ${this.pos}`);
  }

  #high = 0;

  #fillHalves(): void {
    halves.setUint32(4, this.#low64());
    halves.setUint32(0, this.#high);
  }

  /** Reads a 64-bit varint: returns the low half, leaves the high half in `#high`. */
  #low64(): number {
    let low = 0;
    this.#high = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.#byte();
      low |= (byte & 127) << shift;
      if (byte < 128) return low >>> 0;
    }
    const middle = this.#byte();
    low |= (middle & 127) << 28;
    let high = (middle & 127) >> 4;
    if (middle >= 128) {
      for (let shift = 3; ; shift += 7) {
        if (shift > 31) throw new WireError('invalid varint encoding');
        const byte = this.#byte();
        high |= (byte & 127) << shift;
        if (byte < 128) break;
      }
    }
    this.#high = high >>> 0;
    return low >>> 0;
  }

  #byte(): number {
    if (this.pos >= this.#length) throw new WireError(`message ends early at offset ${this.pos}`);
    return this.bytes[this.pos++]!;
  }

  #need(length: number): void {
    if (this.pos + length > this.#length) throw new WireError(`message ends early at offset ${this.pos}`);
  }

  #advance(length: number): void {
    this.#need(length);
    this.pos += length;
  }
}

/**
 * Encodes a message back to front, so write its fields from last to first. One writer is reused for all messages, so
 * `finish` returns a copy.
 */
export class WireWriter {
  #buffer: Buffer = Buffer.allocUnsafeSlow(8192);
  #memory = this.#buffer.buffer;
  #capacity = 8192;
  #pos = 8192;

  reset(): void {
    // shrink the buffer, so that one huge message does not keep its memory allocated forever
    if (this.#capacity > 4 * 1024 * 1024) this.#use(Buffer.allocUnsafeSlow(8192));
    this.#pos = this.#capacity;
  }

  /** Returns a copy of the message. Do not keep a small copy for long: it pins a whole slab of Node.js' buffer pool. */
  finish(): Uint8Array {
    const size = this.#capacity - this.#pos;
    const out = Buffer.allocUnsafe(size);
    if (size > loopBytesMax) out.set(new Uint8Array(this.#memory, this.#pos, size));
    else for (let i = 0; i < size; i++) out[i] = this.#buffer[this.#pos + i]!;
    return out;
  }

  /** returns the number of bytes written so far, to pass to `length` later */
  mark(): number {
    return this.#capacity - this.#pos;
  }

  /** writes the length of what was written since `mark` */
  length(mark: number): void {
    this.uint32(this.#capacity - this.#pos - mark);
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

  sint32(value: number): void {
    this.uint32(((value << 1) ^ (value >> 31)) >>> 0);
  }

  bool(value: boolean): void {
    this.uint32(value ? 1 : 0);
  }

  /**
   * Clamps to the largest int64, because decoding rounds that value up to 2 ** 63, which would overflow here.
   */
  int64(value: number): void {
    if (value >= 0 && value < two32) this.uint32(value);
    else if (value >= 2 ** 63) this.uint64Big(2n ** 63n - 1n);
    else this.uint64Big(BigInt.asUintN(64, BigInt(Math.trunc(value))));
  }

  uint64(value: number): void {
    if (value < 2 ** 63) this.int64(value);
    else this.uint64Big(value >= 2 ** 64 ? 2n ** 64n - 1n : BigInt(value));
  }

  sint64(value: number): void {
    this.sint64Big(BigInt(Math.trunc(value)));
  }

  /**
   * Caches the encoded bytes, because values such as member ids recur, and bigint arithmetic takes several times as
   * long as encoding the rest of a message.
   */
  uint64Big(value: bigint): void {
    const bytes = knownVarintOf(value);
    this.#reserve(10);
    this.#pos -= bytes.length;
    for (let i = 0; i < bytes.length; i++) this.#buffer[this.#pos + i] = bytes[i]!;
  }

  int64Big(value: bigint): void {
    this.uint64Big(BigInt.asUintN(64, value));
  }

  sint64Big(value: bigint): void {
    this.uint64Big(BigInt.asUintN(64, (value << 1n) ^ (value >> 63n)));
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
    this.#reserve(length + 5);
    this.#pos -= length;
    this.#buffer.set(value, this.#pos);
    this.uint32(length);
  }

  string(value: string): void {
    // a UTF-16 unit takes at most three bytes of UTF-8
    this.#reserve(value.length * 3 + 5);
    if (value.length < 48 && this.#ascii(value)) return;
    this.bytesField(encoder.encode(value));
  }

  #ascii(value: string): boolean {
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
    if (this.#pos >= size) return;
    const used = this.#capacity - this.#pos;
    let capacity = this.#capacity * 2;
    while (capacity - used < size) capacity *= 2;
    const grown = Buffer.allocUnsafeSlow(capacity);
    grown.set(this.#buffer.subarray(this.#pos), capacity - used);
    this.#pos = capacity - used;
    this.#use(grown);
  }

  #use(buffer: Buffer): void {
    this.#buffer = buffer;
    this.#memory = buffer.buffer;
    this.#capacity = buffer.length;
  }
}

const varintsMax = 1024;
const knownVarintOf = memoized(varintsMax, varintOf);

function varintOf(value: bigint): number[] {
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
}
