import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { headerBytesMax } from '../../base/http/http-limits.ts';
import { parseFromStream } from '../../base/http/parse-from-stream.ts';
import { refuseUnreadable } from '../../base/http/refuse-unreadable.ts';
import { type HttpHandler, type HttpRequest, cancelledError } from './server.ts';
import { commonNameOf } from './common-name.ts';
import { answerOf } from './http-answer.ts';

const headersTimeoutMs = 10_000;
/** the time limit for receiving a whole request; responses have no time limit */
const requestTimeoutMs = 60_000;
/** Clients have a shorter idle timeout, so they close first, and never send on a connection that we are closing. */
const idleMs = 120_000;

/** Serves HTTP/1.1 on the same port as HTTP/2. The listener detects the protocol, and calls `take` for HTTP/1.1. */
export class Http1 {
  readonly #server: Server;

  constructor(handler: HttpHandler) {
    const times = { headersTimeout: headersTimeoutMs, requestTimeout: requestTimeoutMs, keepAliveTimeout: idleMs };
    const options = { ...times, maxHeaderSize: headerBytesMax };
    this.#server = createServer(options, (request, response) => void serve(handler, request, response));
    this.#server.on('clientError', refuseUnreadable);
    // we never call listen(), so emit 'listening': Node.js needs it to enforce the timeouts and track connections
    this.#server.emit('listening');
  }

  /** Takes over a connection. `first` is the data that was already read from it to detect the protocol. */
  take(socket: Socket, first: Buffer): void {
    socket.setKeepAlive(true, idleMs); // HTTP/1.1 has no pings that would detect a vanished watcher
    socket.unshift(first);
    this.#server.emit('connection', socket);
    parseFromStream(socket);
    socket.resume();
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }
}

function requestOf(request: IncomingMessage, signal: AbortSignal): HttpRequest {
  const { socket } = request;
  return {
    method: request.method ?? '',
    path: request.url ?? '',
    header: (name) => {
      const value = request.headers[name];
      return Array.isArray(value) ? value[0] : value;
    },
    parts: request as AsyncIterable<Buffer>,
    signal,
    peer: `${socket.remoteAddress ?? 'unix'}:${socket.remotePort ?? 0}`,
    encrypted: socket instanceof TLSSocket,
    peerCommonName: commonNameOf(socket),
  };
}

async function serve(handler: HttpHandler, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const gone = new AbortController();
  response.on('close', () => gone.abort(cancelledError()));
  request.on('error', () => {}); // 'close' follows
  const { status, headers, body } = await answerOf(handler, requestOf(request, gone.signal));
  if (body instanceof Uint8Array) {
    // if we answer before the whole request has arrived, close the connection, or the client would keep sending
    const connection = request.complete ? {} : { connection: 'close' };
    response.writeHead(status, { ...headers, ...connection, 'content-length': body.length });
    response.end(body);
    return;
  }
  response.writeHead(status, headers);
  response.flushHeaders();
  try {
    for await (const part of body) {
      if (gone.signal.aborted) break;
      if (!response.write(part)) await writable(response, gone.signal);
    }
    response.end();
  } catch {
    response.destroy(); // the only way to signal an incomplete answer
  }
}

function writable(response: ServerResponse, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      response.off('drain', done);
      signal.removeEventListener('abort', done);
      resolve();
    };
    response.on('drain', done);
    signal.addEventListener('abort', done, { once: true });
    if (signal.aborted) done();
  });
}
