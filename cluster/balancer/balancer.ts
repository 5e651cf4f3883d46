import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { relayOptions } from '../../base/net/join-sockets.ts';
import type { Log } from '../../base/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { listenUnix } from '../../base/net/unix-socket.ts';
import { keepDescriptorReserve } from '../../base/system/descriptor-reserve.ts';
import { newBackend, type Backend, type BackendPlace } from './backend.ts';
import { chooseBackend } from './choose-backend.ts';
import { PassedConnection } from './passed-connection.ts';
import { Prober } from './prober.ts';
import { connectionsToCut } from './connections-to-cut.ts';

export interface BalancerOptions {
  readonly host: string;
  readonly port: number;
  /** a second address to listen on, with the same port, for clients on other machines */
  readonly outerHost?: string;
  /** a unix socket for nodes that run in their own network namespace, from where `host` is unreachable */
  readonly socket?: string;
  /** returns the current API servers, which are reached at `host`. Called for each connection */
  readonly backends: () => readonly BackendPlace[];
  /** the CA certificate (PEM) that must have signed the API servers' certificates */
  readonly ca: string;
  readonly log: Log;
}

export interface Balancer {
  readonly port: number;
  stop(): Promise<void>;
}

const connectionsMax = 10_000;

/** Proxies TCP between clients and live API servers. It does not terminate TLS. */
class TcpBalancer {
  readonly #options: BalancerOptions;
  /** updated in place, because the prober holds the same array */
  readonly #backends: Backend[];
  readonly #server: Server;
  /** a second listener with the same handler, on the unix socket */
  readonly #inner: Server;
  readonly #outer: Server;
  #removeSocket = (): void => {};
  #prober: Prober | undefined;
  #next = 0;

  constructor(options: BalancerOptions) {
    this.#options = options;
    this.#backends = options.backends().map(newBackend);
    const newServer = (): Server => {
      const server = createServer(relayOptions, (client) => this.#accept(client));
      server.maxConnections = connectionsMax;
      keepDescriptorReserve(server, 'api', (reason) => options.log.warn({ reason }, 'refusing clients'));
      return server;
    };
    this.#server = newServer();
    this.#inner = newServer();
    this.#outer = newServer();
  }

  async listen(): Promise<number> {
    const { host, outerHost = host, port, socket, ca, log } = this.#options;
    await once(this.#server.listen(port, host), 'listening');
    if (outerHost !== host) await once(this.#outer.listen(port, outerHost), 'listening');
    if (socket !== undefined) await this.#listenInside(socket);
    this.#prober = new Prober(this.#backends, { host, ca, onPinged: (backend) => this.#release(backend) });
    const { port: bound } = this.#server.address() as { port: number };
    log.info({ port: bound }, 'forwarding connections to the API servers');
    return bound;
  }

  /**
   * Listens at the unix socket.
   * A failure is only a warning: some file systems do not support sockets, and clients on the host do not need one.
   */
  async #listenInside(socket: string): Promise<void> {
    try {
      this.#removeSocket = await listenUnix(this.#inner, socket);
    } catch (error) {
      const { log } = this.#options;
      log.warn(
        { socket, error: messageOf(error) },
        'cannot listen on the unix socket for nodes that run in their own network namespace',
      );
    }
  }

  async stop(): Promise<void> {
    this.#prober?.stop();
    this.#removeSocket();
    const closed = [this.#server, this.#inner, this.#outer].map(
      (server) => new Promise((resolve) => server.close(resolve)),
    );
    for (const backend of this.#backends) for (const connection of backend.connections) connection.cut();
    await Promise.all(closed);
  }

  /** Updates the backends as replicas join and leave. */
  #renewBackends(): void {
    const known = new Map(this.#backends.map((backend) => [backend.port, backend]));
    const now = this.#options.backends().map((place) => {
      const backend = known.get(place.port);
      return backend !== undefined && backend.isRemote === place.isRemote ? backend : newBackend(place);
    });
    this.#backends.splice(0, Infinity, ...now);
  }

  #accept(client: Socket): void {
    this.#renewBackends();
    const onWaiting = (): void => this.#prober?.hurry();
    new PassedConnection(client, this.#options.host, onWaiting).passTo(chooseBackend(this.#backends, this.#next++));
  }

  /** If `backend` does not answer pings but other backends do, moves its connections to them or closes them. */
  #release(backend: Backend): void {
    const others = this.#backends.filter((other) => other.silences === 0);
    if (backend.silences === 0 || others.length === 0) return;
    const { moved, cut } = connectionsToCut(backend);
    for (const connection of moved) connection.passTo(chooseBackend(others, this.#next++));
    for (const connection of cut) connection.cut();
    if (cut.length === 0) return;
    const { port, connections } = backend;
    this.#options.log.warn(
      { port, cut: cut.length, kept: connections.size },
      'API server does not respond; closed connections so that clients reconnect elsewhere',
    );
  }
}

export async function startBalancer(options: BalancerOptions): Promise<Balancer> {
  const balancer = new TcpBalancer(options);
  return { port: await balancer.listen(), stop: () => balancer.stop() };
}
