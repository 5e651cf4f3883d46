/**
 * The frames of SPDY/3.1, for clients and servers of exec, attach and port-forward. A frame has an 8-byte header:
 *
 *     control:  1 | version (15 bits) | type (16 bits) | flags (8 bits) | length (24 bits) | payload
 *     data:     0 | stream id (31 bits)                | flags (8 bits) | length (24 bits) | payload
 */
import { storedBlock } from './stored-block.ts';
export const controlBit = 0x8000_0000;
export const frameType = { synStream: 1, synReply: 2, rstStream: 3, ping: 6, goAway: 7 } as const;
export const flagFin = 1;
/** Larger frames are refused, to bound memory use. Real clients and servers do not send them. */
export const frameBytesMax = 1024 * 1024;

const version = 3;
const headBytes = 8;
/** Once an incomplete frame has this many chunks, they are concatenated, because each chunk has a memory overhead. */
const piecesMax = 1_024;
const zlibHeader = Buffer.from([0x78, 0x01]);
const storedBytesMax = 0xffff;

export interface SpdyFrame {
  /** the first four bytes: a stream id, or the version and type if `controlBit` is set */
  readonly word: number;
  readonly flags: number;
  readonly payload: Buffer;
}

export function uint32s(...values: number[]): Buffer {
  const bytes = Buffer.alloc(values.length * 4);
  values.forEach((value, i) => bytes.writeUInt32BE(value >>> 0, i * 4));
  return bytes;
}

export const lengthPrefixed = (text: string): Buffer =>
  Buffer.concat([uint32s(Buffer.byteLength(text)), Buffer.from(text)]);

/** Encodes data in as many frames as `frameBytesMax` requires. Only the last one has the flags. */
export function dataFrames(id: number, flags: number, data: Uint8Array): Buffer {
  const parts: Uint8Array[] = [];
  let rest = data;
  for (; rest.length > frameBytesMax; rest = rest.subarray(frameBytesMax)) {
    parts.push(uint32s(id, frameBytesMax), rest.subarray(0, frameBytesMax));
  }
  return Buffer.concat([...parts, uint32s(id, (flags << 24) | rest.length), rest]);
}

export const controlFrame = (type: number, payload: Buffer): Buffer =>
  Buffer.concat([uint32s(controlBit | (version << 16) | type, payload.length), payload]);

/**
 * Encodes headers as an uncompressed zlib block, followed by an empty block that flushes it. This is valid zlib data
 * and needs no SPDY dictionary. The first header block of a connection also has the zlib header.
 */
export function headerBlock(headers: Readonly<Record<string, string>>, isFirst: boolean): Buffer {
  const entries = Object.entries(headers);
  const texts = entries.flatMap(([name, value]) => [name.toLowerCase(), value]);
  const plain = Buffer.concat([uint32s(entries.length), ...texts.map(lengthPrefixed)]);
  if (plain.length > storedBytesMax) throw new RangeError('headers of a SPDY stream are too long');
  return Buffer.concat([...(isFirst ? [zlibHeader] : []), storedBlock(plain), storedBlock(Buffer.alloc(0))]);
}

/** Splits the bytes of a connection into frames. */
export class SpdyFrameReader {
  /** The pieces of an unfinished frame. Joining them after each chunk would be slow if a frame came byte by byte. */
  #pieces: Buffer[] = [];
  #unreadBytes = 0;
  #wantedBytes = headBytes;

  /** Returns the frames that the chunk completes. Throws if a frame is too large. */
  push(chunk: Buffer): SpdyFrame[] {
    if (this.#pieces.length >= piecesMax) this.#pieces = [Buffer.concat(this.#pieces, this.#unreadBytes)];
    this.#pieces.push(chunk);
    this.#unreadBytes += chunk.length;
    if (this.#unreadBytes < this.#wantedBytes) return [];
    let bytes = this.#pieces.length === 1 ? chunk : Buffer.concat(this.#pieces, this.#unreadBytes);
    const frames: SpdyFrame[] = [];
    for (;;) {
      const length = bytes.length < headBytes ? 0 : bytes.readUIntBE(5, 3);
      if (length > frameBytesMax) throw new Error(`a SPDY frame of ${length} bytes is too large`);
      const end = headBytes + length;
      this.#wantedBytes = end;
      if (bytes.length < end) break;
      frames.push({ word: bytes.readUInt32BE(0), flags: bytes.readUInt8(4), payload: bytes.subarray(headBytes, end) });
      bytes = bytes.subarray(end);
    }
    this.#pieces = bytes.length === 0 ? [] : [bytes];
    this.#unreadBytes = bytes.length;
    return frames;
  }
}
