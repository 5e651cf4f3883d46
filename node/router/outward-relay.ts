import { createServer, type Server, type Socket } from 'node:net';
import type { IpFamily } from '../../base/net/ip-block.ts';
import { abort, joinSockets, relayOptions } from '../../base/net/join-sockets.ts';
import { dialThrough } from './dial.ts';
import { firstListener, listenerCount, originalDestination } from './outward-encoding.ts';
import type { Target } from '../../base/net/connect-target.ts';

export interface OutwardRelay {
  stop(): Promise<void>;
}

/** The maximum number of open connections through one relay, for all pods together. */
const connectionsMax = 8000;

/** Returns the addresses to which the firewall (`outward-encoding.ts`) redirects connections. */
export const firewallListeners = (families: readonly IpFamily[]): Target[] =>
  families.flatMap((family) =>
    Array.from({ length: listenerCount }, (_, i) => ({
      host: family === 'IPv6' ? '::' : '0.0.0.0',
      port: firstListener + i,
    })),
  );

/**
 * Listens on `addresses`, and forwards each connection to a proxy's unix socket. The proxy runs in the host's network,
 * and connects to the original destination. If that fails, the client's connection is reset.
 */
export async function startOutwardRelay(proxySocket: string, addresses: readonly Target[]): Promise<OutwardRelay> {
  const open = new Set<Socket>();
  const pass = async (client: Socket): Promise<void> => {
    client.on('error', () => client.destroy());
    const target = originalDestination(client);
    if (target === undefined || open.size >= connectionsMax) {
      abort(client);
      return;
    }
    open.add(client);
    client.once('close', () => open.delete(client));
    try {
      joinSockets(client, await dialThrough(proxySocket, target, 'the balancer is not running'));
    } catch {
      abort(client); // the client gets a reset, and tries again or gives up
    }
  };
  const servers: Server[] = [];
  const stop = async (): Promise<void> => {
    const closed = servers.map((server) => new Promise((resolve) => server.close(resolve)));
    for (const client of open) client.destroy();
    await Promise.all(closed);
  };
  const listen = ({ host, port }: Target): Promise<void> => {
    const server = createServer(relayOptions, (client) => void pass(client));
    servers.push(server);
    return new Promise((resolve, reject) => {
      server.once('error', reject);
      server.listen({ port, host, ipv6Only: host === '::' }, resolve);
    });
  };
  try {
    await Promise.all(addresses.map(listen));
  } catch (error) {
    await stop();
    throw error;
  }
  return { stop };
}
