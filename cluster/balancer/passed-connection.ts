import { connect, type Socket } from 'node:net';
import { systemClock } from '../../base/clock.ts';

const connectTimeoutMs = 500;
/**
 * The most client data that is buffered for a replay. Before the server's first response, a TLS client sends only its
 * ClientHello, usually a few hundred bytes.
 */
const helloBytesMax = 64 * 1024;
/** The lengths of TLS 1.3 records with one or two HTTP/2 WINDOW_UPDATE frames, for which a client expects no answer. */
const windowUpdateLengths: ReadonlySet<number> = new Set([35, 48]);

/** The fields of a backend (an API server) that PassedConnection needs. */
interface Target {
  readonly port: number;
  failures: number;
  readonly connections: Set<PassedConnection>;
}

/**
 * A client connection that is proxied to an API server. Until that server first responds, another server can take over:
 * the balancer replays the TLS ClientHello to it, and the client does not notice.
 */
export class PassedConnection {
  readonly #client: Socket;
  readonly #host: string;
  readonly #onWaiting: () => void;
  #backend: Target | undefined;
  #upstream: Socket | undefined;
  /** API servers that have not been tried yet */
  #untried: readonly Target[] = [];
  /** the ClientHello, kept for a replay; undefined once the server has answered or the data exceeds `helloBytesMax` */
  #hello: Buffer[] | undefined = [];
  #helloBytes = 0;
  #isWaiting = false;

  /** Calls `onWaiting` when the client begins to wait for an answer. */
  constructor(client: Socket, host: string, onWaiting: () => void) {
    this.#client = client;
    this.#host = host;
    this.#onWaiting = onWaiting;
    client.on('error', () => client.destroy());
    client.once('close', () => this.#detach());
  }

  /** True if the client has sent data and received nothing since. */
  get isWaiting(): boolean {
    return this.#isWaiting;
  }

  /** True if another API server can take over. */
  get isMovable(): boolean {
    return this.#hello !== undefined && !this.#client.readableEnded;
  }

  /** Tries the backends one after another until one accepts the connection. */
  passTo(order: readonly Target[]): void {
    this.#detach();
    const [backend, ...others] = order;
    this.#untried = others;
    if (this.#client.destroyed) return;
    if (backend === undefined) this.#client.destroy();
    else this.#connect(backend);
  }

  cut(): void {
    this.#client.destroy();
  }

  #detach(): void {
    const upstream = this.#upstream;
    this.#backend?.connections.delete(this);
    this.#backend = this.#upstream = undefined;
    if (upstream === undefined) return;
    this.#client.unpipe(upstream);
    upstream.unpipe(this.#client);
    upstream.destroy();
  }

  #connect(backend: Target): void {
    const upstream = connect({ host: this.#host, port: backend.port, noDelay: true, allowHalfOpen: true });
    this.#backend = backend;
    this.#upstream = upstream;
    backend.connections.add(this);
    let isConnected = false;
    // the last backend gets no timeout, because it may just be busy and there is no other to try
    const cancelTimeout =
      this.#untried.length === 0 ? () => {} : systemClock.after(connectTimeoutMs, () => upstream.destroy());
    upstream.on('error', () => upstream.destroy());
    upstream.once('close', () => {
      cancelTimeout();
      if (this.#upstream !== upstream) return;
      if (!isConnected) backend.failures++;
      if (!this.#move()) this.#client.destroySoon(); // closes once the server's last data is sent
    });
    upstream.once('connect', () => {
      isConnected = true;
      cancelTimeout();
      this.#join(upstream);
    });
  }

  /** Passes the connection to the next API server. Returns false if none can take over. */
  #move(): boolean {
    if (!this.isMovable || this.#untried.length === 0) return false;
    this.passTo(this.#untried);
    return true;
  }

  #join(upstream: Socket): void {
    const client = this.#client;
    for (const chunk of this.#hello ?? []) upstream.write(chunk);
    if (client.listenerCount('data') === 0) client.on('data', (chunk: Buffer) => this.#onClientData(chunk));
    upstream.on('data', () => {
      this.#isWaiting = false;
      this.#hello = undefined;
    });
    upstream.once('end', () => {
      if (!this.#move()) client.end();
    });
    client.pipe(upstream).pipe(client, { end: false });
  }

  #onClientData(chunk: Buffer): void {
    if (!windowUpdateLengths.has(chunk.length) && !this.#isWaiting) {
      this.#isWaiting = true;
      this.#onWaiting();
    }
    if (this.#hello === undefined) return;
    this.#helloBytes += chunk.length;
    if (this.#helloBytes > helloBytesMax) this.#hello = undefined;
    else this.#hello.push(chunk);
  }
}
