import type { Clock } from '../../../base/clock.ts';
import { timeoutMsOf } from '../../../wire/grpc/frames/call-head.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type { CallContext, HttpRequest, ServerStream } from '../../../wire/grpc/server.ts';

const permanentPrefix = 'grpcgateway-';

/** Presents an HTTP request as a gRPC call. */
export class GatewayCall implements CallContext {
  readonly peer: string;
  /** the gateway ignores the client certificate, like etcd */
  readonly peerCommonName = undefined;
  readonly #request: HttpRequest;
  readonly #abort = new AbortController();
  #stopClock = (): void => {};

  constructor(request: HttpRequest, clock: Clock) {
    this.#request = request;
    this.peer = request.peer;
    const end = (): void => this.#abort.abort(request.signal.reason);
    if (request.signal.aborted) end();
    else request.signal.addEventListener('abort', end, { once: true });
    const timeout = request.header('grpc-timeout');
    if (timeout === undefined) return;
    const timeoutMs = timeoutMsOf(timeout);
    if (timeoutMs === undefined) throw new GrpcError(grpcCode.invalidArgument, `invalid grpc-timeout: ${timeout}`);
    const late = new GrpcError(grpcCode.deadlineExceeded, 'context deadline exceeded');
    this.#stopClock = clock.after(timeoutMs, () => this.#abort.abort(late));
  }

  cancel(reason: Error): void {
    this.#abort.abort(reason);
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  /**
   * `Grpc-Metadata-Token: x` becomes the metadata `token`.
   * Authorization keeps its name, and all other headers get the prefix `grpcgateway-`, as in grpc-gateway.
   */
  metadata(name: string): string | undefined {
    const request = this.#request;
    if (name === 'authorization') return request.header(name) ?? request.header(`grpc-metadata-${name}`);
    if (name === `${permanentPrefix}accept`) return request.header('accept') ?? '*/*';
    if (name.startsWith(permanentPrefix)) return request.header(name.slice(permanentPrefix.length));
    return request.header(`grpc-metadata-${name}`);
  }

  /** Returns a promise that rejects when the client disconnects or the call's deadline passes. */
  untilOver(): { promise: Promise<never>; stop: () => void } {
    let stop = (): void => {};
    const promise = new Promise<never>((_, reject) => {
      const over = (): void => reject(this.signal.reason as Error);
      stop = () => {
        this.signal.removeEventListener('abort', over);
        this.#stopClock();
      };
      this.signal.addEventListener('abort', over, { once: true });
      if (this.signal.aborted) over();
    });
    promise.catch(() => {}); // avoids an unhandled rejection; callers that await it still get the error
    return { promise, stop };
  }
}

export class GatewayStream extends GatewayCall implements ServerStream<unknown, unknown> {
  readonly requests: AsyncIterable<unknown>;
  readonly #send: (message: unknown) => boolean;
  readonly #drained: () => Promise<void>;

  constructor(
    request: HttpRequest,
    clock: Clock,
    ends: {
      requests: AsyncIterable<unknown>;
      send: (message: unknown) => boolean;
      drained: () => Promise<void>;
    },
  ) {
    super(request, clock);
    this.requests = ends.requests;
    this.#send = ends.send;
    this.#drained = ends.drained;
  }

  send(message: unknown): boolean {
    return this.#send(message);
  }

  drained(): Promise<void> {
    return this.#drained();
  }
}
