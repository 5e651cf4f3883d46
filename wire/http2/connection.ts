import type { Socket } from 'node:net';
import { messageOf } from '../../base/message-of.ts';
import { FloodGuard, type FloodKind } from './flood-guard.ts';
import {
  ConnectionError,
  defaultFrameBytes,
  defaultWindow,
  errorCode,
  frameFlag,
  frameType,
  protocolError,
  StreamError,
  unpadded,
} from './frame.ts';
import type { Frame } from './frame.ts';
import { FrameReader } from './frame-reader.ts';
import type { FrameWriter } from './frame-writer.ts';
import { HeadCache, type DecodedBlock, type ReadHead } from './head-cache.ts';
import { HpackDecoder, type HeaderFields } from './hpack.ts';
import type { SendingStream } from './sending-stream.ts';
import { announced, checkedSettings, connectionWindow, type Announced } from './settings.ts';

/** if more output than this waits to be sent, a server stops reading from the socket */
const unwrittenBytesMax = 4 * 1024 * 1024;
const noBytes = Buffer.alloc(0);
/** Stream ids run out after days of load. A client opens a new connection once it has used half of them. */
export const streamIdMax = 2 ** 30;

interface HeaderBlock {
  readonly streamId: number;
  readonly endStream: boolean;
  readonly parts: Buffer[];
  bytes: number;
}

export interface ServedStream extends SendingStream {
  /** true if the peer has finished sending */
  readonly halfClosed: boolean;
  /** true once the response has begun; cancelling the stream then does not count as a flood */
  readonly headersSent?: boolean;
}

/** The streams of a connection. Methods may throw StreamError, which resets the stream. */
export interface StreamTable<Stream, Head> {
  /** the number of open streams */
  readonly size: number;
  get(streamId: number): Stream | undefined;
  values(): Iterable<Stream>;
  open(streamId: number, head: Head, fields: HeaderFields, endStream: boolean): void;
  /** `frameBytes` is the size that counts against the flow-control window; it includes padding */
  receive(stream: Stream, data: Buffer, frameBytes: number, endStream: boolean): void;
  /** receives a header block on an open stream: the trailers of a request, or any headers of a response */
  headers(stream: Stream, block: DecodedBlock<Head>, endStream: boolean): void;
  /** called when either side has reset the stream; `code` is an HTTP/2 error code */
  drop(stream: Stream, code: number): void;
  /** called when the connection has closed; `why` describes the error, if there was one */
  cancelAll(why?: string): void;
}

export interface ConnectionOptions<Stream extends ServedStream, Head> extends Announced {
  readonly writer: FrameWriter<Stream>;
  readonly streams: StreamTable<Stream, Head>;
  readonly readHead: ReadHead<Head>;
  readonly nowMs: () => number;
  /** called when the server sends GOAWAY. Setting this option makes the connection act as a client */
  readonly onGoAway?: (lastStreamId: number) => void;
}

/** Handles the frames of an HTTP/2 connection. */
export class Connection<Stream extends ServedStream, Head> {
  /** the time of the last received data */
  heardAtMs: number;
  readonly #socket: Socket;
  readonly #options: ConnectionOptions<Stream, Head>;
  readonly #reader: FrameReader;
  readonly #isClient: boolean;
  readonly #heads: HeadCache<Head>;
  readonly #writer: FrameWriter<Stream>;
  readonly #flood: FloodGuard;
  readonly #streams: StreamTable<Stream, Head>;
  #block: HeaderBlock | undefined;
  #lastStreamId = 0;
  #received = 0;
  #settingsSeen = false;
  #peerStreamsMax = Infinity;
  #closing = false;
  #ended = false;

