import { createServer, type IncomingMessage, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect, type AddressInfo, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { joinStreams } from '../../../base/http/upgrade-tunnel.ts';

export interface TestProxy {
  readonly port: number;
  /** requested destinations: `192.0.2.1:443` */
  readonly asked: string[];
  /** the local port to forward each destination to; unlisted destinations get a 502 */
  readonly routes: Map<string, number>;
  stop(): Promise<void>;
}

export interface TestProxyPlace {
  readonly socketPath?: string;
  /** enables TLS and requires clients' certificates from `ca` */
  readonly tls?: { readonly ca: string; readonly cert: string; readonly key: string };
}

/** Starts an HTTP CONNECT proxy. */
export async function startConnectProxy({ socketPath, tls }: TestProxyPlace = {}): Promise<TestProxy> {
  const asked = [] as string[];
  const routes = new Map<string, number>();
  const open = new Set<Duplex>();
  const server: Server =
    tls === undefined ? createServer() : createTlsServer({ ...tls, requestCert: true, rejectUnauthorized: true });
  server.on('connection', (socket: Socket) => {
    open.add(socket);
    socket.once('close', () => open.delete(socket));
  });
  server.on('connect', ({ url = '' }: IncomingMessage, client: Duplex) => {
    client.on('error', () => client.destroy());
    asked.push(url);
    const port = routes.get(url);
    if (port === undefined) {
      client.end('HTTP/1.1 502 no such route\r\n\r\n');
      return;
    }
    const target = connect(port, '127.0.0.1', () => {
      client.write('HTTP/1.1 200 OK\r\n\r\n');
      void joinStreams(client, target);
    });
    target.on('error', () => client.destroy());
  });
  await new Promise<void>((resolve) => {
    if (socketPath === undefined) server.listen(0, '127.0.0.1', resolve);
    else server.listen(socketPath, resolve);
  });
  return {
    port: socketPath === undefined ? (server.address() as AddressInfo).port : 0,
    asked,
    routes,
    stop: async () => {
      const closed = new Promise((resolve) => server.close(resolve));
      for (const socket of open) socket.destroy();
      await closed;
    },
  };
}
