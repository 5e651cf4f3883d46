import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { defaultFrameBytes, errorCode, frameFlag, frameType, type ErrorCode } from './frame.ts';
import { headerTableBytes } from './hpack.ts';
import { writeMerged } from './merged-write.ts';
import { OutBuffer } from './out-buffer.ts';
import { SendWindows } from './send-windows.ts';
import type { SendingStream } from './sending-stream.ts';

/** The counters of a stream that decide when to send a WINDOW_UPDATE. */
export interface ReceivingStream {
  readonly id: number;
  /** received bytes that are not yet acknowledged with a window update */
  owedBytes: number;
  /** received bytes that the reader has not consumed yet */
  readonly backlogBytes: number;
}

const debugDataBytesMax = 256;
/** how many of our stream resets to remember, because the peer may still send frames on those streams */
const recentResetsMax = 1_000;
/** DATA frames are held back while the socket has more unwritten data than this */
const socketBytesMax = 1024 * 1024;
/** sets the size of HPACK's dynamic table to 0 (RFC 7541, section 6.3) */
const emptyTable = Buffer.of(0x20);

/** The sending half of a connection. All output of an event loop turn goes out in one write. */
export abstract class FrameWriter<Stream extends SendingStream> {
  readonly windows: SendWindows<Stream>;
  protected readonly out = new OutBuffer();
  readonly #socket: Socket;
  readonly #soon: (action: () => void) => void;
  readonly #isEncrypted: boolean;
  readonly #resets = new Set<number>();
  #flushPlanned = false;
  #socketIsFull = false;
  /** the next header block must set the HPACK table's size to 0, because the peer's limit is below the default */
  #needsTableSizeUpdate = false;
  protected usesTable = true;

  /** `soon` runs the action at the end of the current turn */
  constructor(socket: Socket, soon: (action: () => void) => void) {
    this.#socket = socket;
    this.#soon = soon;
    this.#isEncrypted = socket instanceof TLSSocket;
    this.windows = new SendWindows({
      write: (stream, piece) => {
        this.out.frameHeader(piece.length, frameType.data, 0, stream.id);
        this.out.append(piece);
        this.flushSoon();
      },
      onSent: (stream) => this.sentAll(stream),
      socketHasRoom: () => !this.#socketIsFull && this.out.bytes < socketBytesMax,
    });
  }

  /** Called when all queued data of a stream is written. */
  protected abstract sentAll(stream: Stream): void;

  /** handles the peer's SETTINGS_HEADER_TABLE_SIZE; below the default size, we stop using the dynamic table */
  headerTableBytes(bytes: number): void {
    if (bytes >= headerTableBytes || !this.usesTable) return;
    this.usesTable = false;
    this.#needsTableSizeUpdate = true;
  }

  /** Returns true if any part of a response was written since the last call. */
  tookAnswers(): boolean {
    const { hasAnswers } = this.out;
    this.out.hasAnswers = false;
    return hasAnswers;
  }

  /** the bytes that still wait in our buffer and in the socket's buffer */
  get unwrittenBytes(): number {
    return this.#socket.writableLength + this.out.bytes;
  }

  reset(streamId: number, code: ErrorCode): void {
    this.#remember(streamId);
    const payload = Buffer.alloc(4);
    payload.writeUInt32BE(code);
    this.frame(frameType.rstStream, 0, streamId, payload);
  }

  #remember(reset: number): void {
    this.#resets.add(reset);
    const [oldest = 0] = this.#resets;
    if (this.#resets.size > recentResetsMax) this.#resets.delete(oldest);
  }

  /** True if we have recently reset the stream, so frames for it may still arrive (RFC 9113, section 5.1). */
  hasReset(streamId: number): boolean {
    return this.#resets.has(streamId);
  }

  /** Tells a client that it need not finish its request (RFC 9113, section 8.1). */
  protected excuse({ id, halfClosed }: { readonly id: number; readonly halfClosed: boolean }): void {
    if (!halfClosed) this.reset(id, errorCode.noError);
  }

