import { messageOf } from '../../../base/message-of.ts';
import type { HeaderFields } from '../../http2/hpack.ts';
import { fieldOf } from '../../http2/request-head.ts';
import { SendingStream } from '../../http2/sending-stream.ts';
import {
  GrpcError,
  grpcCode,
  type GrpcCode,
  type Method,
  type ServerStream,
  asGrpcError,
  cancelledError,
} from '../server.ts';
import { MessageAssembler, PartsAssembler, type RequestAssembler } from './message-assembler.ts';
import { MessageQueue } from './message-queue.ts';
import type { CallHead } from './call-head.ts';
import { streamWindow } from './call-settings.ts';

/** The connection's methods that a call needs. */
export interface CallOutlet {
  readonly peer: string;
  readonly peerCommonName: string | undefined;
  /** sends one message that consists of `parts` */
  send(call: Call, parts: readonly Uint8Array[]): void;
  /** called when the handler has read a message, so that the client may send more */
  taken(call: Call): void;
  /** discards the responses and the status that wait for flow control */
  dropUnsent(call: Call): void;
  finish(call: Call, code: GrpcCode, message: string): void;
}

/** What is known about a call once its headers have arrived. */
export interface CallRequest {
  /** the called method; its path is '' for plain HTTP */
  readonly method: Method;
  readonly head: CallHead;
  readonly headers: HeaderFields;
  /** a time of the monotonic clock */
  readonly deadlineMs: number;
  readonly maxRequestBytes: number;
}

/**
 * One call from its headers to its trailers. The fields below are for the connection; handlers see only a ServerStream.
 */
export class Call extends SendingStream implements ServerStream<unknown, unknown> {
  readonly method: Method;
  /** true for a plain HTTP request, which is handled like a unary call */
  readonly plain: boolean;
  /** the remaining bytes of the request, if the client announced its length */
  bytesToCome: number;
  /** a time of the monotonic clock */
  readonly deadlineMs: number;
  /** how many bytes the client may still send */
  receiveWindow = streamWindow;
  /** received bytes that are not yet acknowledged with a window update */
  owedBytes = 0;
  /** the bytes received so far of an incomplete message; the connection limits the total across its calls */
  pendingBytes = 0;
  /** true if the client has finished its request */
  halfClosed = false;
  headersSent = false;
  /** true after the trailers or a reset, so that nothing more may be sent */
  closed = false;
  /** set when the call has finished. The trailers carry it, after all queued responses */
  status: { readonly code: GrpcCode; readonly message: string } | undefined;
  /** the request of a unary call, until the handler runs */
  unaryRequest: Buffer | undefined;
  readonly #outlet: CallOutlet;
  readonly #request: CallRequest;
  #assembler: RequestAssembler | undefined;
  #queue: MessageQueue<unknown> | undefined;
  #abort: AbortController | undefined;
  #cancelled = false;

  constructor(outlet: CallOutlet, id: number, request: CallRequest, sendWindow: number) {
    super(id, sendWindow);
    this.#outlet = outlet;
    this.method = request.method;
    this.deadlineMs = request.deadlineMs;
    this.plain = request.method.path === '';
    this.bytesToCome = request.head.contentLength ?? Infinity;
    this.#request = request;
  }

  /** Created on first use, because most requests arrive whole in one frame and need no assembler. */
  get assembler(): RequestAssembler {
    const { maxRequestBytes, head } = this.#request;
    this.#assembler ??= this.plain ? new PartsAssembler() : new MessageAssembler(maxRequestBytes, head.encoding);
    return this.#assembler;
  }

  /** True if no part of the request body has arrived. */
  get isFresh(): boolean {
    return this.#assembler === undefined;
  }

  metadata(name: string): string | undefined {
    return fieldOf(this.#request.headers, name);
  }

  get peer(): string {
    return this.#outlet.peer;
  }

  get peerCommonName(): string | undefined {
    return this.#outlet.peerCommonName;
  }

  get signal(): AbortSignal {
    if (this.#abort === undefined) {
      this.#abort = new AbortController();
      if (this.#cancelled) this.#abort.abort(cancelledError());
    }
    return this.#abort.signal;
  }

  /** The bytes of messages that the handler has not read. */
  get backlogBytes(): number {
    return this.#queue?.bytes ?? 0;
  }

  get requests(): MessageQueue<unknown> {
    this.#queue ??= new MessageQueue(() => this.#outlet.taken(this));
    return this.#queue;
  }

  send(message: unknown): boolean {
    if (this.closed || this.status !== undefined) return true;
    this.#outlet.send(this, encoded(this.method, message));
    return this.hasRoom;
  }

  /** Aborts the handler's signal, because the client no longer waits for a response. */
  abort(): void {
    if (this.#cancelled || this.closed) return;
    this.#cancelled = true;
    this.#abort?.abort(cancelledError());
  }

  /** Called if the connection is gone. */
  cancel(): void {
    this.abort();
    this.close();
  }

  close(): void {
    this.closed = true;
    this.#queue?.end();
    this.dropOutbound();
  }

  /** Runs the handler. */
  run(): void {
    const { method } = this;
    try {
      if (method.kind === 'server-stream') {
        this.requests.push(this.#decodedRequest(), 0);
        this.requests.end();
      }
      const result: unknown =
        method.kind === 'unary' ? method.handle(this.#decodedRequest(), this) : method.handle(this);
      if (result instanceof Promise) this.#finishLater(result);
      else this.#answer(result);
    } catch (error) {
      this.fail(error);
    }
  }

  /** Ends the call at once, because of a bad request or its deadline. Its handler may be running, and must stop. */
  refuse(error: unknown): void {
    this.abort();
    this.#outlet.dropUnsent(this);
    this.fail(error);
  }

  fail(error: unknown): void {
    const { code, message } = asGrpcError(error);
    this.#outlet.finish(this, code, message);
  }

  #decodedRequest(): unknown {
    const bytes = this.unaryRequest ?? emptyMessage;
    this.unaryRequest = undefined;
    return decoded(this.method, bytes);
  }

  #finishLater(result: Promise<unknown>): void {
    result.then(
      (answer) => this.#answer(answer),
      (error: unknown) => this.fail(error),
    );
  }

  #answer(result: unknown): void {
    if (this.closed) return;
    try {
      if (this.method.kind === 'unary') this.#outlet.send(this, encoded(this.method, result));
      this.#outlet.finish(this, grpcCode.ok, '');
    } catch (error) {
      this.fail(error);
    }
  }
}

const emptyMessage = Buffer.alloc(0);

const encoded = ({ response }: Method, message: unknown): readonly Uint8Array[] =>
  response.encodeParts?.(message) ?? [response.encode(message)];

export function decoded(method: Method, bytes: Buffer): unknown {
  try {
    return method.request.decode(bytes);
  } catch (error) {
    throw new GrpcError(grpcCode.internal, `grpc: failed to unmarshal the received message: ${messageOf(error)}`);
  }
}
