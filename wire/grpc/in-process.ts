import { InFlight } from '../../base/in-flight.ts';
import { systemClock } from '../../base/clock.ts';
import { waitForExclusiveTurn } from '../../base/time/slices.ts';
import { MessageQueue } from './frames/message-queue.ts';
import { GrpcError, grpcCode, asGrpcError } from './server.ts';
import type { CallContext, GrpcServer, GrpcServerOptions, Method, ServerStream } from './server.ts';

/** Backpressure: each time a streaming handler has sent this much, it waits for the next turn of the event loop. */
const turnBytesMax = 256 * 1024;
/** A message of this size takes milliseconds to decode, so a batch that begins with one gets a turn of its own. */
const largeMessageBytes = 64 * 1024;

/** The caller's identity. Over a network, it would come from the connection and its client certificate. */
export interface Caller {
  readonly peer: string;
  readonly commonName: string | undefined;
}

/** Receives the events of a stream. No event arrives before the call that opens the stream has returned. */
export interface StreamListener {
  message(bytes: Uint8Array): void;
  /** called once. If `error` is undefined, the stream completed and all its messages were delivered */
  ended(error: GrpcError | undefined): void;
}

export interface CallerStream {
  write(request: Uint8Array): void;
  /** half-closes the stream */
  end(): void;
  cancel(): void;
}

const cut = (): GrpcError => new GrpcError(grpcCode.unavailable, 'the call was aborted');
const refused = (): GrpcError =>
  new GrpcError(grpcCode.unavailable, 'ECONNREFUSED: the server in this process is closed');

/** A handler's view of its caller. It creates the AbortSignal on demand, because most calls do not need one. */
class Context implements CallContext {
  readonly #caller: Caller;
  readonly #metadata: Readonly<Record<string, string>>;
  #controller: AbortController | undefined;
  protected over = false;

  constructor(caller: Caller, metadata: Readonly<Record<string, string>>) {
    this.#caller = caller;
    this.#metadata = metadata;
  }

  get peer(): string {
    return this.#caller.peer;
  }

  get peerCommonName(): string | undefined {
    return this.#caller.commonName;
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.over) this.#controller.abort(cut());
    }
    return this.#controller.signal;
  }

  metadata(name: string): string | undefined {
    return this.#metadata[name];
  }

  abort(): void {
    this.over = true;
    this.#controller?.abort(cut());
  }
}

/** A streaming call. One object serves as both the caller's and the handler's end. */
class Stream extends Context implements ServerStream<unknown, unknown>, CallerStream {
  readonly requests = new MessageQueue<unknown>();
  readonly #method: Method;
  readonly #listener: StreamListener;
  readonly #onOver: () => void;
  #outbound: Uint8Array[] = [];
  #end: { readonly error: GrpcError | undefined } | undefined;
  #turnBytes = 0;
  #turned: Promise<void> | undefined;

  constructor(
    caller: Caller,
    metadata: Record<string, string>,
    call: { method: Method; listener: StreamListener; onOver: () => void },
  ) {
    super(caller, metadata);
    this.#method = call.method;
    this.#listener = call.listener;
    this.#onOver = call.onOver;
  }

