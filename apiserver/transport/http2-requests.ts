import type { IncomingHttpHeaders } from 'node:http';
import type { TLSSocket } from 'node:tls';
import { InFlight } from '../../base/in-flight.ts';
import { systemClock } from '../../base/clock.ts';
import { headerBytesMax } from '../../base/http/http-limits.ts';
import { systemRandom } from '../../base/random.ts';
import { Connection, type StreamTable } from '../../wire/http2/connection.ts';
import { errorCode, StreamError } from '../../wire/http2/frame.ts';
import type { DecodedBlock } from '../../wire/http2/head-cache.ts';
import type { HeaderFields } from '../../wire/http2/hpack.ts';
import { checkTrailers, fieldOf, requestHead, type RequestHead } from '../../wire/http2/request-head.ts';
import { parseHead, type ParsedHead } from './parsed-head.ts';
import { RequestStream } from './http2-stream.ts';
import { ResponseWriter } from './http2-writer.ts';
import { maxRequestBytes, unknownBodyBytesMax, type Intake } from './intake.ts';

/** a connection refuses new requests while its queued response data exceeds this size */
const queuedBytesMax = 256 * 1024 * 1024;
/** a connection refuses new requests with a body while its partly received bodies exceed this size */
const unfinishedBytesMax = 64 * 1024 * 1024;

export interface Http2Options {
  readonly streamsPerConnection: number;
  readonly bodyTimeoutMs: number;
  /** the fraction of requests after which a GOAWAY makes the client reconnect */
  readonly goawayChance: number;
}

interface ApiHead extends RequestHead {
  readonly headers: IncomingHttpHeaders;
  readonly parsed: ParsedHead;
}

/**
 * If one of these headers is repeated, its first value wins, as in Node's HTTP/1.1 server. The values of other repeated
 * headers are joined with commas, or with semicolons for `cookie`.
 */
const singleFields: ReadonlySet<string> = new Set(
  `authorization content-length content-type from host if-modified-since if-unmodified-since max-forwards referer
  user-agent`.split(/\s+/),
);

/** Parses a request's header fields. `headers` has the same format as in Node's HTTP/1.1 server. */
function readHead(streamId: number, fields: HeaderFields): ApiHead {
  const head = requestHead(streamId, fields);
  const headers = Object.create(null) as Record<string, string>;
  for (let i = 0; i < fields.length; i += 2) {
    const name = fields[i]!;
    const value = fields[i + 1]!;
    if (name.startsWith(':')) continue;
    const before = headers[name];
    if (before === undefined) headers[name] = value;
    else if (!singleFields.has(name)) headers[name] = `${before}${name === 'cookie' ? '; ' : ', '}${value}`;
  }
  const authority = fieldOf(fields, ':authority');
  if (authority !== undefined) headers['host'] ??= authority;
  return { headers, parsed: parseHead(head.method, head.path, headers), ...head };
}

/** The requests of one HTTP/2 connection. */
export class Http2Requests implements StreamTable<RequestStream, ApiHead> {
  readonly #socket: TLSSocket;
  readonly #intake: Intake;
  readonly #options: Http2Options;
  readonly #writer: ResponseWriter;
  readonly #connection: Connection<RequestStream, ApiHead>;
  readonly #streams = new InFlight<number, RequestStream>();
  #unfinishedBytes = 0;
  #isLeaving = false;
  /** when the connection became idle, on the monotonic clock; Infinity while a request is open */
  #idleSinceMs: number;