  constructor(socket: Socket, options: ConnectionOptions<Stream, Head>) {
    this.#socket = socket;
    this.#options = options;
    this.#isClient = options.onGoAway !== undefined;
    this.#reader = new FrameReader(!this.#isClient);
    this.#writer = options.writer;
    this.#streams = options.streams;
    this.#heads = new HeadCache(new HpackDecoder(options.headerListBytesMax), options.readHead);
    this.#flood = new FloodGuard(options.concurrentStreamsMax);
    this.heardAtMs = options.nowMs();
    this.#writer.settings(announced(options));
    this.#writer.giveWindow(0, connectionWindow - defaultWindow);
    this.#writer.flush();
  }

  get streamCount(): number {
    return this.#streams.size;
  }

  /** true once the peer has sent valid HTTP/2 */
  get started(): boolean {
    return this.#settingsSeen;
  }

  receive(chunk: Buffer): void {
    if (this.#ended) return;
    this.heardAtMs = this.#options.nowMs();
    try {
      this.#reader.read(chunk, this.#take);
    } catch (error) {
      this.#fail(error);
    }
    this.#writer.flush();
    // only a server stops reading; if both sides did, they could deadlock
    if (!this.#isClient && this.#writer.unwrittenBytes > unwrittenBytesMax) this.#socket.pause();
  }

  /** True if the server's limit of concurrent streams allows this client to open another one. */
  get hasRoom(): boolean {
    return this.#streams.size < this.#peerStreamsMax;
  }

  /** Returns the id for a new stream of this client. */
  nextStreamId(): number {
    return (this.#lastStreamId += this.#lastStreamId === 0 ? 1 : 2);
  }

  /** Call this when the socket has written all buffered data. */
  drained(): void {
    this.#writer.drained();
    if (this.#socket.isPaused()) this.#socket.resume();
  }

  /** Call this when the socket is closed or unusable. */
  lost(why?: string): void {
    this.#ended = true;
    this.#streams.cancelAll(why);
  }

  /** Accepts no new streams; open ones may finish. */
  goAway(): void {
    if (this.#closing || this.#ended) return;
    this.#closing = true;
    this.#writer.goAway(this.#lastStreamId, errorCode.noError, '');
    this.#writer.flush();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  /** closes the connection after all written data is sent */
  destroySoon(): void {
    this.#socket.destroySoon();
  }

  ping(): void {
    this.#writer.ping();
    this.#writer.flush();
  }

  #fail(error: unknown): void {
    const known = error instanceof ConnectionError;
    const text = messageOf(error);
    this.#writer.goAway(this.#lastStreamId, known ? error.code : errorCode.internalError, text);
    this.#writer.flush();
    this.lost(text);
    this.#socket.end();
  }

  readonly #take = (frame: Frame): void => {
    if (this.#ended) return;
    const { type, streamId } = frame;
    if (this.#block !== undefined && (type !== frameType.continuation || streamId !== this.#block.streamId)) {
      throw protocolError('another frame interrupts a header block');
    }
    if (!this.#settingsSeen && type !== frameType.settings) throw protocolError('the first frame must be SETTINGS');
    const handle = this.#handlers[type];
    if (handle === undefined) this.#count('empty');
    else {
      try {
        handle(frame);
      } catch (error) {
        if (!(error instanceof StreamError)) throw error;
        this.#resetStream(error);
      }
    }
  };

  readonly #handlers: readonly ((frame: Frame) => void)[] = [
    (frame) => this.#onData(frame),
    (frame) => this.#onHeaders(frame),
    (frame) => this.#onPriority(frame),
    (frame) => this.#onReset(frame),
    (frame) => this.#onSettings(frame),
    () => {
      throw protocolError('unexpected PUSH_PROMISE');
    },
    (frame) => this.#onPing(frame),
    (frame) => this.#onGoAway(frame),
    (frame) => this.#onWindowUpdate(frame),
    (frame) => this.#onContinuation(frame),
  ];

  /** Counts a frame against the flood limits. Only the server side enforces them. */
  #count(kind: FloodKind): void {
    if (!this.#isClient) this.#flood.count(kind, this.heardAtMs);
  }

  #resetStream({ streamId, code }: StreamError): void {
    this.#writer.reset(streamId, code);
    const stream = this.#streams.get(streamId);
    if (stream !== undefined) this.#streams.drop(stream, code);
  }

  #onPriority({ streamId, payload }: Frame): void {
    if (streamId === 0) throw protocolError('PRIORITY on stream 0');
    if (payload.length !== 5)
      throw new StreamError(streamId, errorCode.frameSizeError, 'PRIORITY must have five bytes');
    if ((payload.readUInt32BE(0) & 0x7fffffff) === streamId) {
      throw new StreamError(streamId, errorCode.protocolError, 'a stream depends on itself');
    }
    this.#count('empty');
  }

  #onReset({ streamId, payload }: Frame): void {
    if (streamId === 0 || streamId > this.#lastStreamId) throw protocolError('RST_STREAM on a stream that is not open');
    if (payload.length !== 4) throw new ConnectionError(errorCode.frameSizeError, 'RST_STREAM must have four bytes');
    const stream = this.#streams.get(streamId);
    if (stream === undefined) return;
    if (!stream.headersSent && this.#flood.isNew(streamId, this.heardAtMs)) this.#count('reset');
    this.#streams.drop(stream, payload.readUInt32BE(0));
  }

  #onSettings({ streamId, flags, payload }: Frame): void {
    const values = checkedSettings(streamId, flags, payload);
    this.#settingsSeen = true;
    if (values === undefined) return;
    this.#count('settings');
    const { initialWindowSize, headerTableSize, concurrentStreamsMax } = values;
    if (concurrentStreamsMax !== undefined) this.#peerStreamsMax = concurrentStreamsMax;
    if (headerTableSize !== undefined) this.#writer.headerTableBytes(headerTableSize);
    // acknowledge first: a larger window releases queued data, which the peer expects only after the acknowledgement
    this.#writer.acknowledge(frameType.settings, noBytes);
    if (initialWindowSize !== undefined) this.#writer.windows.setInitial(initialWindowSize, this.#streams.values());
  }

  #onPing({ streamId, flags, payload }: Frame): void {
    if (streamId !== 0) throw protocolError('PING must use stream 0');
    if (payload.length !== 8) throw new ConnectionError(errorCode.frameSizeError, 'PING must have eight bytes');
    if ((flags & frameFlag.ack) !== 0) return;
    // grpc-go sends a ping after each response to estimate the bandwidth, so such pings do not count as a flood
    if (!this.#writer.tookAnswers()) this.#count('ping');
    this.#writer.acknowledge(frameType.ping, payload);
  }

  #onGoAway({ streamId, payload }: Frame): void {
    if (streamId !== 0) throw protocolError('GOAWAY must use stream 0');
    if (payload.length < 8)
      throw new ConnectionError(errorCode.frameSizeError, 'GOAWAY must have at least eight bytes');
    this.#options.onGoAway?.(payload.readUInt32BE(0) & 0x7fffffff);
  }

  #onWindowUpdate({ streamId, payload }: Frame): void {
    if (payload.length !== 4) throw new ConnectionError(errorCode.frameSizeError, 'WINDOW_UPDATE must have four bytes');
    if (streamId > this.#lastStreamId) throw protocolError('WINDOW_UPDATE on a stream that was not opened');
    const bytes = payload.readUInt32BE(0) & 0x7fffffff;
    const stream = this.#streams.get(streamId);
    if (bytes === 0) {
      if (streamId === 0) throw protocolError('WINDOW_UPDATE with an increment of 0');
      throw new StreamError(streamId, errorCode.protocolError, 'WINDOW_UPDATE with an increment of 0');
    }
    if (streamId === 0) this.#writer.windows.grow(undefined, bytes);
    else if (stream !== undefined) this.#writer.windows.grow(stream, bytes);
  }

  #onData(frame: Frame): void {
    const { streamId, flags, payload } = frame;
    if (streamId === 0) throw protocolError('DATA on stream 0');
    const end = (flags & frameFlag.endStream) !== 0;
    const data = unpadded(frame);
    if (payload.length === 0 && !end) this.#count('empty');
    this.#received += payload.length;
    if (this.#received > connectionWindow) {
      throw new ConnectionError(errorCode.flowControlError, 'DATA exceeds the flow-control window of the connection');
    }
    // Replenish the connection's window even if the data has not been consumed yet. This is safe because separate
    // limits bound the buffered data, per stream and in total.
    if (this.#received >= connectionWindow / 2) {
      this.#writer.giveWindow(0, this.#received);
      this.#received = 0;
    }
    const stream = this.#streams.get(streamId);
    if (stream === undefined || stream.halfClosed) {
      if (streamId > this.#lastStreamId) throw protocolError('DATA on a stream that was not opened');
      if (this.#isClient || this.#writer.hasReset(streamId)) return; // sent before the peer saw our RST_STREAM
      throw new StreamError(streamId, errorCode.streamClosed, 'the stream is closed');
    }
    this.#streams.receive(stream, data, payload.length, end);
  }

  #onHeaders(frame: Frame): void {
    const { streamId, flags } = frame;
    if (streamId === 0 || streamId % 2 === 0) throw protocolError('HEADERS must use an odd stream ID');
    let payload = unpadded(frame);
    if ((flags & frameFlag.priority) !== 0) {
      if (payload.length < 5) throw new ConnectionError(errorCode.frameSizeError, 'HEADERS is too short');
      if ((payload.readUInt32BE(0) & 0x7fffffff) === streamId) throw protocolError('a stream depends on itself');
      payload = payload.subarray(5);
    }
    const endStream = (flags & frameFlag.endStream) !== 0;
    if ((flags & frameFlag.endHeaders) !== 0) this.#onHeaderBlock(streamId, payload, endStream);
    else this.#block = { streamId, endStream, parts: [payload], bytes: payload.length };
  }

  #onContinuation({ streamId, flags, payload }: Frame): void {
    const block = this.#block;
    if (block === undefined) throw protocolError('CONTINUATION without preceding HEADERS');
    const { headerListBytesMax } = this.#options;
    block.parts.push(payload);
    block.bytes += payload.length;
    if (block.parts.length > continuationsMax(headerListBytesMax) || block.bytes > headerListBytesMax) {
      throw new ConnectionError(errorCode.enhanceYourCalm, 'a header block is too long');
    }
    if ((flags & frameFlag.endHeaders) === 0) return;
    this.#block = undefined;
    this.#onHeaderBlock(streamId, Buffer.concat(block.parts), block.endStream);
  }

  #onHeaderBlock(streamId: number, block: Buffer, endStream: boolean): void {
    const decoded = this.#heads.decode(block); // always decode it, because it updates the HPACK table
    const open = this.#streams.get(streamId);
    if (open !== undefined) {
      this.#streams.headers(open, decoded, endStream);
      return;
    }
    // ignore headers that the peer sent before it saw our RST_STREAM
    if (this.#writer.hasReset(streamId) || (this.#isClient && streamId <= this.#lastStreamId)) return;
    if (streamId <= this.#lastStreamId) throw new ConnectionError(errorCode.streamClosed, 'HEADERS on a closed stream');
    this.#lastStreamId = streamId;
    this.#flood.opened(streamId, this.heardAtMs);
    if (this.#closing) throw new StreamError(streamId, errorCode.refusedStream, 'the server is stopping');
    this.#streams.open(streamId, decoded.head(streamId), decoded.fields, endStream);
  }
}

/** Limits the CONTINUATION frames of one header block, because many small frames are expensive. */
const continuationsMax = (headerListBytesMax: number): number => 32 + headerListBytesMax / defaultFrameBytes;
