/**
 * Finds machines on the local network when their addresses are unknown. `kuorum machine find` broadcasts each missing
 * machine's public key by UDP, and that machine's link process echoes the key. An echo is only a hint: the TLS
 * connection that follows verifies the key.
 */
import { type Socket, createSocket } from 'node:dgram';
import { once } from 'node:events';
import { networkInterfaces } from 'node:os';
import { sleep } from '../../base/clock.ts';

/** Broadcasts repeat, because the other machine opens its search port only when it cannot reach a machine. */
const roundMs = 500;
const echoesMax = 8;
/** Queries and echoes differ, so that two machines never answer each other's echoes in a loop. */
const queryOf = (key: string): string => `kuorum? ${key}`;
const echoOf = (key: string): string => `kuorum! ${key}`;
/** Searches use UDP port `linkPort` + 1, because by default VXLAN uses UDP port `linkPort`. */
const searchPortOf = (linkPort: number): number => (linkPort % 65_535) + 1;

/**
 * Answers searches for this key until the socket is closed.
 * If the port is in use, this machine can only be found by its address.
 */
export function answerSearches(key: string, linkPort: number, host?: string): Socket {
  const socket = createSocket('udp4');
  socket.on('error', () => {});
  socket.on('message', (message, from) => {
    if (from.port !== 0 && message.toString() === queryOf(key)) socket.send(echoOf(key), from.port, from.address);
  });
  return socket.bind(searchPortOf(linkPort), host).unref();
}

export function broadcastAddresses(interfaces = networkInterfaces()): string[] {
  const own = Object.values(interfaces).flatMap((addresses) => addresses ?? []);
  return own
    .filter(({ family, internal }) => family === 'IPv4' && !internal)
    .map(({ address, netmask }) => {
      const mask = netmask.split('.').map(Number);
      return address
        .split('.')
        .map((byte, i) => Number(byte) | (255 - (mask[i] ?? 0)))
        .join('.');
    });
}

/** Resolves with the addresses from which an echo of this key came, or with none after `timeoutMs`. */
export async function searchFor(
  key: string,
  linkPort: number,
  timeoutMs: number,
  targets = broadcastAddresses(),
): Promise<string[]> {
  const hosts = new Set<string>();
  const socket = createSocket('udp4');
  socket.on('error', () => {}); // a network may be down, or forbid broadcasts
  socket.on('message', (message, { address }) => {
    if (hosts.size < echoesMax && message.toString() === echoOf(key)) hosts.add(address);
  });
  await once(socket.bind(), 'listening');
  socket.setBroadcast(true);
  for (let round = 0; round * roundMs < timeoutMs && hosts.size === 0; round++) {
    for (const target of targets) socket.send(queryOf(key), searchPortOf(linkPort), target);
    await sleep(roundMs);
  }
  socket.close();
  return [...hosts];
}
