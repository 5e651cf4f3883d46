import { InFlight } from '../../../base/in-flight.ts';
import type { StreamTable } from '../../http2/connection.ts';
import { errorCode, StreamError } from '../../http2/frame.ts';
import type { DecodedBlock } from '../../http2/head-cache.ts';
import type { HeaderFields } from '../../http2/hpack.ts';
import { checkTrailers } from '../../http2/request-head.ts';
import { GrpcError, grpcCode, type GrpcCode, type HttpHandler, type Method } from '../server.ts';
import type { AnswerWriter } from './answer-writer.ts';
import { Call, decoded, type CallOutlet } from './call.ts';
import type { CallHead } from './call-head.ts';
import { streamWindow } from './call-settings.ts';
import { wholeMessage } from './message-assembler.ts';
import { plainMethod, type PlainHead } from './plain-http.ts';

/** The maximum total size of partly received messages on one connection. */
const assemblingBytesMax = 64 * 1024 * 1024;
/**
 * We refuse a client's new calls if more than this many response bytes are queued for it and it has stopped reading. A
 * client that keeps reading, such as one with a large range response, is limited only by `queuedBytesHardMax`.
 */
const queuedBytesMax = 32 * 1024 * 1024;
const queuedBytesHardMax = 1024 * 1024 * 1024;
/**
 * We assume that a client has stopped reading if it reads nothing during this many checks by `expire` (about 2 s). We
 * count checks rather than time, so that a pause of the server is not blamed on the client.
 */
const idleChecksMax = 20;

export interface CallTableOptions {
  readonly methods: ReadonlyMap<string, Method>;
  readonly maxRequestBytes: number;
  readonly nowMs: () => number;
  /** answers requests that are not gRPC */
  readonly http: HttpHandler;
  readonly peerCommonName: () => string | undefined;
  readonly encrypted: boolean;
  readonly maxConcurrentCalls: number;
  /** called with the deadline of a new call */
  readonly onDeadline: (atMs: number) => void;
}

const takesStream = ({ method: { kind } }: Call): boolean => kind === 'bidi-stream' || kind === 'client-stream';

/** The calls of one connection. */
export class CallTable implements CallOutlet, StreamTable<Call, CallHead> {
  readonly peer: string;
  readonly #options: CallTableOptions;
  readonly #writer: AnswerWriter;
  readonly #calls = new InFlight<number, Call>();
  #assemblingBytes = 0;
  #ended = false;
  #wentOutBytes = 0;
  /** the number of consecutive checks in which the client had read nothing */
  #idleChecks = 0;

  constructor(options: CallTableOptions, writer: AnswerWriter, peer: string) {
    this.#options = options;
    this.#writer = writer;
    this.peer = peer;
  }

  get peerCommonName(): string | undefined {
    return this.#options.peerCommonName();
  }

  get size(): number {
    return this.#calls.size;
  }

  /** The size of incomplete requests, and of the responses that the client has stopped reading. */
  get heldBytes(): number {
    return this.#assemblingBytes + (this.#idleChecks > idleChecksMax ? this.#writer.windows.queuedBytes : 0);
  }

  get(streamId: number): Call | undefined {
    return this.#calls.get(streamId);
  }

  values(): Iterable<Call> {
    return this.#calls.values();
  }

