import { createServer, type Server, type Socket } from 'node:net';
import { targetText, type Target } from '../../base/net/connect-target.ts';
import { joinSockets, relayOptions } from '../../base/net/join-sockets.ts';
import { connectUnix } from '../../base/net/unix-socket.ts';

export interface RelayOptions {
  /** the addresses to listen on, for clients inside the node */
  readonly addresses: readonly Target[];
  /** the unix socket to forward connections to; no process has to be listening on it yet */
  readonly socket: string;
}

export interface Relay {
  stop(): Promise<void>;
}

/** The maximum number of connections to each address, so that pods cannot use up the process' file descriptors. */
const connectionsMax = 4000;

function listen(server: Server, address: Target): Promise<void> {
  const { host, port } = address;
  return new Promise((resolve, reject) => {
    server.once('error', (error) => reject(new Error(`cannot listen on ${targetText(address)}: ${error.message}`)));
    server.listen({ host, port, ipv6Only: host === '::' }, resolve);
  });
}

/** Listens on all addresses or on none. `pass` gets each client, and the number of open connections including it. */
export async function acceptOn(
  addresses: readonly Target[],
  connectionsPerAddressMax: number,
  pass: (client: Socket, openCount: number) => void,
): Promise<Relay> {
  const open = new Set<Socket>();
  const servers = addresses.map(() => {
    const server = createServer(relayOptions, (client) => {
      open.add(client);
      client.once('close', () => open.delete(client));
      pass(client, open.size);
    });
    server.maxConnections = connectionsPerAddressMax;
    return server;
  });
  const stop = async (): Promise<void> => {
    const closed = servers.map((server) => new Promise<void>((resolve) => server.close(() => resolve())));
    for (const client of open) client.destroy();
    await Promise.all(closed);
  };
  try {
    await Promise.all(servers.map((server, i) => listen(server, addresses[i]!)));
  } catch (error) {
    await stop();
    throw error;
  }
  return { stop };
}

/**
 * Listens on addresses of this process' network namespace, and passes each connection to a unix socket of the host. If
 * no process listens on that socket, the relay resets connections, so clients fail at once.
 */
export const startRelay = ({ addresses, socket }: RelayOptions): Promise<Relay> =>
  acceptOn(addresses, connectionsMax, (client) => joinSockets(client, connectUnix(socket, { allowHalfOpen: true })));
