/** Reads the proto3 subset of the protobuf wire format, for the codecs that load.ts generates. */

const empty = new Uint8Array(0);
const two32 = 4294967296;
/** scratch space for joining two 32-bit halves into a bigint. This is several times faster than bigint arithmetic */
const halves = new DataView(new ArrayBuffer(8));
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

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

  uint64Big(): bigint {
    this.#fillHalves();
    return halves.getBigUint64(0);
  }

  int64Big(): bigint {
    this.#fillHalves();
    return halves.getBigInt64(0);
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
