import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { join } from 'node:path';
import { createServer as createTcpServer, type Socket, type Server as TcpServer } from 'node:net';
import { maybeReadJson } from '../../../base/files/read-json.ts';
import { headerBytesMax } from '../../../base/http/http-limits.ts';
import { refuseUnreadable } from '../../../base/http/refuse-unreadable.ts';
import { mayUpgrade } from '../../../base/http/upgrade-response.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Log } from '../../../base/log.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import type { Layout } from '../../state/layout/layout.ts';
import type { NamedServices } from './serve-names.ts';

interface PortFile {
  /** the port that was chosen for this cluster, which never changes */
  readonly kept: number;
  /** the port in use. It differs from `kept` while another program occupies `kept` */
  readonly current: number;
}

const host = '127.0.0.1';
/** Browsers try this address first for `*.localhost`. */
const hostV6 = '::1';
const connectionsMax = 5000;
const portFileOf = ({ runDir }: Pick<Layout, 'runDir'>): string => join(runDir, 'names-port');

function readPorts(layout: Pick<Layout, 'runDir'>): PortFile | undefined {
  return maybeReadJson(portFileOf(layout)) as PortFile | undefined;
}

/** Returns the port that serves Services by host name. Undefined before the balancer's first start. */
export const namesPortOf = (layout: Pick<Layout, 'runDir'>): number | undefined => readPorts(layout)?.current;

/** Returns the pattern of URLs for users: `http://NAME.NAMESPACE.localhost:6444`. */
export function serviceUrlOf(layout: Pick<Layout, 'runDir'>): string | undefined {
  const port = namesPortOf(layout);
  return port === undefined ? undefined : `http://NAME.NAMESPACE.localhost:${port}`;
}

async function listenAt(server: Server, port: number): Promise<number> {
  await once(server.listen(port, host), 'listening');
  return (server.address() as { port: number }).port;
}

/**
 * Listens on the API port + 1, or on any free port if that one is in use. The port is saved, and later starts try it
 * first.
 */
async function listen(layout: Layout, server: Server, log: Log): Promise<number> {
  const before = readPorts(layout);
  const wanted = before?.kept ?? layout.config.port + 1;
  const current = await listenAt(server, wanted).catch((error: NodeJS.ErrnoException) => {
    if (before !== undefined)
      log.warn({ port: wanted, error: error.code }, 'the port that serves Services by name is in use');
    return listenAt(server, 0);
  });
  const kept = before?.kept ?? current;
  if (before?.current !== current) writeWholeSync(portFileOf(layout), JSON.stringify({ kept, current }));
  return current;
}

/**
 * Lets `server` also accept connections on the same port of ::1.
 * Undefined if this machine has no IPv6, or another program uses the port.
 */
const listenAtV6 = (server: Server, port: number, log: Log): Promise<TcpServer | undefined> =>
  new Promise((resolve) => {
    const options = { noDelay: true, allowHalfOpen: true }; // as an HTTP server sets them for its own sockets
    const second = createTcpServer(options, (socket) => void server.emit('connection', socket));
    second.maxConnections = connectionsMax;
    second.once('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'EADDRINUSE') {
        log.warn({ port }, `another program uses this port of ${hostV6}, so browsers may reach it instead of Services`);
      }
      resolve(undefined);
    });
    second.listen({ port, host: hostV6, ipv6Only: true }, () => resolve(second));
  });

/** Some clients, such as Java's, offer HTTP/2 or TLS with ordinary requests, and continue with HTTP/1.1 otherwise. */
const needsUpgrade = (request: IncomingMessage): boolean =>
  mayUpgrade(request) && !/^(h2c|tls)\b/i.test(request.headers.upgrade ?? '');

/** Opens the port that serves Services by host name. On the first request, `load` creates the handler. */
export async function serveNamesPort(
  layout: Layout,
  log: Log,
  load: (port: number) => Promise<NamedServices>,
): Promise<{ stop(): Promise<void> }> {
  let loaded: Promise<NamedServices> | undefined;
  let port = 0;
  const services = (): Promise<NamedServices> =>
    (loaded ??= load(port).catch((error: unknown) => {
      loaded = undefined;
      log.warn({ error: messageOf(error) }, 'cannot serve Services by name; the next request tries again');
      throw error;
    }));
  const sockets = new Set<Socket>();
  const options = { requestTimeout: 0, maxHeaderSize: headerBytesMax, shouldUpgradeCallback: needsUpgrade };
  const server = createServer(options, (request, response) => {
    services().then(
      (names) => names.serve(request, response),
      () => response.destroy(),
    );
  });
  server.maxConnections = connectionsMax;
  server.on('clientError', refuseUnreadable);
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  server.on('upgrade', (request, client: Socket, head: Buffer) => {
    client.on('error', () => client.destroy());
    services().then(
      (names) => names.upgrade(request, client, head),
      () => client.destroy(),
    );
  });
  port = await listen(layout, server, log);
  const second = await listenAtV6(server, port, log);
  log.info({ port }, 'serving Services by their names');
  return {
    stop: async () => {
      const closed = new Promise((resolve) => server.close(resolve));
      second?.close();
      for (const socket of sockets) socket.destroy();
      await closed;
      await loaded?.then((names) => names.stop()).catch(() => {});
    },
  };
}
