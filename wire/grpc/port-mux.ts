import { createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer, type TLSSocket } from 'node:tls';
import { addressOf } from '../../base/net/host-port.ts';
import { systemClock } from '../../base/clock.ts';
import { setTrustingContext } from '../../base/crypto/trusted-certificates.ts';
import { keepDescriptorReserve } from '../../base/system/descriptor-reserve.ts';
import { Http1 } from './http1.ts';
import { grpcOnly } from './http-answer.ts';
import { preface } from '../http2/frame.ts';
import type { GrpcServerOptions, Traffic } from './server.ts';
import { shortPath } from '../../base/net/unix-socket.ts';
import { removeStaleSocket } from './stale-socket.ts';
import { contextOf, pemNow, requiresClientCert } from './tls.ts';
import { needsTls, unixPathOf } from './unix-path.ts';

/** clients must send their first bytes within this time */
export const handshakeMs = 10_000;

/** Takes an HTTP/2 connection. `first` is the data that was read to detect the protocol. The socket is paused. */
export type TakeHttp2 = (socket: Socket, first: Buffer) => void;

/**
 * Serves gRPC and plain HTTP/1.1 on the same ports. It listens on the URLs, terminates TLS with reloadable
 * certificates, checks clients' certificates, and detects the protocol by the first bytes.
 *
 *     socket ── TLS? ──┬── "GET /health"  → Http1
 *                      └── anything else  → takeHttp2
 */
export class PortMux {
  readonly #http1: Http1;
  readonly #onRefused: GrpcServerOptions['onRefused'];
  readonly #protocols: readonly string[];
  readonly #takeHttp2: TakeHttp2;
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  #isCut = false;
  /** sockets whose protocol is not known yet */
  readonly #undecided = new Set<Socket>();
  /** the total bytes sent and received by sockets that have since closed */
  #past: Traffic = { receivedBytes: 0, sentBytes: 0 };

  /** @param protocols the ALPN protocols for TLS, in order of preference */
  constructor({ http = grpcOnly, onRefused }: GrpcServerOptions, protocols: readonly string[], takeHttp2: TakeHttp2) {
    this.#protocols = protocols;
    this.#http1 = new Http1(http);
    this.#onRefused = onRefused;
    this.#takeHttp2 = takeHttp2;
  }