  /** Called if the connection is gone. */
  cancelAll(): void {
    this.#ended = true;
    for (const call of this.#calls.values()) call.cancel();
    this.#calls.clear();
  }

  /** Ends calls whose deadline has passed. Returns the time of the next check, or Infinity. */
  expire(nowMs: number): number {
    const { wentOutBytes, queuedBytes } = this.#writer.windows;
    if (queuedBytes === 0 || wentOutBytes !== this.#wentOutBytes) this.#idleChecks = 0;
    else this.#idleChecks++;
    this.#wentOutBytes = wentOutBytes;
    // while responses are queued, ask for the next check as soon as the timer allows, to see if the client reads them
    let nextMs = queuedBytes > 0 ? nowMs : Infinity;
    for (const call of this.#calls.values()) {
      if (call.deadlineMs > nowMs) nextMs = Math.min(nextMs, call.deadlineMs);
      else call.refuse(new GrpcError(grpcCode.deadlineExceeded, 'context deadline exceeded'));
    }
    return nextMs;
  }

  send(call: Call, parts: readonly Uint8Array[]): void {
    if (call.closed || this.#ended) return;
    if (!call.plain) this.#writer.send(call, parts);
    else if (call.headersSent) this.#writer.sendPlain(call, parts[0]!);
    else this.#writer.sendPlainHead(call, parts[0] as unknown as PlainHead);
  }

  dropUnsent(call: Call): void {
    this.#writer.windows.forget(call);
    call.dropOutbound();
    call.status = undefined;
  }

  finish(call: Call, code: GrpcCode, message: string): void {
    if (call.closed || call.status !== undefined || this.#ended) return;
    if (!call.plain || code === grpcCode.ok) this.#writer.finish(call, code, message);
    else {
      // plain HTTP has no trailers with a status, so a reset is the only way to report the error
      this.#writer.reset(call.id, errorCode.internalError);
      this.drop(call);
    }
  }

  taken(call: Call): void {
    if (!call.closed && !call.halfClosed) call.receiveWindow += this.#writer.giveBack(call, streamWindow);
  }

  /** Called after the last frame of a call. */
  done(call: Call): void {
    this.#assemblingBytes -= call.pendingBytes;
    call.pendingBytes = 0;
    this.#calls.delete(call.id);
    call.close();
  }

  /** Aborts a call after the client or the server has reset its stream. */
  drop(call: Call): void {
    this.#writer.windows.forget(call);
    call.abort();
    this.done(call);
  }

  /** Handles a DATA frame. `frameBytes` is its size with padding, which counts against the flow-control window. */
  receive(call: Call, data: Buffer, frameBytes: number, end: boolean): void {
    call.receiveWindow -= frameBytes;
    if (call.receiveWindow < 0) {
      throw new StreamError(call.id, errorCode.flowControlError, 'DATA exceeds the flow-control window of the stream');
    }
    call.bytesToCome -= data.length;
    if (call.bytesToCome < 0) throw wrongLength(call);
    if (end && this.#runWhole(call, data)) return;
    this.#receiveData(call, data);
    if (call.closed) return;
    if (end) this.#endOfRequest(call);
    else {
      call.owedBytes += frameBytes;
      this.taken(call);
    }
  }

  /** The fast path: runs a unary call whose request is one message in one frame. Returns false for other calls. */
  #runWhole(call: Call, data: Buffer): boolean {
    const mayBeWhole =
      !call.plain &&
      call.method.kind === 'unary' &&
      call.isFresh &&
      (call.bytesToCome === 0 || call.bytesToCome === Infinity);
    const message = mayBeWhole ? wholeMessage(data) : undefined;
    if (message === undefined || message.length > this.#options.maxRequestBytes) return false;
    call.halfClosed = true;
    call.unaryRequest = message;
    call.run();
    return true;
  }

  #receiveData(call: Call, data: Buffer): void {
    if (data.length === 0 || call.status !== undefined) return;
    const { assembler } = call;
    try {
      assembler.add(data, (message) => this.#onMessage(call, message));
    } catch (error) {
      call.refuse(error);
      return;
    }
    this.#assemblingBytes += assembler.pendingBytes - call.pendingBytes;
    call.pendingBytes = assembler.pendingBytes;
    if (this.#assemblingBytes > assemblingBytesMax) {
      call.refuse(new GrpcError(grpcCode.resourceExhausted, 'grpc: too many unfinished requests on this connection'));
    }
  }

  #onMessage(call: Call, message: Buffer): void {
    if (call.closed) return;
    if (takesStream(call)) call.requests.push(decoded(call.method, message), message.length);
    else if (call.unaryRequest === undefined) call.unaryRequest = message;
    // like grpc-go, ignore any further messages of a unary request
  }

  #endOfRequest(call: Call): void {
    if (call.bytesToCome > 0 && call.bytesToCome !== Infinity) throw wrongLength(call);
    call.halfClosed = true;
    const whole = call.assembler.end();
    if (takesStream(call) && !whole) call.refuse(new GrpcError(grpcCode.internal, 'unexpected EOF'));
    else if (!takesStream(call) && call.unaryRequest === undefined) {
      // the same error messages as grpc-go
      call.refuse(new GrpcError(grpcCode.unknown, whole ? 'EOF' : 'unexpected EOF'));
    } else if (takesStream(call)) call.requests.end();
    else call.run();
  }

  headers(call: Call, { fields }: DecodedBlock<CallHead>, endStream: boolean): void {
    const { id } = call;
    if (call.halfClosed) throw new StreamError(id, errorCode.streamClosed, 'HEADERS after the end of the stream');
    if (!endStream) throw new StreamError(id, errorCode.protocolError, 'trailers must end the stream');
    checkTrailers(id, fields);
    this.#endOfRequest(call);
  }

  open(id: number, head: CallHead, headers: HeaderFields, endStream: boolean): void {
    if (this.#calls.size >= this.#options.maxConcurrentCalls || this.#isClogged()) {
      throw new StreamError(id, errorCode.refusedStream, 'too many calls, or the client does not read its responses');
    }
    if (!head.isGrpc) {
      this.#begin(id, plainMethod(this.#options, head, headers), head, headers, endStream);
      return;
    }
    const method = this.#options.methods.get(head.path);
    if (method === undefined) {
      this.#writer.refuse(id, grpcCode.unimplemented, unknownMethod(this.#options.methods, head.path), endStream);
      return;
    }
    this.#begin(id, method, head, headers, endStream);
  }

  #isClogged(): boolean {
    const { queuedBytes } = this.#writer.windows;
    if (queuedBytes <= queuedBytesMax) return false;
    return queuedBytes > queuedBytesHardMax || this.#idleChecks > idleChecksMax;
  }

  #begin(id: number, method: Method, head: CallHead, headers: HeaderFields, endStream: boolean): void {
    const { maxRequestBytes, nowMs } = this.#options;
    const plain = method.path === '';
    const deadlineMs = plain || head.timeoutMs === undefined ? Infinity : nowMs() + head.timeoutMs;
    if (deadlineMs !== Infinity) this.#options.onDeadline(deadlineMs);
    const call = new Call(
      this,
      id,
      { method, head, headers, deadlineMs, maxRequestBytes },
      this.#writer.windows.initial,
    );
    this.#calls.set(id, call);
    if (takesStream(call)) call.run();
    if (endStream) this.#endOfRequest(call);
  }
}

/** Returns grpc-go's error message for an unknown method. */
function unknownMethod(methods: ReadonlyMap<string, Method>, path: string): string {
  const [, service, name] = /^\/(.+)\/([^/]*)$/.exec(path) ?? [];
  if (service === undefined) return `malformed method name: ${JSON.stringify(path)}`;
  for (const known of methods.keys()) {
    if (known.startsWith(`/${service}/`)) return `unknown method ${name} for service ${service}`;
  }
  return `unknown service ${service}`;
}

const wrongLength = ({ id }: Call): StreamError =>
  new StreamError(id, errorCode.protocolError, 'the body length differs from content-length');