  write(request: Uint8Array): void {
    if (this.over) return;
    try {
      this.requests.push(this.#method.request.decode(request), request.length);
    } catch (error) {
      this.finish(asGrpcError(error));
    }
  }

  end(): void {
    this.requests.end();
  }

  cancel(): void {
    if (this.over) return;
    this.abort();
    this.requests.end();
    this.#outbound = [];
    this.#onOver();
  }

  send(message: unknown): boolean {
    if (this.over || this.#end !== undefined) return true;
    const bytes = this.#method.response.encode(message);
    this.#deliverSoon(bytes.length >= largeMessageBytes);
    this.#outbound.push(bytes);
    this.#turnBytes += bytes.length;
    if (this.#turnBytes < turnBytesMax) return true;
    this.#turned ??= new Promise((resolve) => {
      systemClock.soon(() => {
        this.#turnBytes = 0;
        this.#turned = undefined;
        resolve();
      });
    });
    return false;
  }

  drained(): Promise<void> {
    return this.#turned ?? Promise.resolve();
  }

  finish(error: GrpcError | undefined): void {
    if (this.over || this.#end !== undefined) return;
    this.#deliverSoon();
    this.#end = { error };
  }

  /** Calls the listener asynchronously, so that an error in the listener is not thrown into the handler. */
  #deliverSoon(isLarge = false): void {
    if (this.#outbound.length > 0) return;
    if (isLarge) void waitForExclusiveTurn().then(() => this.#deliver());
    else queueMicrotask(() => this.#deliver());
  }

  #deliver(): void {
    const messages = this.#outbound;
    this.#outbound = [];
    for (const bytes of messages) if (!this.over) this.#listener.message(bytes);
    if (this.over || this.#end === undefined) return;
    this.cancel();
    this.#listener.ended(this.#end.error);
  }
}

type Methods = ReadonlyMap<string, Method>;

/** Calls methods with encoded messages, but without a connection. */
class InProcessCalls {
  readonly #methods: Methods;
  readonly #caller: Caller;
  readonly #onClosed: () => void;
  readonly #cuts = new InFlight<() => void, () => void>();
  #closed = false;

  constructor(methods: Methods, caller: Caller, onClosed: () => void) {
    this.#methods = methods;
    this.#caller = caller;
    this.#onClosed = onClosed;
  }

  /** Returns the response. Rejects with a GrpcError if the call fails, or with DeadlineExceeded after `timeoutMs`. */
  unary(path: string, request: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      if (this.#closed) throw refused();
      const method = this.#find(path);
      if (method.kind !== 'unary') throw new GrpcError(grpcCode.internal, `${path} is a stream`);
      const context = new Context(this.#caller, {});
      const settle = (act: () => void): void => {
        if (!this.#cuts.delete(cutIt)) return;
        cancelTimer();
        act();
      };
      const giveUp = (error: GrpcError): void =>
        settle(() => {
          context.abort();
          reject(error);
        });
      const cutIt = (): void => giveUp(cut());
      const cancelTimer = systemClock.after(timeoutMs, () =>
        giveUp(new GrpcError(grpcCode.deadlineExceeded, 'context deadline exceeded')),
      );
      this.#cuts.set(cutIt, cutIt);
      const handled = (async (): Promise<Uint8Array> =>
        method.response.encode(await method.handle(method.request.decode(request), context)))();
      handled.then(
        (answer) => settle(() => resolve(answer)),
        (error: unknown) => settle(() => reject(asGrpcError(error))),
      );
    });
  }

  stream(path: string, metadata: Record<string, string>, listener: StreamListener): CallerStream {
    const method = this.#find(path);
    if (method.kind === 'unary') throw new GrpcError(grpcCode.internal, `${path} is not a stream`);
    const cutIt = (): void => stream.finish(this.#closed ? refused() : cut());
    const onOver = (): void => void this.#cuts.delete(cutIt);
    const stream = new Stream(this.#caller, metadata, { method, listener, onOver });
    this.#cuts.set(cutIt, cutIt);
    if (this.#closed) cutIt();
    else
      method.handle(stream).then(
        () => stream.finish(undefined),
        (error: unknown) => stream.finish(asGrpcError(error)),
      );
    return stream;
  }

  close(): void {
    for (const cutIt of this.#cuts.values()) cutIt();
    this.#closed = true;
    this.#onClosed();
  }

  #find(path: string): Method {
    const method = this.#methods.get(path);
    if (method === undefined) throw new GrpcError(grpcCode.unimplemented, `unknown method ${path}`);
    return method;
  }
}

/**
 * Lets code in a gRPC server's process call the server's methods without a connection. The server must be started with
 * `serve`, which wraps the function passed to the constructor and remembers the server's gRPC methods.
 */
export class InProcessPort {
  readonly #serve: (options: GrpcServerOptions) => Promise<GrpcServer>;
  readonly #callers = new Set<InProcessCalls>();
  /** kept after the server closes, so that a later stream ends as refused and does not throw "unknown method" */
  #methods: Methods = new Map();
  #isOpen = false;

  constructor(serve: (options: GrpcServerOptions) => Promise<GrpcServer>) {
    this.#serve = serve;
  }

  /** true while a server that was started through `serve` is running */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /**
   * Starts the server, and records its methods. A server without methods serves only plain HTTP, and is not recorded.
   */
  async serve(options: GrpcServerOptions): Promise<GrpcServer> {
    const server = await this.#serve(options);
    if (options.methods.length === 0) return server;
    this.#methods = new Map(options.methods.map((method) => [method.path, method]));
    this.#isOpen = true;
    const close = (graceMs?: number): Promise<void> => {
      this.#isOpen = false;
      for (const caller of this.#callers) caller.close();
      return server.close(graceMs);
    };
    return { ports: server.ports, ...(server.traffic && { traffic: () => server.traffic!() }), close };
  }

  connect(caller: Caller): InProcessCalls {
    const calls = new InProcessCalls(this.#methods, caller, () => this.#callers.delete(calls));
    if (this.#isOpen) this.#callers.add(calls);
    else calls.close();
    return calls;
  }
}
