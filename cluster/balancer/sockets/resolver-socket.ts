import { createServer } from 'node:net';
import { serveUnix, socketIn } from '../../../base/net/unix-socket.ts';
import { failureOf } from '../../../node/dns/dns-message.ts';
import { serveQueries } from '../../../node/dns/dns-server.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { askNameservers, nameserversIn } from '../../../node/dns/ask-nameservers.ts';

const connectionsMax = 1000;
/** The maximum number of concurrent queries across all clients. */
const queriesMax = 1000;

/** Forwards DNS queries of nodes and pods to this machine's nameservers. The socket uses DNS-over-TCP framing. */
export async function serveResolver(
  { runDir }: Pick<Layout, 'runDir'>,
  resolvConf = '/etc/resolv.conf',
): Promise<{ stop(): Promise<void> }> {
  const servers = nameserversIn(resolvConf);
  let queries = 0;
  const answer = async (query: Buffer): Promise<Buffer> => {
    try {
      return ++queries > queriesMax ? failureOf(query) : await askNameservers(query, servers());
    } finally {
      queries--;
    }
  };
  const server = createServer({ allowHalfOpen: true }, (client) => serveQueries(client, answer));
  server.maxConnections = connectionsMax;
  return serveUnix(server, socketIn(runDir, 'resolver'));
}
