import type { TLSSocket } from 'node:tls';
import { InFlight } from '../../base/in-flight.ts';
import type { Clock } from '../../base/clock.ts';
import { headerBytes } from '../../base/http/header-bytes.ts';
import { messageOf } from '../../base/message-of.ts';
import { Connection, streamIdMax, type ServedStream, type StreamTable } from '../../wire/http2/connection.ts';
import { errorCode, protocolError, StreamError } from '../../wire/http2/frame.ts';
import type { ReceivingStream } from '../../wire/http2/frame-writer.ts';
import type { DecodedBlock } from '../../wire/http2/head-cache.ts';
import type { HeaderField, HeaderFields } from '../../wire/http2/hpack.ts';
import { SendingStream } from '../../wire/http2/sending-stream.ts';
import { AnswerBody } from './answer-body.ts';
import { NotSentError, type HttpAnswer, type HttpRequest } from './http-exchange.ts';
import { RequestWriter } from './request-writer.ts';

/** idle connections close after this time */
export const keepAliveMs = 30_000;
/**
 * The flow-control window, which is big enough to receive a large list without stalls.
 * Each stream has its own, so that a slow reader does not delay others.
 */
const streamWindow = 1024 * 1024;
const headerListBytesMax = 256 * 1024;

/** The client side of one HTTP/2 stream: a request and its response. */
class Exchange extends SendingStream implements ServedStream, ReceivingStream {
  readonly body: AnswerBody;
  /** Always false, because the connection forgets an exchange as soon as the response has ended. */
  readonly halfClosed = false;
  owedBytes = 0;
  /** The callbacks of the caller that waits for the response headers; undefined once they have arrived. */
  waiting: { answer(head: AnswerHead): void; fail(error: Error): void } | undefined;
  stopListening = (): void => {};

  constructor(id: number, sendWindow: number, connection: { taken(e: Exchange): void; cancel(e: Exchange): void }) {
    super(id, sendWindow);
    this.body = new AnswerBody({ taken: () => connection.taken(this), left: () => connection.cancel(this) });
  }

  get backlogBytes(): number {
    return this.body.backlogBytes;
  }

  /**
   * Rejects the pending response with the error. If the headers have already arrived, the body's reader gets the error.
   */
  fail(error: Error): void {
    this.waiting?.fail(error);
    this.body.end(error);
  }
}

interface AnswerHead {
  readonly statusCode: number;
  /** keyed by lower-case name; several values are joined by commas */
  readonly headers: Readonly<Record<string, string>>;
}

/** Reads the first header block of a response. Throws StreamError if it has no status. */
function answerHead(streamId: number, fields: HeaderFields): AnswerHead {
  const headers: Record<string, string> = Object.create(null) as Record<string, string>;
  for (let i = 0; i < fields.length; i += 2) {
    const name = fields[i] ?? '';
    const value = fields[i + 1] ?? '';
    headers[name] = name in headers ? `${headers[name]}, ${value}` : value;
  }
  const statusCode = Number(headers[':status']);
  if (!Number.isInteger(statusCode))
    throw new StreamError(streamId, errorCode.protocolError, 'the response has no status');
  return { statusCode, headers };
}

/** An HTTP/2 client connection that carries concurrent requests. */
export class RequestConnection implements StreamTable<Exchange, AnswerHead> {
  /**
   * Since when the client waits for data; Infinity if it expects none. Only data from the server ends the wait, so the
   * silence adds up over requests that time out one after another.
   */
  silentSinceMs = Infinity;
  readonly #clock: Clock;
  readonly #socket: TLSSocket;
  readonly #authority: string;
  readonly #writer: RequestWriter<Exchange>;
  readonly #connection: Connection<Exchange, AnswerHead>;
  readonly #exchanges = new InFlight<number, Exchange>();
  /** called when the next data arrives from the server, or with an error if none will come */
  #listeners: ((error?: Error) => void)[] = [];
  #isClosing = false;

