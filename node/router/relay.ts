import { createServer, type Server } from 'node:net';
import { hostPort } from '../../base/net/host-port.ts';
import { joinSockets, relayOptions } from '../../base/net/join-sockets.ts';
import { connectUnix } from '../../base/net/unix-socket.ts';

export interface RelayOptions {
  /** the addresses to listen on, for clients inside the node */
  readonly addresses: readonly RelayAddress[];
  /** the unix socket to forward connections to; no process has to be listening on it yet */
  readonly socket: string;
}

export interface RelayAddress {
  readonly host: string;
  readonly port: number;
}

export interface Relay {
  stop(): Promise<void>;
}

/** The maximum number of connections to each address, so that pods cannot use up the process' file descriptors. */
const connectionsMax = 4000;

function listen(server: Server, { host, port }: RelayAddress): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', (error) => reject(new Error(`cannot listen on ${hostPort(host, port)}: ${error.message}`)));
    server.listen({ host, port }, resolve);
  });
}

/**
 * Listens on addresses of this process' network namespace, and passes each connection to a unix socket of the host. If
 * no process listens on that socket, the relay resets connections, so clients fail at once.
 */
export async function startRelay({ addresses, socket }: RelayOptions): Promise<Relay> {
  const open = new Set<{ destroy(): void }>();
  const servers = addresses.map(() => {
    const server = createServer(relayOptions, (client) => {
      open.add(client);
      client.once('close', () => open.delete(client));
      joinSockets(client, connectUnix(socket, { allowHalfOpen: true }));
    });
    server.maxConnections = connectionsMax;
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
