import { once } from 'node:events';
import { createServer } from 'node:net';
import { addressOf } from '../../../base/net/host-port.ts';

/** Listens on the URLs and closes every connection at once. Resolves with a function that frees the ports. */
export type HoldPorts = (urls: readonly string[]) => Promise<() => void>;

/**
 * Keeps a new member's peer ports open while the member asks its peers whether it may start. If nothing listened, a
 * proxy in front of the ports would accept connections but not respond. Members that start together would then treat
 * each other as slow, and wait.
 */
export const holdPorts: HoldPorts = async (urls) => {
  const servers = urls
    .filter((url) => url.startsWith('http'))
    .map((url) => createServer((socket) => socket.destroy()).listen(addressOf(url)));
  // ignore bind errors here, because the real listener reports them later
  await Promise.allSettled(servers.map((server) => once(server, 'listening')));
  return () => servers.forEach((server) => server.close());
};
