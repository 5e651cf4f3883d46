import { createServer, type Server, type Socket } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { abort, joinSockets, relayOptions } from '../../../base/net/join-sockets.ts';
import { messageOf } from '../../../base/message-of.ts';
import { serveUnix, socketIn } from '../../../base/net/unix-socket.ts';
import { parseJsonLines } from '../../../client/json-lines.ts';
import { portId, tooManyPorts, type HostPort } from '../../../node/ports/plan-host-ports.ts';
import { ownerOfNodes, type PortAnswer, type PortRequest } from '../../../node/ports/port-requests.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { systemClock } from '../../../base/clock.ts';
import { outsideAddresses } from './outside-addresses.ts';
import type { DialService } from './dial-service.ts';
import { listenUdp } from './udp-port.ts';

const host = '127.0.0.1';
/** The address that programs try first for `localhost`. */
const hostV6 = '::1';
const portsMax = 1000;
/** The separate limit for ports on the nodes' IP addresses, where each NodePort needs one port per node. */
const portsOfNodesMax = 4000;
/** The maximum number of connections across all ports. */
const connectionsMax = 5000;
const addressCheckMs = 2000;
const requestBytesMax = 4 * 1024 * 1024;

interface OpenPort {
  readonly owner: string;
  /** the listeners, keyed by address. Undefined for an address at which the port could not be opened */
  readonly servers: Map<string, { close(): void } | undefined>;
  wanted: HostPort;
}

export interface PortSocketOptions {
  readonly dial: DialService;
  /** returns true for the cluster's own ports, even while their process is down */
  readonly isReserved: (port: number) => boolean;
  /** `network.openOn` of cluster.yaml */
  readonly openOn?: readonly string[];
}

/** Returns a map key that includes the address, because the same port may be open on several addresses. */
const portKeyOf = (port: HostPort): string => `${port.address ?? host} ${portId(port)}`;

const listenTcp = (port: number, address: string, accept: (client: Socket) => void): Promise<Server> =>
  new Promise((resolve, reject) => {
    const server = createServer(relayOptions, accept);
    server.on('error', reject);
    server.listen({ port, host: address }, () => resolve(server));
  });

const close = ({ servers }: OpenPort): void => servers.forEach((server) => server?.close());

/** The ports of this machine that route to Services. */
class OpenPorts {
  readonly #options: PortSocketOptions;
  readonly #portsMax: number;
  readonly #ports = new Map<string, OpenPort>();
  readonly #connections = new Set<Socket>();
  #refusedNodePorts: PortAnswer = { refused: {} };

  constructor(options: PortSocketOptions, max: number) {
    this.#options = options;
    this.#portsMax = max;
  }

  /**
   * Opens the wanted ports and closes the owner's other ports. Existing connections stay open.
   * Resolves with the ports that could not be opened.
   */
  async set({ ports: wanted, owner = '' }: PortRequest): Promise<PortAnswer> {
    if (wanted === undefined) return this.#refusedNodePorts;
    const kept = new Map(wanted.map((port) => [portKeyOf(port), port]));
    for (const [key, open] of this.#ports) {
      // a UDP client never reconnects, so end the flows to a former target
      const isKept =
        open.wanted.protocol === 'UDP' ? isDeepStrictEqual(kept.get(key)?.to, open.wanted.to) : kept.has(key);
      if (open.owner !== owner || isKept) continue;
      close(open);
      this.#ports.delete(key);
    }
    const refused: Record<string, string> = {};
    for (const port of wanted) {
      const code = await this.#ensure(port, owner);
      if (code !== undefined) refused[portId(port)] = code;
    }
    if (owner === '') this.#refusedNodePorts = { refused };
    return { refused };
  }

  stop(): void {
    this.#ports.forEach(close);
    for (const client of this.#connections) client.destroy();
  }

  /** Opens a port if necessary. Resolves with the error's code if that fails. */
  async #ensure(wanted: HostPort, owner: string): Promise<string | undefined> {
    const open = this.#ports.get(portKeyOf(wanted));
    if (open?.owner === owner) {
      open.wanted = wanted;
      return undefined;
    }
    const { port, address = host, protocol } = wanted;
    const isReserved = address === host && protocol !== 'UDP' && this.#options.isReserved(port);
    if (open !== undefined || isReserved) return 'EADDRINUSE';
    return this.#ports.size >= this.#portsMax ? tooManyPorts : this.#open(wanted, owner);
  }