  settings(values: readonly (readonly [id: number, value: number])[]): void {
    const payload = Buffer.alloc(6 * values.length);
    for (const [i, [id, value]] of values.entries()) {
      payload.writeUInt16BE(id, 6 * i);
      payload.writeUInt32BE(value, 6 * i + 2);
    }
    this.frame(frameType.settings, 0, 0, payload);
  }

  acknowledge(type: number, payload: Buffer): void {
    this.frame(type, frameFlag.ack, 0, payload);
  }

  ping(): void {
    this.frame(frameType.ping, 0, 0, Buffer.alloc(8));
  }

  /** sends a WINDOW_UPDATE; stream 0 means the whole connection */
  giveWindow(streamId: number, bytes: number): void {
    const payload = Buffer.alloc(4);
    payload.writeUInt32BE(bytes);
    this.frame(frameType.windowUpdate, 0, streamId, payload);
  }

  /** Sends a WINDOW_UPDATE once a quarter of the window is used, unless the reader is behind. Returns the increment. */
  giveBack(stream: ReceivingStream, windowBytes: number): number {
    const { id, owedBytes, backlogBytes } = stream;
    if (owedBytes < windowBytes / 4 || backlogBytes > windowBytes / 2) return 0;
    stream.owedBytes = 0;
    this.giveWindow(id, owedBytes);
    return owedBytes;
  }

  goAway(lastStreamId: number, code: ErrorCode, text: string): void {
    const debug = Buffer.from(text.slice(0, debugDataBytesMax));
    const payload = Buffer.alloc(8 + debug.length);
    payload.writeUInt32BE(lastStreamId, 0);
    payload.writeUInt32BE(code, 4);
    debug.copy(payload, 8);
    this.frame(frameType.goaway, 0, 0, payload);
  }

  flush(): void {
    const { bytes } = this.out;
    if (bytes === 0 || this.#socket.destroyed) return;
    const parts = this.out.take();
    // a write after `socket.end()` would reset the connection, and the peer would lose unread data
    if (this.#socket.writableEnded) return;
    if (parts.length === 1) this.#socket.write(parts[0]!);
    else if (!this.#isEncrypted || !writeMerged(this.#socket, parts, bytes)) {
      this.#socket.cork();
      for (const part of parts) this.#socket.write(part);
      this.#socket.uncork();
    }
    this.#socketIsFull = this.#socket.writableLength > socketBytesMax;
    if (!this.#socketIsFull) this.windows.resume();
  }

  /** Call this on the socket's `drain` event. */
  drained(): void {
    this.#socketIsFull = false;
    this.windows.resume();
    this.flush();
  }

  flushSoon(): void {
    if (this.#flushPlanned) return;
    this.#flushPlanned = true;
    this.#soon(this.#plannedFlush);
  }

  readonly #plannedFlush = (): void => {
    this.#flushPlanned = false;
    this.flush();
  };

  /** Writes a header block, split into several frames if it is long. `flags` may contain END_STREAM. */
  protected head(streamId: number, fields: Buffer, flags = 0): void {
    let block = fields;
    if (this.#needsTableSizeUpdate) {
      this.#needsTableSizeUpdate = false;
      block = Buffer.concat([emptyTable, fields]);
    }
    if (block.length <= defaultFrameBytes) {
      this.frame(frameType.headers, flags | frameFlag.endHeaders, streamId, block);
      return;
    }
    for (let at = 0; at < block.length; at += defaultFrameBytes) {
      const isLast = at + defaultFrameBytes >= block.length;
      const type = at === 0 ? frameType.headers : frameType.continuation;
      const both = (at === 0 ? flags : 0) | (isLast ? frameFlag.endHeaders : 0);
      this.frame(type, both, streamId, block.subarray(at, at + defaultFrameBytes));
    }
  }

  protected frame(type: number, flags: number, streamId: number, payload: Buffer): void {
    this.out.frameHeader(payload.length, type, flags, streamId);
    this.out.append(payload);
    this.flushSoon();
  }
}
