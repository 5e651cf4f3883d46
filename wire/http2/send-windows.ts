import { ConnectionError, defaultFrameBytes, defaultWindow, errorCode, StreamError, windowMax } from './frame.ts';
import type { SendingStream } from './sending-stream.ts';

/** how many bytes one stream may send before the next waiting stream gets a turn */
const turnBytes = 64 * 1024;

export interface SendWindowsOptions<Stream> {
  /** Writes a piece of a stream's response as a DATA frame. */
  readonly write: (stream: Stream, piece: Buffer) => void;
  /** called when all waiting data of a stream is written */
  readonly onSent: (stream: Stream) => void;
  /** false if the socket's buffer is full, even if the flow-control window is still open */
  readonly socketHasRoom: () => boolean;
}

/**
 * The flow-control windows of the connection and its streams, with the responses that wait for them (RFC 9113, section
 * 5.2).
 */
export class SendWindows<Stream extends SendingStream> {
  readonly #options: SendWindowsOptions<Stream>;
  readonly #waiting = new Set<Stream>();
  #connection = defaultWindow;
  #initial = defaultWindow;
  #queuedBytes = 0;
  #wentOut = 0;
  /** true while streams wait for the socket's buffer to drain */
  #isBlockedBySocket = false;

  constructor(options: SendWindowsOptions<Stream>) {
    this.#options = options;
  }

  /** the initial window size of a new stream */
  get initial(): number {
    return this.#initial;
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  /** the total number of bytes sent from the queues so far */
  get wentOutBytes(): number {
    return this.#wentOut;
  }

  /**
   * Deducts one frame's bytes from the stream's and the connection's windows. Returns false and deducts nothing if the
   * frame cannot be sent now, as when a window is too small or the stream still has queued data.
   */
  take(stream: Stream, bytes: number): boolean {
    const hasRoom =
      bytes <= defaultFrameBytes &&
      bytes <= this.#connection &&
      bytes <= stream.sendWindow &&
      stream.outboundBytes === 0 &&
      this.#options.socketHasRoom();
    if (!hasRoom) return false;
    this.#connection -= bytes;
    stream.sendWindow -= bytes;
    return true;
  }

  /** Appends bytes to the stream's queue. They are sent as soon as the window allows. */
  queue(stream: Stream, bytes: Uint8Array): void {
    stream.outbound.push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
    stream.outboundBytes += bytes.length;
    this.#queuedBytes += bytes.length;
    this.#waiting.add(stream);
    this.#pump(stream);
  }

  /** Handles a WINDOW_UPDATE for a stream, or for the connection if `stream` is undefined. */
  grow(stream: Stream | undefined, bytes: number): void {
    if (stream === undefined) {
      this.#connection += bytes;
      if (this.#connection > windowMax) {
        throw new ConnectionError(errorCode.flowControlError, 'the window of the connection is too large');
      }
      this.#pumpAll();
      return;
    }
    stream.sendWindow += bytes;
    if (stream.sendWindow > windowMax) {
      throw new StreamError(stream.id, errorCode.flowControlError, 'the window of the stream is too large');
    }
    this.#pump(stream);
  }

  /** SETTINGS_INITIAL_WINDOW_SIZE changes the windows of open streams as well; they may become negative. */
  setInitial(bytes: number, streams: Iterable<Stream>): void {
    if (bytes > windowMax) throw new ConnectionError(errorCode.flowControlError, 'the initial window is too large');
    const change = bytes - this.#initial;
    this.#initial = bytes;
    for (const stream of streams) {
      stream.sendWindow += change;
      if (stream.sendWindow > windowMax) {
        throw new ConnectionError(errorCode.flowControlError, 'the window of a stream is too large');
      }
      this.#pump(stream);
    }
  }

  /** Resumes sending after the socket's buffer has drained. */
  resume(): void {
    if (!this.#isBlockedBySocket) return;
    this.#isBlockedBySocket = false;
    this.#pumpAll();
  }

  /** Stops tracking a closed stream and its queued bytes. Call it before the stream's `dropOutbound`. */
  forget(stream: Stream): void {
    this.#queuedBytes -= stream.outboundBytes;
    this.#waiting.delete(stream);
  }

  /** Sends queued data round-robin, so that a small response does not wait for a large one. */
  #pumpAll(): void {
    for (const stream of this.#waiting) {
      if (!this.#pump(stream, turnBytes)) continue;
      this.#waiting.delete(stream);
      this.#waiting.add(stream); // moves it to the end of the set, so this loop visits it again
    }
  }

  /** Sends one stream's queued data. Returns true if it sent some and has more to send. */
  #pump(stream: Stream, bytesMax = Infinity): boolean {
    if (!this.#waiting.has(stream)) return false;
    const before = stream.outboundBytes;
    while (stream.outbound.length > 0 && before - stream.outboundBytes < bytesMax) {
      const room = Math.min(this.#connection, stream.sendWindow, defaultFrameBytes);
      if (room <= 0) break;
      if (!this.#options.socketHasRoom()) {
        this.#isBlockedBySocket = true;
        break;
      }
      this.#send(stream, room);
    }
    if (stream.outboundBytes < before) stream.wentOn();
    if (stream.outbound.length > 0) return stream.outboundBytes < before;
    this.#waiting.delete(stream);
    this.#options.onSent(stream);
    return false;
  }

  #send(stream: Stream, room: number): void {
    const first = stream.outbound[0]!;
    const piece = first.length <= room ? first : first.subarray(0, room);
    if (piece.length === first.length) stream.outbound.shift();
    else stream.outbound[0] = first.subarray(piece.length);
    this.#connection -= piece.length;
    stream.sendWindow -= piece.length;
    stream.outboundBytes -= piece.length;
    this.#queuedBytes -= piece.length;
    this.#wentOut += piece.length;
    this.#options.write(stream, piece);
  }
}