  async #open(wanted: HostPort, owner: string): Promise<string | undefined> {
    const { address = host } = wanted;
    try {
      const open = { owner, servers: new Map([[address, await this.#listen(wanted, address)]]), wanted };
      this.#ports.set(portKeyOf(wanted), open);
      await this.#syncListeners(open, this.#addresses());
      return undefined;
    } catch (error) {
      return (error as NodeJS.ErrnoException).code ?? messageOf(error);
    }
  }

  #listen(wanted: HostPort, at: string): Promise<{ close(): void }> {
    const { port, protocol } = wanted;
    const id = portKeyOf(wanted);
    return protocol === 'UDP'
      ? listenUdp({ port, host: at }, () => this.#dial(id))
      : listenTcp(port, at, (client) => void this.#pass(client, id));
  }

  #addresses(): string[] {
    const { openOn = [] } = this.#options;
    return [host, hostV6, ...(openOn.length > 0 ? outsideAddresses(openOn) : [])];
  }

  /**
   * Makes a port listen on exactly these addresses. Does nothing if the port was requested for an address other than
   * 127.0.0.1. Ignores failures: the machine may have no IPv6, or another program may use the port there.
   */
  async #syncListeners({ wanted, servers }: OpenPort, addresses: readonly string[]): Promise<void> {
    if ((wanted.address ?? host) !== host) return;
    for (const [at, server] of servers) if (!addresses.includes(at) && servers.delete(at)) server?.close();
    for (const at of addresses)
      servers.set(at, servers.get(at) ?? (await this.#listen(wanted, at).catch(() => undefined)));
  }

  /** Updates the listeners to match the current addresses of this machine's network interfaces. */
  async followAddresses(): Promise<void> {
    const addresses = this.#addresses();
    for (const open of this.#ports.values()) await this.#syncListeners(open, addresses);
  }

  async #dial(id: string): Promise<Socket> {
    const wanted = this.#ports.get(id)?.wanted;
    if (wanted === undefined) throw new Error('the port has closed');
    return this.#options.dial(wanted.to, wanted.protocol);
  }

  async #pass(client: Socket, id: string): Promise<void> {
    client.on('error', () => client.destroy());
    if (this.#connections.size >= connectionsMax) {
      abort(client);
      return;
    }
    this.#connections.add(client);
    client.once('close', () => this.#connections.delete(client));
    try {
      const upstream = await this.#dial(id);
      if (client.destroyed) abort(upstream);
      else joinSockets(client, upstream);
    } catch {
      abort(client); // no pod of the Service answers
    }
  }
}

/** Opens ports on this machine at the request of cluster components. The ports stay open while a component restarts. */
export async function servePorts(
  { runDir }: Pick<Layout, 'runDir'>,
  options: PortSocketOptions,
): Promise<{ stop(): Promise<void> }> {
  const ports = new OpenPorts(options, portsMax);
  const portsOfNodes = new OpenPorts(options, portsOfNodesMax);
  let last: Promise<unknown> = Promise.resolve();
  const serve = async (client: Socket): Promise<void> => {
    client.on('error', () => client.destroy());
    try {
      for await (const request of parseJsonLines<PortRequest>(client, requestBytesMax)) {
        const answer = last.then(() => (request.owner === ownerOfNodes ? portsOfNodes : ports).set(request));
        last = answer.catch(() => {});
        client.write(`${JSON.stringify(await answer)}\n`);
      }
    } catch {
      client.destroy(); // the request is invalid or too long
    }
  };
  const follow = (): void => void (last = last.then(() => ports.followAddresses()).catch(() => {}));
  const stopFollowing = options.openOn?.length ? systemClock.every(addressCheckMs, follow) : undefined;
  const server = createServer((client) => void serve(client));
  const served = await serveUnix(server, socketIn(runDir, 'ports'));
  return {
    stop: async () => {
      stopFollowing?.();
      await served.stop();
      await last;
      ports.stop();
      portsOfNodes.stop();
    },
  };
}
