import { ImageError } from './image-error.ts';

/** The largest accepted decompression window. The zstd program has the same limit by default. */
const windowBytesMax = 128 * 1024 * 1024;
const headerBytesMax = 18;
/** The maximum decompressed size of a block (RFC 8878, section 3.1.1.2.4). */
const blockBytesMax = 128 * 1024;
const pieceBytesMax = 4 * blockBytesMax;
const invalid = (message: string): ImageError => new ImageError('invalid', `damaged zstd data: ${message}`);

/** Reads a frame's header (RFC 8878, section 3.1.1.1). Undefined if it is incomplete. */
function frameHeader(bytes: Buffer): { length: number; windowBytes: number; hasChecksum: boolean } | undefined {
  const descriptor = bytes[4];
  if (descriptor === undefined) return undefined;
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const idBytes = [0, 1, 2, 4][descriptor & 3] ?? 0;
  const sizeBytes = [isSingleSegment ? 1 : 0, 2, 4, 8][descriptor >> 6] ?? 0;
  const sizeAt = (isSingleSegment ? 5 : 6) + idBytes;
  const length = sizeAt + sizeBytes;
  if (bytes.length < length) return undefined;
  let windowBytes = 0;
  if (isSingleSegment) {
    for (let i = sizeBytes - 1; i >= 0; i--) windowBytes = windowBytes * 256 + (bytes[sizeAt + i] ?? 0);
  } else {
    const window = bytes[5] ?? 0;
    windowBytes = 2 ** (10 + (window >> 3)) * (1 + (window & 7) / 8);
  }
  return { length, windowBytes, hasChecksum: (descriptor & 4) !== 0 };
}

/**
 * Parses the frame and block headers of a zstd stream. It refuses frames that would make the decompressor use too much
 * memory, and detects a truncated stream.
 */
export class ZstdFrames {
  #held: Buffer = Buffer.alloc(0);
  #skip = 0;
  #inFrame = false;
  #hasChecksum = false;

  /** Splits a chunk into pieces, each of which decompresses to at most `pieceBytesMax`. */
  *pieces(chunk: Buffer): Generator<Buffer> {
    let rest = chunk;
    let start = 0;
    let headers = 0;
    while (rest.length > 0) {
      const skipped = Math.min(this.#skip, rest.length);
      this.#skip -= skipped;
      rest = rest.subarray(skipped);
      if (rest.length === 0) break;
      const before = this.#held.length;
      const head = Buffer.concat([this.#held, rest.subarray(0, headerBytesMax - before)]);
      const used = this.#inFrame ? this.#block(head) : this.#frame(head);
      if (used === undefined) {
        this.#held = head;
        break;
      }
      this.#held = Buffer.alloc(0);
      rest = rest.subarray(used - before);
      if (++headers < pieceBytesMax / blockBytesMax) continue;
      const end = chunk.length - rest.length;
      yield chunk.subarray(start, end);
      start = end;
      headers = 0;
    }
    if (start < chunk.length) yield chunk.subarray(start);
  }

  end(): void {
    if (this.#inFrame || this.#skip > 0 || this.#held.length > 0) throw invalid('it ends too early');
  }

  #frame(head: Buffer): number | undefined {
    if (head.length < 4) return undefined;
    const magic = head.readUInt32LE(0);
    if ((magic & 0xfffffff0) >>> 0 === 0x184d2a50) {
      if (head.length < 8) return undefined;
      this.#skip = head.readUInt32LE(4);
      return 8;
    }
    if (magic !== 0xfd2fb528) throw invalid('unknown frame');
    const header = frameHeader(head);
    if (header === undefined) return undefined;
    if (header.windowBytes > windowBytesMax) {
      throw new ImageError('too-large', `zstd data that needs ${header.windowBytes} bytes of memory to decompress`);
    }
    this.#inFrame = true;
    this.#hasChecksum = header.hasChecksum;
    return header.length;
  }

  #block(head: Buffer): number | undefined {
    if (head.length < 3) return undefined;
    const block = head.readUIntLE(0, 3);
    const kind = (block >> 1) & 3;
    // an RLE block stores one byte, whatever its length
    this.#skip = kind === 1 ? 1 : block >> 3;
    if ((block & 1) === 1) {
      this.#inFrame = false;
      if (this.#hasChecksum) this.#skip += 4;
    }
    return 3;
  }
}