  /**
   * Returns the ports in the order of the URLs. Rejects if it cannot listen on one; call `stopListening` then to free
   * the others.
   */
  async listen({ urls, tls, onOverload }: GrpcServerOptions): Promise<number[]> {
    const ports: number[] = [];
    for (const url of urls) ports.push(await this.#bind(url, tls, onOverload));
    return ports;
  }

  /** Accepts no new connections; resolves when all existing ones are closed. */
  async stopListening(): Promise<void> {
    await Promise.all(this.#servers.map((server) => new Promise<void>((resolve) => server.close(() => resolve()))));
  }

  /**
   * Closes all connections except HTTP/2 connections, which `takeHttp2` owns. A connection that is still in its TLS
   * handshake is closed when the handshake ends; otherwise `stopListening` would never resolve.
   */
  cut(): void {
    this.#isCut = true;
    for (const socket of this.#undecided) socket.destroy();
    this.#http1.close();
  }

  traffic(): Traffic {
    let sum = this.#past;
    for (const socket of this.#sockets) sum = added(sum, socket);
    return sum;
  }

  async #bind(
    url: string,
    tls: GrpcServerOptions['tls'],
    onOverload: GrpcServerOptions['onOverload'],
  ): Promise<number> {
    const secure = needsTls(url);
    if (secure && tls === undefined) throw new Error(`${url} needs a certificate and a key`);
    const onSocket = (socket: Socket): void => this.#accept(socket);
    const server = secure && tls !== undefined ? this.#tlsServer(tls, onSocket) : createServer(onSocket);
    if (onOverload !== undefined) keepDescriptorReserve(server, 'store', onOverload);
    const path = unixPathOf(url);
    const short = path === undefined ? undefined : shortPath(path);
    // Node.js removes the socket by its short path when the server closes
    server.once('close', () => short?.done());
    if (short !== undefined) await removeStaleSocket(short.path);
    await new Promise<void>((resolve, reject) => {
      server.once('error', (error) => {
        reject(new Error(`cannot listen on ${url}: ${error.message}`, { cause: error }));
      });
      server.listen(short === undefined ? addressOf(url) : { path: short.path }, resolve);
    });
    this.#servers.push(server);
    const address = server.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }

  #tlsServer(tls: NonNullable<GrpcServerOptions['tls']>, onSocket: (socket: Socket) => void): Server {
    let pem = pemNow(tls);
    const server = createTlsServer({
      ...contextOf(tls, pem, 'server'),
      requestCert: requiresClientCert(tls),
      rejectUnauthorized: false, // we check client certificates below, so that we can log why one is refused
      ALPNProtocols: [...this.#protocols],
      handshakeTimeout: handshakeMs,
    });
    setTrustingContext(server, contextOf(tls, pem, 'server'));
    // update the certificates before Node.js handles a new connection
    server.prependListener('connection', () => {
      const now = pemNow(tls);
      if (now !== pem) setTrustingContext(server, contextOf(tls, now, 'server'));
      pem = now;
    });
    server.on('secureConnection', (socket) => {
      const reason = requiresClientCert(tls) ? whyRefused(socket, tls) : undefined;
      if (reason === undefined) onSocket(socket);
      else {
        this.#onRefused?.(remoteOf(socket), reason);
        socket.destroy();
      }
    });
    server.on('tlsClientError', (error, socket) => {
      this.#onRefused?.(remoteOf(socket), error.message);
      socket.destroy(); // Node.js reports a handshake timeout, but does not close the socket
    });
    return server;
  }

  /**
   * Detects the protocol by the first bytes: HTTP/1.1 starts with a method and a path; everything else must be HTTP/2.
   */
  #accept(socket: Socket): void {
    if (this.#isCut) {
      socket.destroy();
      return;
    }
    this.#sockets.add(socket);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      this.#past = added(this.#past, socket);
    });
    socket.setNoDelay(true);
    socket.on('error', () => {}); // 'close' follows
    const silence = systemClock.after(handshakeMs, () => socket.destroy());
    const decided = (): void => {
      silence();
      this.#undecided.delete(socket);
    };
    this.#undecided.add(socket);
    socket.once('close', decided);
    let first: Buffer = Buffer.alloc(0);
    const listen = (chunk: Buffer): void => {
      first = first.length === 0 ? chunk : Buffer.concat([first, chunk]);
      const start = first.toString('latin1', 0, methodBytesMax);
      if (partialMethod.test(start) || isPartialPreface(first)) return;
      decided();
      socket.off('close', decided).off('data', listen);
      socket.pause();
      if (http1Request.test(start)) this.#http1.take(socket, first);
      else this.#takeHttp2(socket, first);
    };
    socket.on('data', listen);
  }
}

const remoteOf = ({ remoteAddress, remotePort }: Socket): string =>
  remoteAddress === undefined ? 'unknown' : `${remoteAddress}:${remotePort}`;

/** Returns the reason to refuse the client's certificate; undefined if it is valid. */
function whyRefused(socket: TLSSocket, tls: NonNullable<GrpcServerOptions['tls']>): string | undefined {
  const certificate = socket.getPeerCertificate(true);
  if (certificate.subject === undefined) return 'the client sent no certificate';
  // `authorizationError` is typed as an Error, but it is really the error's code
  if (!socket.authorized) return `the client's certificate is invalid: ${String(socket.authorizationError)}`;
  return tls.refuses?.(certificate);
}

const added = ({ receivedBytes, sentBytes }: Traffic, { bytesRead, bytesWritten }: Socket): Traffic => ({
  receivedBytes: receivedBytes + bytesRead,
  sentBytes: sentBytes + bytesWritten,
});

const http1Request = /^[A-Z]{3,7} \//;
const partialMethod = /^[A-Z]{1,7} ?$/;
const methodBytesMax = 10;
/** RFC 9113, section 3.4: a client sends the preface and a SETTINGS frame without waiting for the server */
const http2GreetingBytes = preface.length + 9;

const isPartialPreface = (bytes: Buffer): boolean =>
  bytes.length < http2GreetingBytes &&
  bytes.subarray(0, preface.length).equals(preface.subarray(0, Math.min(bytes.length, preface.length)));
