import type { Socket } from 'node:net';
import type { IpFamily } from '../../base/net/ip-block.ts';
import { abort, joinSockets } from '../../base/net/join-sockets.ts';
import { dialThrough } from './dial.ts';
import { firstListener, listenerCount, originalDestination } from './outward-encoding.ts';
import type { Target } from '../../base/net/connect-target.ts';
import { acceptOn, type Relay } from './relay.ts';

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
export function startOutwardRelay(proxySocket: string, addresses: readonly Target[]): Promise<Relay> {
  const pass = async (client: Socket, openCount: number): Promise<void> => {
    client.on('error', () => client.destroy());
    const target = originalDestination(client);
    if (target === undefined || openCount > connectionsMax) {
      abort(client);
      return;
    }
    try {
      joinSockets(client, await dialThrough(proxySocket, target, 'the balancer is not running'));
    } catch {
      abort(client); // the client gets a reset, and tries again or gives up
    }
  };
  return acceptOn(addresses, Infinity, (client, openCount) => void pass(client, openCount));
}