  constructor(socket: TLSSocket, intake: Intake, options: Http2Options) {
    this.#socket = socket;
    this.#intake = intake;
    this.#options = options;
    const nowMs = (): number => systemClock.monotonicMs();
    this.#idleSinceMs = nowMs();
    // flush after all pending promise callbacks, so that their responses share one socket write
    this.#writer = new ResponseWriter(
      socket,
      (action) => process.nextTick(action),
      (stream) => this.#done(stream),
    );
    this.#connection = new Connection(socket, {
      concurrentStreamsMax: options.streamsPerConnection,
      streamWindow: unknownBodyBytesMax,
      headerListBytesMax: headerBytesMax,
      writer: this.#writer,
      streams: this,
      readHead,
      nowMs,
    });
    socket.setNoDelay(true);
    socket.on('error', () => {}); // 'close' follows
    socket.on('data', (chunk: Buffer) => this.#connection.receive(chunk));
    socket.on('drain', () => this.#connection.drained());
    socket.on('close', () => this.#connection.lost());
  }

  get size(): number {
    return this.#streams.size;
  }

  get unfinishedBytes(): number {
    return this.#unfinishedBytes;
  }

  destroy(): void {
    this.#socket.destroy();
  }

  get(streamId: number): RequestStream | undefined {
    return this.#streams.get(streamId);
  }

  values(): Iterable<RequestStream> {
    return this.#streams.values();
  }

  /** Accepts no new requests, and closes the connection once the running requests have finished. */
  leave(): void {
    this.#isLeaving = true;
    this.#connection.goAway();
    if (this.size === 0) this.#socket.end();
  }

  /**
   * Cancels streams whose body is overdue, and closes the connection if it has been idle for too long. Incomplete
   * headers do not count as activity.
   */
  checkTimeouts(nowMs: number, idleTimeoutMs: number): void {
    for (const stream of this.#streams.values()) if (stream.dueMs < nowMs) this.#writer.cut(stream, errorCode.cancel);
    if (nowMs - this.#idleSinceMs < idleTimeoutMs) return;
    if (this.#isLeaving) this.#socket.destroy(); // the client has not reacted to the earlier GOAWAY
    this.leave();
    this.#idleSinceMs = nowMs;
  }

  open(id: number, head: ApiHead, fields: HeaderFields, endStream: boolean): void {
    const { windows } = this.#writer;
    const isFull = this.size >= this.#options.streamsPerConnection || windows.queuedBytes > queuedBytesMax;
    if (isFull || (!endStream && this.#unfinishedBytes > unfinishedBytesMax)) {
      throw new StreamError(
        id,
        errorCode.refusedStream,
        'too many open requests, unread responses or incomplete request bodies',
      );
    }
    const { method, path, contentLength, headers, parsed } = head;
    const bodyBytes = endStream ? 0 : contentLength;
    const request = { method, bodyBytes, sendWindow: windows.initial, halfClosed: endStream };
    const stream = new RequestStream(this.#writer, id, request);
    this.#streams.set(id, stream);
    this.#idleSinceMs = Infinity;
    if (this.#options.goawayChance > 0 && systemRandom.next() < this.#options.goawayChance) {
      // send GOAWAY only after this response; the other running requests still finish
      stream.onceOver(() => this.leave());
    }
    stream.arrival = {
      method,
      uri: path,
      headers,
      parsed,
      rawHeaders: fields,
      socket: this.#socket,
      outlet: stream,
      bodyBytes,
    };
    // clients may leave a GET's stream open, so wait for its body only if it has a Content-Length or is proxied
    const isBodiless = (method === 'GET' || method === 'HEAD') && !bodyBytes && parsed.info.subresource !== 'proxy';
    if (!endStream && !isBodiless && !this.#intake.hasNoCredentials(stream.arrival)) this.#beginBody(stream);
    else this.#answer(stream);
  }

  #beginBody(stream: RequestStream): void {
    const { arrival, bodyBytes = Infinity } = stream;
    if (bodyBytes !== Infinity && bodyBytes > maxRequestBytes) {
      this.#refuseTooLarge(stream);
      return;
    }
    stream.dueMs = systemClock.monotonicMs() + this.#options.bodyTimeoutMs;
    const may = this.#intake.mayHaveBody(arrival);
    if (may === true) {
      this.#admit(stream);
      return;
    }
    stream.isAdmitted = false;
    void this.#admitIf(stream, may);
  }

  async #admitIf(stream: RequestStream, may: Promise<boolean>): Promise<void> {
    const isKnown = await may;
    if (stream.state !== 'reading') return;
    if (isKnown) this.#admit(stream);
    else this.#answer(stream);
  }

  #admit(stream: RequestStream): void {
    const { id, arrival, bodyBytes = Infinity } = stream;
    stream.isAdmitted = true;
    if (stream.halfClosed) {
      this.#answer(stream, bodyOf(stream));
      return;
    }
    if (arrival.headers.expect?.toLowerCase() === '100-continue') this.#writer.sendContinue(stream);
    // enlarge the flow-control window only for a large body; a small one fits in the initial window, even with padding
    if (bodyBytes > unknownBodyBytesMax / 2) this.#writer.giveWindow(id, maxRequestBytes);
  }

  receive(stream: RequestStream, data: Buffer, _frameBytes: number, endStream: boolean): void {
    if (endStream) stream.halfClosed = true;
    if (stream.state !== 'reading') return; // the response does not need the body
    stream.parts.push(data);
    stream.partsBytes += data.length;
    this.#unfinishedBytes += data.length;
    const { bodyBytes = stream.partsBytes, partsBytes, isAdmitted } = stream;
    if (partsBytes > bodyBytes || (endStream && partsBytes < bodyBytes)) {
      throw new StreamError(stream.id, errorCode.protocolError, 'the body is not as long as content-length says');
    }
    if (!isAdmitted && partsBytes > unknownBodyBytesMax) {
      throw new StreamError(
        stream.id,
        errorCode.flowControlError,
        'DATA exceeds the flow control window of the stream',
      );
    }
    if (partsBytes > maxRequestBytes) this.#refuseTooLarge(stream);
    else if (endStream && isAdmitted) this.#answer(stream, bodyOf(stream));
  }

  headers(stream: RequestStream, { fields }: DecodedBlock<ApiHead>, endStream: boolean): void {
    const { id, halfClosed } = stream;
    if (halfClosed) throw new StreamError(id, errorCode.streamClosed, 'HEADERS after the end of the stream');
    if (!endStream) throw new StreamError(id, errorCode.protocolError, 'trailers must end the stream');
    checkTrailers(id, fields);
    this.receive(stream, noBytes, 0, true);
  }

  drop(stream: RequestStream): void {
    this.#writer.windows.forget(stream);
    this.#done(stream);
  }

  cancelAll(): void {
    const streams = [...this.#streams.values()];
    this.#streams.clear();
    this.#idleSinceMs = systemClock.monotonicMs();
    for (const stream of streams) stream.over();
  }

  #answer(stream: RequestStream, body?: Buffer): void {
    this.#bodyIsOver(stream);
    this.#intake.answer(stream.arrival, body);
  }

  #refuseTooLarge(stream: RequestStream): void {
    this.#bodyIsOver(stream);
    this.#intake.refuseTooLarge(stream.arrival);
  }

  #bodyIsOver(stream: RequestStream): void {
    this.#unfinishedBytes -= stream.partsBytes;
    stream.partsBytes = 0;
    stream.parts = [];
    stream.dueMs = Infinity;
    stream.state = 'answering';
  }

  #done(stream: RequestStream): void {
    if (!this.#streams.delete(stream.id)) return;
    this.#bodyIsOver(stream);
    stream.state = 'over';
    if (this.size === 0) this.#idleSinceMs = systemClock.monotonicMs();
    // defer this until the socket write that contains the end of the response has been made
    process.nextTick(() => {
      stream.over();
      if (this.#isLeaving && this.size === 0) this.#socket.end();
    });
  }
}

const noBytes = Buffer.alloc(0);

/** Returns the whole body, which usually has one part. */
const bodyOf = ({ parts }: RequestStream): Buffer => (parts.length === 1 ? parts[0]! : Buffer.concat(parts));