  /** `socket` must already be connected to a server that speaks HTTP/2. */
  constructor(socket: TLSSocket, authority: string, clock: Clock) {
    this.#clock = clock;
    this.#socket = socket;
    this.#authority = authority;
    this.#writer = new RequestWriter(socket);
    this.#connection = new Connection(socket, {
      writer: this.#writer,
      streams: this,
      readHead: answerHead,
      nowMs: () => clock.monotonicMs(),
      onGoAway: (lastStreamId) => this.#goAway(lastStreamId),
      concurrentStreamsMax: 0,
      streamWindow,
      headerListBytesMax,
    });
    socket.on('data', (chunk: Buffer) => {
      this.#connection.receive(chunk);
      this.silentSinceMs = this.size > 0 ? this.#connection.heardAtMs : Infinity;
      this.#notifyListeners();
    });
    socket.on('drain', () => this.#connection.drained());
    socket.on('error', (error) => this.#connection.lost(messageOf(error)));
    socket.on('close', () => this.#connection.lost());
    socket.setTimeout(keepAliveMs).on('timeout', () => {
      if (this.size === 0) this.#closeSoon();
    });
    socket.unref();
  }

  /** Resolves when the server has sent its settings, which limit the number of concurrent requests. */
  async ready(): Promise<this> {
    while (!this.#connection.started) await this.#waitForData();
    return this;
  }

  /** True if the connection is open and the server accepts another concurrent request. */
  get hasRoom(): boolean {
    return !this.#isClosing && this.#connection.hasRoom;
  }

  /** Sends a ping, which costs the server much less than a request. Resolves when any data arrives. */
  ping(): Promise<void> {
    this.#connection.ping();
    return this.#waitForData();
  }

  destroy(why = 'this client has ended the connection'): void {
    this.cancelAll(why);
    this.#socket.destroy();
  }

  send({ method, path, headers, body, signal }: HttpRequest): Promise<HttpAnswer> {
    const content = body === undefined ? undefined : Buffer.from(body);
    const fields: HeaderField[] = [
      [':method', method],
      [':scheme', 'https'],
      [':authority', this.#authority],
      [':path', path],
      ...Object.entries(headers).flatMap(([name, value]) =>
        [value].flat().map((each) => [name, headerBytes(each)] as const),
      ),
    ];
    if (content !== undefined) fields.push(['content-length', `${content.length}`]);
    const exchange = new Exchange(this.#connection.nextStreamId(), this.#writer.windows.initial, this);
    if (exchange.id >= streamIdMax) this.#isClosing = true;
    if (this.#exchanges.size === 0) this.#socket.ref();
    this.#exchanges.set(exchange.id, exchange);
    if (this.silentSinceMs === Infinity) this.silentSinceMs = this.#clock.monotonicMs();
    const abort = (): void => {
      this.cancel(exchange);
      exchange.fail(signal.reason as Error);
    };
    signal.addEventListener('abort', abort, { once: true });
    exchange.stopListening = () => signal.removeEventListener('abort', abort);
    this.#writer.request(exchange, fields, content);
    return new Promise((resolve, reject) => {
      exchange.waiting = { answer: (head) => resolve({ body: exchange.body, ...head }), fail: reject };
    });
  }

  /** Replenishes the flow-control window after the reader has consumed a chunk of the body. */
  taken(exchange: Exchange): void {
    if (this.#exchanges.has(exchange.id)) this.#writer.giveBack(exchange, streamWindow);
  }

  /** Resets the stream, because the caller does not want the rest of the response. */
  cancel(exchange: Exchange): void {
    if (!this.#exchanges.has(exchange.id)) return;
    this.#writer.reset(exchange.id, errorCode.cancel);
    this.#forget(exchange);
  }

  // The methods below implement StreamTable, and `#connection` calls them.

  get size(): number {
    return this.#exchanges.size;
  }

  get(streamId: number): Exchange | undefined {
    return this.#exchanges.get(streamId);
  }

  values(): Iterable<Exchange> {
    return this.#exchanges.values();
  }

  open(): never {
    throw protocolError('a server opens no streams');
  }

  receive(exchange: Exchange, data: Buffer, frameBytes: number, endStream: boolean): void {
    if (data.length > 0) exchange.body.add(data);
    if (endStream) {
      this.#finish(exchange);
      return;
    }
    exchange.owedBytes += frameBytes;
    this.#writer.giveBack(exchange, streamWindow);
  }

  headers(exchange: Exchange, block: DecodedBlock<AnswerHead>, endStream: boolean): void {
    const { waiting } = exchange;
    // later header blocks are trailers
    if (waiting !== undefined) {
      const head = block.head(exchange.id);
      if (head.statusCode < 200) return; // an interim response; the final one follows
      exchange.waiting = undefined;
      waiting.answer(head);
    }
    if (endStream) this.#finish(exchange);
  }

  drop(exchange: Exchange, code: number): void {
    this.#forget(exchange);
    const error = new Error(`the response is incomplete: the server closed the stream with error code ${code}`);
    exchange.fail(code === errorCode.refusedStream && exchange.waiting ? new NotSentError(error) : error);
  }

  cancelAll(why = 'the connection closed before the response was complete'): void {
    this.#isClosing = true;
    for (const exchange of this.#exchanges.values()) {
      this.#forget(exchange);
      exchange.fail(new Error(why));
    }
    this.#notifyListeners(new Error(why));
  }

  #finish(exchange: Exchange): void {
    // the response is complete, so stop sending the request body if part of it is still queued
    if (exchange.outbound.length > 0) this.#writer.reset(exchange.id, errorCode.cancel);
    this.#forget(exchange);
    exchange.body.end();
  }

  #forget(exchange: Exchange): void {
    this.#exchanges.delete(exchange.id);
    this.#writer.windows.forget(exchange);
    exchange.dropOutbound();
    exchange.stopListening();
    if (this.#exchanges.size > 0) return;
    this.#socket.unref();
    if (this.#isClosing) this.#closeSoon();
  }

  /** Handles GOAWAY: the server ignores streams above `lastStreamId`, so their requests fail with NotSentError. */
  #goAway(lastStreamId: number): void {
    this.#isClosing = true;
    for (const exchange of this.#exchanges.values()) {
      if (exchange.id <= lastStreamId) continue;
      this.#forget(exchange);
      exchange.fail(new NotSentError(new Error('the server is going away')));
    }
    if (this.#exchanges.size === 0) this.#closeSoon();
  }

  #closeSoon(): void {
    this.#isClosing = true;
    this.#socket.destroySoon();
  }

  #waitForData(): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#socket.destroyed) reject(new Error('the server hung up'));
      else this.#listeners.push((error) => (error === undefined ? resolve() : reject(error)));
    });
  }

  #notifyListeners(error?: Error): void {
    const listeners = this.#listeners;
    this.#listeners = [];
    for (const listener of listeners) listener(error);
  }
}
