import { systemClock } from '../../../base/clock.ts';
import { DeadlineTimer } from '../../../base/time/deadline-timer.ts';
import type { CallerStream, StreamListener } from '../in-process.ts';
import { grpcCode, type GrpcError } from '../server.ts';
import type { ClientTls } from '../tls.ts';
import { callBlock } from './call-head.ts';
import { CallError, ClientConnection } from './client-connection.ts';
import { openSocket, type Dial } from './client-socket.ts';
import { MessageQueue } from './message-queue.ts';

/** The value of the grpc-timeout header may have at most eight digits. */
const timeoutMax = 99_999_999;
/** The maximum number of cached header blocks. There is one block for each combination of method and timeout. */
const blocksMax = 64;

function grpcTimeout(timeoutMs: number): string {
  const seconds = `${Math.min(timeoutMax, Math.ceil(timeoutMs / 1000))}S`;
  return timeoutMs <= timeoutMax ? `${Math.ceil(timeoutMs)}m` : seconds;
}

/** Listens to the stream of a unary call, and settles the call's promise with the response or the error. */
class UnaryAnswer implements StreamListener {
  readonly #resolve: (answer: Uint8Array) => void;
  readonly #reject: (error: GrpcError) => void;
  #answer: Uint8Array | undefined;

  constructor(resolve: (answer: Uint8Array) => void, reject: (error: GrpcError) => void) {
    this.#resolve = resolve;
    this.#reject = reject;
  }

  message(bytes: Uint8Array): void {
    this.#answer = bytes;
  }

  ended(error: GrpcError | undefined): void {
    if (error !== undefined) this.#reject(error);
    else if (this.#answer !== undefined) this.#resolve(this.#answer);
    else this.#reject(new CallError(grpcCode.internal, 'the server ended the call without a response message'));
  }
}

/**
 * A client for one gRPC server, ours or any other. Like our server, it writes frames directly to the socket. The first
 * call opens a connection, and so does the first call after a disconnect.
 * When all connections have reached the server's limit of concurrent streams, the client opens another one.
 */
export class GrpcClient {
  readonly #url: string;
  readonly #tls: ClientTls | undefined;
  readonly #dial: Dial | undefined;
  readonly #blocks = new Map<string, Buffer>();
  readonly #connections = new Set<ClientConnection>();
  readonly #deadlines = new DeadlineTimer(systemClock, (nowMs) => this.#expire(nowMs));
  #closed = false;
  /** the total number of bytes received from the server, over all connections */
  receivedBytes = 0;

  /** `url` is `http://h:1`, `https://h:1` or `unix:///run/s.sock`. */
  constructor(url: string, tls?: ClientTls, dial?: Dial) {
    this.#url = url;
    this.#tls = tls;
    this.#dial = dial;
  }

  /** Makes a call. Rejects with a CallError, whose code is DeadlineExceeded if `timeoutMs` has passed. */
  unary(
    path: string,
    request: Uint8Array,
    timeoutMs: number,
    metadata?: Readonly<Record<string, string>>,
  ): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const connection = this.#connected();
      const deadlineMs = systemClock.monotonicMs() + timeoutMs;
      const block = this.#blockOf(path, metadata, grpcTimeout(timeoutMs));
      const call = connection.begin(block, new UnaryAnswer(resolve, reject), deadlineMs);
      connection.send(call, request, true);
      this.#deadlines.expect(deadlineMs);
    });
  }

  stream(path: string, metadata: Readonly<Record<string, string>>, listener: StreamListener): CallerStream {
    const connection = this.#connected();
    const call = connection.begin(this.#blockOf(path, metadata), listener, Infinity);
    return {
      write: (request) => connection.send(call, request, false),
      end: () => connection.endRequests(call),
      cancel: () => connection.cancel(call),
    };
  }

  /**
   * Makes a call with a streamed response, and yields its messages. The server sends them only as fast as they are
   * read. Ends when `signal` aborts, and rejects with a GrpcError if the call fails.
   */
  async *serverStream(
    path: string,
    request: Uint8Array,
    { metadata = {}, signal }: { metadata?: Readonly<Record<string, string>>; signal?: AbortSignal } = {},
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const connection = this.#connected();
    const queue = new MessageQueue<Uint8Array>(() => connection.taken(call));
    let failure: GrpcError | undefined;
    const call = connection.begin(
      this.#blockOf(path, metadata),
      {
        message: (bytes) => queue.push(bytes, bytes.length),
        ended(error) {
          failure = error;
          queue.end();
        },
        get backlogBytes() {
          return queue.bytes;
        },
      },
      Infinity,
    );
    connection.send(call, request, true);
    const stop = (): void => void queue.return();
    signal?.addEventListener('abort', stop, { once: true });
    if (signal?.aborted) stop();
    try {
      yield* queue;
      if (failure !== undefined && signal?.aborted !== true) throw failure;
    } finally {
      signal?.removeEventListener('abort', stop);
      connection.cancel(call);
    }
  }

  /** Ends all calls. */
  close(): void {
    this.#closed = true;
    this.#deadlines.stop();
    for (const connection of this.#connections) connection.destroy('the client was closed');
  }

  #connected(): ClientConnection {
    if (this.#closed) throw new CallError(grpcCode.cancelled, 'the client is closed', true);
    for (const connection of this.#connections) if (connection.hasRoom) return connection;
    const onClosed = (): void => void this.#connections.delete(connection);
    const onReceived = (bytes: number): void => void (this.receivedBytes += bytes);
    const connection = new ClientConnection(openSocket(this.#url, this.#tls, this.#dial), { onClosed, onReceived });
    this.#connections.add(connection);
    return connection;
  }

  /** Returns a call's header block. Blocks without metadata are cached, because there are few different ones. */
  #blockOf(path: string, metadata: Readonly<Record<string, string>> = {}, timeout = ''): Buffer {
    const make = (): Buffer => callBlock(this.#url, path, { ...(timeout && { 'grpc-timeout': timeout }), ...metadata });
    if (Object.keys(metadata).length > 0) return make();
    const key = `${timeout}${path}`;
    const known = this.#blocks.get(key);
    if (known !== undefined) return known;
    const block = make();
    if (this.#blocks.size >= blocksMax) this.#blocks.clear();
    this.#blocks.set(key, block);
    return block;
  }

  /** Ends calls whose deadline has passed. Returns the next deadline. */
  #expire(nowMs: number): number {
    let nextMs = Infinity;
    for (const connection of this.#connections) {
      // expire the calls a moment later: if this process was paused, their responses may be waiting in the socket
      if (connection.nextDeadlineMs(-Infinity) <= nowMs) systemClock.soon(() => connection.expire(nowMs));
      nextMs = Math.min(nextMs, connection.nextDeadlineMs(nowMs));
    }
    return nextMs;
  }
}
