/**
 * The server's side of SPDY/3.1 as Kubernetes clients speak it: the client opens the streams, and both sides send data
 * and FIN flags. Neither side implements flow control windows (moby/spdystream does not), so a stream without a reader
 * blocks the connection once its buffer is full.
 */
import { Duplex } from 'node:stream';
import { systemClock, type Clock } from '../../../base/clock.ts';
import { blockedHeartbeatMs } from '../../../base/http/http-limits.ts';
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
} from '../../../base/http/spdy-frames.ts';
import { SpdyHeaderReader } from './spdy-headers.ts';

const refusedStatus = 3;
const cancelStatus = 5;
/** Each forwarded connection takes two streams. */
const streamsMax = 1_000;
const unreadBytesMax = 1024 * 1024;
/** Our ping id is odd, so clients do not answer (SPDY/3.1, 2.6.5). An answer would queue behind their unread input. */
const heartbeatId = uint32s(0xffff_ffff);

export class SpdyStream extends Duplex {
  readonly id: number;
  readonly headers: ReadonlyMap<string, string>;
  readonly #socket: Duplex;
  readonly #forget: () => void;
  #wanted: () => void = () => {};
  #isOver = false;

  constructor(id: number, headers: ReadonlyMap<string, string>, socket: Duplex, forget: () => void) {
    super({ readableHighWaterMark: unreadBytesMax, allowHalfOpen: true });
    this.id = id;
    this.headers = headers;
    this.#socket = socket;
    this.#forget = forget;
    // ignore the error: if the connection fails, `serveSpdy` closes it and all its streams
    this.on('error', () => {});
  }

  /** Adds received data to the read buffer. Resolves when the buffer has room for more. */
  async receive(data: Buffer, isLast: boolean): Promise<void> {
    if (this.destroyed || this.#isOver) return;
    const hasRoom = data.length === 0 || this.push(data);
    if (isLast) {
      this.#isOver = true;
      this.push(null);
    } else if (!hasRoom) await new Promise<void>((resolve) => (this.#wanted = resolve));
  }

  override _read(): void {
    this.#wanted();
  }

  override _write(data: Buffer, _encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    this.#send(0, data, done);
  }

  override _final(done: (error?: Error | null) => void): void {
    this.#send(flagFin, Buffer.alloc(0), done);
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#wanted();
    this.#forget();
    const isWhole = this.writableFinished && this.#isOver;
    if (!isWhole && !this.#socket.destroyed && this.#socket.writable) {
      this.#socket.write(controlFrame(frameType.rstStream, uint32s(this.id, cancelStatus)));
    }
    done(error);
  }

  #send(flags: number, data: Buffer, done: (error?: Error | null) => void): void {
    if (!this.#socket.writable) {
      done(new Error('the connection is closed'));
      return;
    }
    this.#socket.write(dataFrames(this.id, flags, data), done);
  }
}

export type StreamListener = (stream: SpdyStream) => void;

/** Serves one connection until it closes. `head` holds the bytes that arrived with the upgrade request. */
export async function serveSpdy(
  socket: Duplex,
  head: Buffer,
  onStream: StreamListener,
  clock: Clock = systemClock,
): Promise<void> {
  const streams = new Map<number, SpdyStream>();
  const headers = new SpdyHeaderReader();
  let hasReplied = false;
  let isBlocked = false;

  const open = async (flags: number, payload: Buffer): Promise<void> => {
    const id = payload.readUInt32BE(0) & 0x7fff_ffff;
    const found = await headers.read(payload.subarray(10));
    if (socket.destroyed || streams.has(id)) throw new Error(`SPDY stream ${id} cannot be opened`);
    // refuse only after reading the headers, because all header blocks share one zlib stream
    if (streams.size >= streamsMax) {
      socket.write(controlFrame(frameType.rstStream, uint32s(id, refusedStatus)));
      return;
    }
    const stream = new SpdyStream(id, found, socket, () => streams.delete(id));
    streams.set(id, stream);
    socket.write(controlFrame(frameType.synReply, Buffer.concat([uint32s(id), headerBlock({}, !hasReplied)])));
    hasReplied = true;
    onStream(stream);
    if ((flags & flagFin) !== 0) await stream.receive(Buffer.alloc(0), true);
  };
  const ping = (id: Buffer): void => {
    if (socket.writable && socket.writableLength <= frameBytesMax) socket.write(controlFrame(frameType.ping, id));
  };
  const handleFrame = async ({ word, flags, payload }: SpdyFrame): Promise<void> => {
    if (word < controlBit) {
      isBlocked = true;
      await streams.get(word)?.receive(payload, (flags & flagFin) !== 0);
      isBlocked = false;
      return;
    }
    const kind = word & 0xffff;
    if (kind === frameType.synStream) await open(flags, payload);
    else if (kind === frameType.rstStream) streams.get(payload.readUInt32BE(0))?.destroy();
    else if (kind === frameType.ping && !payload.equals(heartbeatId)) ping(payload);
    else if (kind === frameType.goAway) socket.end();
  };

  socket.on('error', () => socket.destroy());
  socket.once('close', () => {
    for (const stream of streams.values()) stream.destroy();
  });
  const stopHeartbeats = clock.every(blockedHeartbeatMs, () => isBlocked && ping(heartbeatId));
  try {
    const reader = new SpdyFrameReader();
    for (const frame of reader.push(head)) await handleFrame(frame);
    for await (const chunk of socket as AsyncIterable<Buffer>) {
      for (const frame of reader.push(chunk)) await handleFrame(frame);
    }
  } catch {
    socket.destroy(); // the client broke the protocol or disconnected
  } finally {
    stopHeartbeats();
    headers.close();
  }
}
