import { once } from 'node:events';
import { createServer } from 'node:net';
import { addressOf } from '../../../base/net/host-port.ts';

/** Listens on the URLs and closes every connection at once. Resolves with a function that frees the ports. */
export type HoldPorts = (urls: readonly string[]) => Promise<() => void>;

/**
 * A new member holds its peer ports while it asks the others about itself. A proxy in front of a closed port accepts
 * connections but does not respond, so members that start together would treat each other as slow, and wait.
 */
export const holdPorts: HoldPorts = async (urls) => {
  const servers = urls
    .filter((url) => url.startsWith('http'))
    .map((url) => createServer((socket) => socket.destroy()).listen(addressOf(url)));
  // the real listener reports a port that cannot be bound
  await Promise.allSettled(servers.map((server) => once(server, 'listening')));
  return () => servers.forEach((server) => server.close());
};
