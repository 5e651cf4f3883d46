import {
  ConnectionError,
  defaultFrameBytes,
  errorCode,
  frameHeaderBytes,
  preface,
  protocolError,
  uint32At,
} from './frame.ts';
import type { Frame } from './frame.ts';

const nothing = Buffer.alloc(0);

/** Splits received data into frames. Buffers at most one incomplete frame. */
export class FrameReader {
  /** the received part of an incomplete preface, frame header or frame */
  #rest: Buffer = nothing;
  /** the length at which `#rest` is complete */
  #neededBytes = 0;
  #prefaceSeen: boolean;

  /** servers expect the client's preface first; clients expect no preface */
  constructor(awaitPreface = true) {
    this.#prefaceSeen = !awaitPreface;
  }

  /** false until the client has sent the connection preface */
  get started(): boolean {
    return this.#prefaceSeen;
  }

  /** Calls `take` for each complete frame; throws ConnectionError if the data is not HTTP/2. */
  read(chunk: Buffer, take: (frame: Frame) => void): void {
    let unread = chunk;
    // copy only the frame that spans two chunks; all others are views of their chunk
    while (this.#rest.length > 0 && unread.length > 0) {
      const part = unread.subarray(0, this.#neededBytes - this.#rest.length);
      unread = unread.subarray(part.length);
      this.#split(Buffer.concat([this.#rest, part]), take);
    }
    if (unread.length > 0) this.#split(unread, take);
  }

  #split(bytes: Buffer, take: (frame: Frame) => void): void {
    let at = 0;
    if (!this.#prefaceSeen) {
      at = Math.min(bytes.length, preface.length);
      if (preface.compare(bytes, 0, at, 0, at) !== 0) throw protocolError('this is not an HTTP/2 preface');
      if (at < preface.length) return this.#keep(bytes, preface.length);
      this.#prefaceSeen = true;
    }
    while (bytes.length - at >= frameHeaderBytes) {
      const length = (bytes[at]! << 16) | (bytes[at + 1]! << 8) | bytes[at + 2]!;
      if (length > defaultFrameBytes) {
        if (bytes.toString('latin1', at, at + 7) === 'HTTP/1.') throw protocolError('the other side speaks HTTP/1');
        const text = `a frame of ${length} bytes: more than the announced limit of ${defaultFrameBytes}`;
        throw new ConnectionError(errorCode.frameSizeError, text);
      }
      const end = at + frameHeaderBytes + length;
      if (end > bytes.length) return this.#keep(bytes.subarray(at), end - at);
      const streamId = uint32At(bytes, at + 5) & 0x7fffffff;
      const payload = bytes.subarray(at + frameHeaderBytes, end);
      take({ type: bytes[at + 3]!, flags: bytes[at + 4]!, streamId, payload });
      at = end;
    }
    this.#keep(at === bytes.length ? nothing : bytes.subarray(at), frameHeaderBytes);
  }

  #keep(rest: Buffer, neededBytes: number): void {
    this.#rest = rest;
    this.#neededBytes = neededBytes;
  }
}
