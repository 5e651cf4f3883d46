/**
 * The interface for handlers of gRPC services. It is independent of the HTTP/2 implementation. The code that creates a
 * server chooses an implementation, such as grpc-js-server.ts.
 */

import { messageOf } from '../../base/message-of.ts';
import type { TlsSettings } from './tls.ts';

/** gRPC status codes. https://grpc.github.io/grpc/core/md_doc_statuscodes.html */
export const grpcCode = {
  ok: 0,
  cancelled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  alreadyExists: 6,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  aborted: 10,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  dataLoss: 15,
  unauthenticated: 16,
} as const;
export type GrpcCode = (typeof grpcCode)[keyof typeof grpcCode];

/** An error with a gRPC status, thrown by handlers. The client gets `message` unchanged. */
export class GrpcError extends Error {
  override name = 'GrpcError';
  readonly code: GrpcCode;
  constructor(code: GrpcCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** The status that a client gets for a handler's error. */
export const asGrpcError = (error: unknown): GrpcError =>
  error instanceof GrpcError ? error : new GrpcError(grpcCode.unknown, messageOf(error));
export const cancelledError = (): GrpcError => new GrpcError(grpcCode.cancelled, 'context canceled');
export const tooLarge = (length: number | string, max: number): GrpcError =>
  new GrpcError(grpcCode.resourceExhausted, `grpc: received message larger than max (${length} vs. ${max})`);

export interface CallContext {
  /** returns the first value of a request metadata entry; `name` must be in lower case */
  metadata(name: string): string | undefined;
  /** aborted when the client cancels, its deadline passes, or the connection closes */
  readonly signal: AbortSignal;
  readonly peer: string;
  /** common name of the client's verified certificate */
  readonly peerCommonName: string | undefined;
}

export interface MessageCodec<T> {
  decode(bytes: Uint8Array): T;
  encode(message: T): Uint8Array;
  /** returns the same bytes in parts, so that a server can send a large response without copying it */
  encodeParts?(message: T): readonly Uint8Array[];
}

/** The server's half of a streaming call. */
export interface ServerStream<Req, Res> extends CallContext {
  /** requests in order; ends when the client half-closes */
  readonly requests: AsyncIterable<Req>;
  /** returns false if the transport's buffer is full; then wait for `drained` */
  send(message: Res): boolean;
  drained(): Promise<void>;
}

export type UnaryHandler<Req, Res> = (request: Req, call: CallContext) => Res | Promise<Res>;
/** The call ends with OK if the promise resolves, and with the error's code if it rejects. */
export type StreamHandler<Req, Res> = (stream: ServerStream<Req, Res>) => Promise<void>;

interface MethodBase<Req, Res> {
  /** `/etcdserverpb.KV/Range` */
  readonly path: string;
  readonly request: MessageCodec<Req>;
  readonly response: MessageCodec<Res>;
}
export interface UnaryMethod<Req, Res> extends MethodBase<Req, Res> {
  readonly kind: 'unary';
  readonly handle: UnaryHandler<Req, Res>;
}
export interface StreamMethod<Req, Res> extends MethodBase<Req, Res> {
  /** the handler has the same signature for all three kinds */
  readonly kind: 'server-stream' | 'client-stream' | 'bidi-stream';
  readonly handle: StreamHandler<Req, Res>;
}
export type Method = UnaryMethod<any, any> | StreamMethod<any, any>;

/** A non-gRPC HTTP request on the gRPC port, for health, metrics or the JSON gateway. */
export interface HttpRequest {
  readonly method: string;
  /** the path with the query */
  readonly path: string;
  /** returns the first value of a header; `name` must be in lower case */
  header(name: string): string | undefined;
  /** the chunks of the body as they arrive, with backpressure: the client is blocked until you read them */
  readonly parts: AsyncIterable<Uint8Array>;
  /** aborted when the client disconnects */
  readonly signal: AbortSignal;
  readonly peer: string;
  /** true if the request came over TLS */
  readonly encrypted: boolean;
  readonly peerCommonName: string | undefined;
}
export interface HttpAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /**
   * The whole body, or an iterable of chunks, which are sent with backpressure. The handler must end the iterable when
   * the request's signal is aborted.
   */
  readonly body: Uint8Array | AsyncIterable<Uint8Array>;
}
/** Handles plain HTTP. Errors become status 500; a GrpcError with resourceExhausted becomes 413. */
export type HttpHandler = (request: HttpRequest) => HttpAnswer | Promise<HttpAnswer>;

export interface ConnectionLimits {
  /** the maximum number of concurrent calls on one connection */
  readonly maxConcurrentCalls?: number;
  /** the server pings a client that has been silent for this long; 0 for never; default 2 h */
  readonly keepAliveMs?: number;
  /** the server disconnects a client that does not answer a ping within this time; default 20 s */
  readonly keepAliveAnswerMs?: number;
}

export interface GrpcServerOptions {
  /** `http://127.0.0.1:2379`, `https://…` or `unix:///run/x.sock` */
  readonly urls: readonly string[];
  readonly methods: readonly Method[];
  /** required for https URLs */
  readonly tls?: TlsSettings;
  /** called for connections with a refused certificate or a failed handshake */
  readonly onRefused?: (remote: string, reason: string) => void;
  /** If set, the server refuses connections while file descriptors are scarce, and reports that to this callback. */
  readonly onOverload?: (reason: string) => void;
  readonly limits?: ConnectionLimits;
  /** the maximum size of a request; a larger one gets ResourceExhausted; default 4 MiB */
  readonly maxRequestBytes?: number;
  /** handles requests that are not gRPC; default: status 415 */
  readonly http?: HttpHandler;
}

export interface Traffic {
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

export interface GrpcServer {
  /** the actual ports in the order of `urls`; 0 for a unix socket */
  readonly ports: readonly number[];
  /** the traffic of all connections since the start; absent if unknown */
  traffic?(): Traffic;
  /** waits up to `graceMs` for running calls, then cancels them */
  close(graceMs?: number): Promise<void>;
}
