import type { GrpcServer, GrpcServerOptions, Method } from '../../wire/grpc/server.ts';
import type { ProcessLifetime } from './event-queue.ts';
import type { SimNetwork } from './sim-network.ts';
import type { Place } from './types.ts';

/** The server's view of a call. */
export interface ServedCall {
  /** tells the client that the connection is gone */
  lost(): void;
}

/** A simulated gRPC server, through which a member serves its clients. */
export class SimServer implements GrpcServer {
  readonly ports: readonly number[] = [2379];
  readonly life: ProcessLifetime;
  readonly calls = new Set<ServedCall>();
  readonly #network: SimNetwork;
  readonly #methods: ReadonlyMap<string, Method>;
  readonly #onClosed: () => void;
  #closed = false;

  constructor(network: SimNetwork, life: ProcessLifetime, options: GrpcServerOptions, onClosed: () => void) {
    this.#network = network;
    this.life = life;
    this.#methods = new Map(options.methods.map((method) => [method.path, method]));
    this.#onClosed = onClosed;
  }

  get open(): boolean {
    return !this.#closed && this.life.alive;
  }

  method(path: string): Method | undefined {
    return this.#methods.get(path);
  }

  /** Stops accepting calls. If any are running, waits `graceMs`, and then aborts those that remain. */
  async close(graceMs = 0): Promise<void> {
    this.#closed = true;
    this.#onClosed();
    if (this.calls.size > 0 && graceMs > 0) {
      await new Promise<void>((resolve) => this.#network.queue.add(graceMs * 1000, this.life, resolve));
    }
    this.ended();
  }

  /** Aborts the remaining calls. Called by `close`, and when the process ends. */
  ended(): void {
    this.#closed = true;
    for (const call of this.calls) call.lost();
    this.calls.clear();
  }
}

/** The running servers, keyed by member number. */
export type Servers = ReadonlyMap<Place, SimServer>;
