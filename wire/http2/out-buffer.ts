import { frameHeaderBytes, frameType } from './frame.ts';

const chunkBytes = 64 * 1024;
/** pieces up to this size are copied into the buffer; larger ones are written by reference */
const copyBytesMax = 8 * 1024;
/** below this size, a loop is faster than `set` */
const setBytesMin = 24;

/** Collects the output of one turn of the event loop, so that one write sends all of it. */
export class OutBuffer {
  /** true if HEADERS or DATA were added since the caller last reset this flag */
  hasAnswers = false;
  #parts: Buffer[] = [];
  #chunk = Buffer.alloc(0);
  #from = 0;
  #to = 0;
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  frameHeader(length: number, type: number, flags: number, streamId: number): void {
    if (type <= frameType.headers) this.hasAnswers = true;
    this.#reserve(frameHeaderBytes);
    const chunk = this.#chunk;
    let at = this.#to;
    chunk[at++] = length >>> 16;
    chunk[at++] = length >>> 8;
    chunk[at++] = length;
    chunk[at++] = type;
    chunk[at++] = flags;
    chunk[at++] = streamId >>> 24;
    chunk[at++] = streamId >>> 16;
    chunk[at++] = streamId >>> 8;
    chunk[at++] = streamId;
    this.#to = at;
    this.#bytes += frameHeaderBytes;
  }

  /** adds the five-byte prefix of a gRPC message: the compression flag (0) and the length */
  messagePrefix(length: number): void {
    this.#reserve(5);
    const chunk = this.#chunk;
    let at = this.#to;
    chunk[at++] = 0;
    chunk[at++] = length >>> 24;
    chunk[at++] = length >>> 16;
    chunk[at++] = length >>> 8;
    chunk[at++] = length;
    this.#to = at;
    this.#bytes += 5;
  }

  append(bytes: Uint8Array): void {
    const { length } = bytes;
    this.#bytes += length;
    if (length > copyBytesMax) {
      this.#closePart();
      this.#parts.push(Buffer.from(bytes.buffer, bytes.byteOffset, length));
      return;
    }
    this.#reserve(length);
    if (length >= setBytesMin) this.#chunk.set(bytes, this.#to);
    else for (let i = 0; i < length; i++) this.#chunk[this.#to + i] = bytes[i]!;
    this.#to += length;
  }

  /** Returns the output since the last call. Its bytes are never overwritten, so the socket can write them later. */
  take(): Buffer[] {
    this.#closePart();
    const parts = this.#parts;
    this.#parts = [];
    this.#bytes = 0;
    return parts;
  }

  #reserve(length: number): void {
    if (this.#chunk.length - this.#to >= length) return;
    this.#closePart();
    this.#chunk = Buffer.allocUnsafeSlow(chunkBytes);
    this.#from = 0;
    this.#to = 0;
  }

  #closePart(): void {
    if (this.#to > this.#from) this.#parts.push(this.#chunk.subarray(this.#from, this.#to));
    this.#from = this.#to;
  }
}
