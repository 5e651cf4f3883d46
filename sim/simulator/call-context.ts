import { GrpcError, grpcCode, type CallContext } from '../../wire/grpc/server.ts';

/**
 * The error that the real server uses for a cancelled call. All calls share it, because its stack trace is irrelevant.
 */
const cancelled = new GrpcError(grpcCode.cancelled, 'context canceled');

/** The call context for a handler. It creates the signal on first use, because most calls need none. */
export class SimCallContext implements CallContext {
  readonly peer: string;
  readonly peerCommonName: string | undefined = undefined;
  readonly #metadata: Readonly<Record<string, string>>;
  #controller: AbortController | undefined;
  #aborted = false;

  constructor(peer: string, metadata: Readonly<Record<string, string>> = {}) {
    this.peer = peer;
    this.#metadata = metadata;
  }

  metadata(name: string): string | undefined {
    return this.#metadata[name];
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.#aborted) this.#controller.abort(cancelled);
    }
    return this.#controller.signal;
  }

  abort(): void {
    this.#aborted = true;
    this.#controller?.abort(cancelled);
  }
}
