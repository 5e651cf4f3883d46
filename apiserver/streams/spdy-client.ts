/**
 * A client for the part of SPDY/3.1 that kubelets and runtimes use: it opens streams, sends and receives data, and
 * closes streams. Like moby/spdystream, which they use, this client has no flow control.
 *
 *     SYN_STREAM 1 {streamtype: stdin} →      DATA 1 "ls\n" →      DATA 1 FIN →
 *     ← SYN_REPLY 1                           ← DATA 3 "bin etc\n"             ← DATA 3 FIN
 *
 * Incoming header blocks are skipped: nothing in them is needed.
 */
import type { Duplex } from 'node:stream';
import { inBackground } from '../../base/clock.ts';
import {
  controlBit,
  controlFrame,
  dataFrames,
  flagFin,
  frameBytesMax,
  frameType,
  headerBlock,
  type SpdyFrame,
  SpdyFrameReader,
  uint32s,
} from '../../base/http/spdy-frames.ts';

export interface SpdyStream {
  /** returns false if the socket's buffer is full; the socket emits `drain` when writing can continue */
  write(data: Uint8Array): boolean;
  /** half-closes the stream: this side sends no more data */
  end(): void;
}

export interface SpdyStreamHandlers {
  data(chunk: Buffer): void;
  /** called when the peer will send no more data */
  end(): void;
}

/** A client's pings have odd ids. */
const lastPingId = uint32s(1);
const keepAliveId = uint32s(3);
/** Runtimes close a connection that stays silent, containerd after 4 hours. */
const keepAliveMs = 30_000;

export class SpdyClient {
  readonly #socket: Duplex;
  readonly #streams = new Map<number, SpdyStreamHandlers>();
  #nextId = 1;
  #isClosing = false;
  readonly #reader = new SpdyFrameReader();

  constructor(socket: Duplex, head: Buffer, every = inBackground) {
    this.#socket = socket;
    const stopPings = every(keepAliveMs, () => this.#ping(keepAliveId));
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.once('close', () => {
      stopPings();
      for (const id of this.#streams.keys()) this.#ended(id);
    });
    if (head.length > 0) this.#receive(head);
  }

  open(headers: Readonly<Record<string, string>>, handlers: SpdyStreamHandlers): SpdyStream {
    const id = this.#nextId;
    this.#nextId += 2;
    this.#streams.set(id, handlers);
    const start = Buffer.alloc(10); // id, no associated stream, highest priority
    start.writeUInt32BE(id, 0);
    this.#socket.write(controlFrame(frameType.synStream, Buffer.concat([start, headerBlock(headers, id === 1)])));
    return {
      write: (data) => this.#socket.write(dataFrames(id, 0, data)),
      end: () => void this.#socket.write(dataFrames(id, flagFin, Buffer.alloc(0))),
    };
  }

  /**
   * Closes the connection once the peer has read all frames, as its answer to our ping proves. A peer that saw the
   * close first would drop the frames that it has not handled yet.
   */
  closeWhenRead(): void {
    this.#socket.write(controlFrame(frameType.ping, lastPingId));
    this.#isClosing = true;
  }

  #receive(chunk: Buffer): void {
    if (this.#socket.destroyed) return;
    try {
      for (const frame of this.#reader.push(chunk)) this.#handleFrame(frame);
    } catch (error) {
      this.#socket.destroy(error as Error);
    }
  }

  #handleFrame({ word, flags, payload }: SpdyFrame): void {
    if (word < controlBit) {
      if (payload.length > 0) this.#streams.get(word)?.data(payload);
      if ((flags & flagFin) !== 0) this.#ended(word);
      return;
    }
    const kind = word & 0xffff;
    if (kind === frameType.ping && this.#isClosing && payload.equals(lastPingId)) this.#socket.destroy();
    else if (kind === frameType.ping) {
      if (!payload.equals(keepAliveId)) this.#ping(payload);
    } else if (kind === frameType.rstStream && payload.length >= 4) this.#ended(payload.readUInt32BE(0));
    else if (kind === frameType.goAway) this.#socket.end();
    // SYN_REPLY and HEADERS may end a stream as well
    else if ((flags & flagFin) !== 0 && payload.length >= 4) this.#ended(payload.readUInt32BE(0) & ~controlBit);
  }

  /**
   * Sends or answers a ping, unless the socket has buffered more than `frameBytesMax`. Otherwise a peer that never
   * reads could fill the memory with responses.
   */
  #ping(payload: Buffer): void {
    if (this.#socket.writable && this.#socket.writableLength <= frameBytesMax)
      this.#socket.write(controlFrame(frameType.ping, payload));
  }

  #ended(id: number): void {
    const handlers = this.#streams.get(id);
    this.#streams.delete(id);
    handlers?.end();
  }
}
