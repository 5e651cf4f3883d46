import { waitForExclusiveTurn } from '../../../base/time/slices.ts';
import type { ReplyStream } from '../../request/reply.ts';
import { largeBytes } from '../../storage/large-bytes.ts';

/**
 * The maximum number of frames queued for a client.
 * Above that, its watch ends, and the client resumes from its last version.
 */
const watchQueueFramesMax = 10_000;
/** The maximum total size of the objects in the queued frames. */
const watchQueueBytesMax = 64 * 1024 * 1024;
const chunkBytesMax = 256 * 1024;
const pendingBytesMax = 1024 * 1024;

/** An encoded watch event, or a promise of it while another thread encodes a large object. */
export type Frame = Uint8Array | Promise<Uint8Array>;

/**
 * Sends frames to one client. Frames are encoded just before sending, and those of one event loop turn are batched.
 * The `initial` frames go first. They do not count towards the limits, because their objects are in the cache anyway.
 */
export class WatchStream {
  readonly #stream: ReplyStream;
  readonly #wrap: ((chunk: Uint8Array) => Frame) | undefined;
  readonly #queue: { readonly frame: () => Frame; readonly bytes: number }[] = [];
  #queuedBytes = 0;
  #initial: Iterator<() => Frame> | undefined;
  /** a frame that another thread is still encoding; it is sent next */
  #pendingFrame: Promise<Uint8Array> | undefined;
  #hasWritten = false;
  #pumping = false;
  #ended = false;
  #endWhenSent = false;

  /** `wrap` transforms each batch of frames, for example by compressing it. */
  constructor(stream: ReplyStream, initial: Iterable<() => Frame>, wrap?: (chunk: Uint8Array) => Frame) {
    this.#stream = stream;
    this.#wrap = wrap;
    this.#initial = initial[Symbol.iterator]();
    this.#schedule();
  }

  /** Queues a frame of estimated size `bytes`. If the client lags too far behind, ends the watch and returns false. */
  push(frame: () => Frame, bytes = 0): boolean {
    if (this.#ended || this.#endWhenSent) return false;
    if (this.#queue.length >= watchQueueFramesMax || this.#queuedBytes + bytes > watchQueueBytesMax) {
      this.abort();
      return false;
    }
    this.#queue.push({ frame, bytes });
    this.#queuedBytes += bytes;
    this.#schedule(bytes >= largeBytes);
    return true;
  }

  /** Ends the stream after the queued frames. */
  end(): void {
    this.#endWhenSent = true;
    this.#schedule();
  }

  abort(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#queue.length = 0;
    this.#queuedBytes = 0;
    this.#initial = undefined;
    this.#pendingFrame = undefined;
    this.#stream.end();
  }

  #schedule(isLarge = false): void {
    if (this.#pumping || this.#ended) return;
    this.#pumping = true;
    const pump = (): void => void this.#pump().catch(() => this.abort());
    if (isLarge) void waitForExclusiveTurn().then(pump);
    else queueMicrotask(pump);
  }

  async #pump(): Promise<void> {
    for (;;) {
      const next = this.#chunk();
      if (next === undefined) break;
      const frames = next instanceof Promise ? await next : next;
      if (frames.length === 0) continue;
      const chunk = this.#wrap === undefined ? frames : await this.#wrap(frames);
      if (this.#ended) break;
      this.#stream.write(chunk);
      this.#hasWritten = true;
      if (this.#stream.pendingBytes > pendingBytesMax) await this.#stream.drained();
      if (this.#stream.signal.aborted) this.abort();
    }
    // if the watch sent nothing, compress an empty chunk, because an empty body is not valid gzip
    if (this.#endWhenSent && !this.#hasWritten && this.#wrap !== undefined) {
      const empty = await this.#wrap(new Uint8Array());
      if (!this.#ended) this.#stream.write(empty);
    }
    this.#pumping = false;
    if (this.#endWhenSent) this.abort();
  }

  #next(): (() => Frame) | undefined {
    const initial = this.#initial?.next();
    if (initial?.done === false) return initial.value;
    this.#initial = undefined;
    const next = this.#queue.shift();
    if (next !== undefined) this.#queuedBytes -= next.bytes;
    return next?.frame;
  }

  #chunk(): Frame | undefined {
    const later = this.#pendingFrame;
    this.#pendingFrame = undefined;
    if (later !== undefined) return later;
    const frames: Uint8Array[] = [];
    let bytes = 0;
    const framesMax = this.#stream.isMessages === true ? 1 : Infinity;
    while (bytes < chunkBytesMax && frames.length < framesMax && !this.#ended) {
      const next = this.#next();
      if (next === undefined) break;
      const frame = next();
      if (frame instanceof Promise) {
        if (frames.length === 0) return frame;
        frame.catch(() => {}); // the next chunk awaits this frame and handles its error
        this.#pendingFrame = frame;
        break;
      }
      frames.push(frame);
      bytes += frame.length;
    }
    if (frames.length === 0) return undefined;
    return frames.length === 1 ? frames[0] : Buffer.concat(frames, bytes);
  }
}
