import type { Clock } from '../../../base/clock.ts';
import { timeoutMsOf } from '../../../wire/grpc/frames/call-head.ts';
import { GrpcError, grpcCode, type CallContext, type HttpRequest } from '../../../wire/grpc/server.ts';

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

  /** Call it when the call has ended, to stop the timer of its deadline. */
  end(): void {
    this.#stopClock();
  }
}
