import { createServer, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { abort, joinSockets } from '../../base/net/join-sockets.ts';
import { messageOf } from '../../base/message-of.ts';
import { serveUnix } from '../../base/net/unix-socket.ts';
import { passDatagrams } from './datagrams.ts';
import { DialError, protocolHeader } from './dial.ts';
import { parseTarget, type Target } from '../../base/net/connect-target.ts';

export interface ConnectServerOptions {
  /** path of the unix socket to listen on */
  readonly socket: string;
  /** opens a connection. Rejects with a DialError, whose text goes to the client */
  readonly dial: (target: Target) => Promise<Socket>;
  /** true if clients may also open UDP tunnels. Those bypass `dial`, so this process must reach the target directly */
  readonly passesUdp?: boolean;
}

export interface ConnectServer {
  stop(): Promise<void>;
}

const connectionsMax = 10_000;
const headTimeoutMs = 10_000;

/** Sends an error response. The reason is also in the status line, because kube-apiserver shows only that line. */
function answer(client: Socket, code: number, reason: string): void {
  const line = reason.replace(/[^\x20-\x7e]+/g, ' ');
  const body = `${line}\n`;
  client.end(
    `HTTP/1.1 ${code} ${line}\r\ncontent-type: text/plain\r\ncontent-length: ${body.length}\r\nconnection: close\r\n\r\n${body}`,
  );
}

/** Serves a CONNECT-only HTTP proxy on a unix socket. */
export async function serveConnect({ socket, dial, passesUdp = false }: ConnectServerOptions): Promise<ConnectServer> {
  const server = createServer({ headersTimeout: headTimeoutMs }, (_request, response) => {
    response.writeHead(405, { allow: 'CONNECT', connection: 'close' }).end('only CONNECT is served here\n');
  });
  server.maxConnections = connectionsMax;
  const connect = async ({ url = '', headers }: IncomingMessage, client: Socket, head: Buffer): Promise<void> => {
    client.on('error', () => client.destroy()); // an error may occur before other listeners are attached
    const target = parseTarget(url);
    if (target === undefined) {
      answer(client, 400, `not an address with a port: ${url.slice(0, 300)}`);
      return;
    }
    if (passesUdp && headers[protocolHeader] === 'udp') {
      client.write('HTTP/1.1 200 OK\r\n\r\n');
      if (head.length > 0) client.unshift(head);
      passDatagrams(client, target);
      return;
    }
    try {
      const there = await dial(target);
      if (client.destroyed) {
        abort(there);
        return;
      }
      client.write('HTTP/1.1 200 OK\r\n\r\n');
      if (head.length > 0) client.unshift(head);
      joinSockets(client, there);
    } catch (error) {
      answer(client, error instanceof DialError ? error.code : 502, messageOf(error));
    }
  };
  server.on('connect', (request: IncomingMessage, client: Socket, head: Buffer) => void connect(request, client, head));
  return serveUnix(server, socket);
}
