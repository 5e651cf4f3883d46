import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { Socket } from 'node:net';
import type { TLSSocket, TlsOptions } from 'node:tls';
import { fastify, type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import { InFlight } from '../../base/in-flight.ts';
import { systemClock } from '../../base/clock.ts';
import { headerBytesMax } from '../../base/http/http-limits.ts';
import { parseFromStream } from '../../base/http/parse-from-stream.ts';
import { refuseUnreadable } from '../../base/http/refuse-unreadable.ts';
import { mayUpgrade, upgradeResponse } from '../../base/http/upgrade-response.ts';
import { messageOf } from '../../base/message-of.ts';
import { parseHead } from './parsed-head.ts';
import type { IncomingRequest } from './http-context.ts';
import { maxRequestBytes, type Intake } from './intake.ts';
import { ResponseOutlet } from './outlet.ts';

const timeoutCheckMs = 5_000;

/** Our routes have no schemas, so we skip fastify's compilers, which load slowly. */
const noSchemas = { buildValidator: schemaRefused, buildSerializer: schemaRefused };
function schemaRefused(): never {
  throw new Error('routes have no schemas here: see noSchemas');
}

export interface Http1Options {
  readonly tls: TlsOptions;
  readonly headersTimeoutMs: number;
  readonly idleTimeoutMs: number;
  readonly bodyTimeoutMs: number;
  /** takes over HTTP/2 connections */
  readonly takeHttp2: (socket: TLSSocket) => void;
}

/**
 * Listens on the port and serves HTTP/1.1. fastify reads bodies up to the size limit and closes idle connections.
 * It does no routing: one catch-all route gets every request, even /healthz and /metrics. This is because HTTP/2
 * requests bypass fastify, and both protocols must go through the same handler chain.
 */
export class Http1Requests {
  readonly #app: FastifyInstance;
  readonly #intake: Intake;
  readonly #options: Http1Options;
  /** the requests whose body is still arriving, each with the number of bytes that its socket had read before */
  readonly #uploads = new InFlight<IncomingMessage, { socket: Socket; before: number }>();
  #batch: (() => void)[] | undefined;

  constructor(intake: Intake, options: Http1Options) {
    this.#intake = intake;
    this.#options = options;
    const app = fastify({
      serverFactory: (handler) => this.#serverFor(handler),
      bodyLimit: maxRequestBytes,
      return503OnClosing: false, // during shutdown, answer normally with `Connection: close`
      schemaController: { compilersFactory: noSchemas },
      clientErrorHandler: refuseUnreadable,
      frameworkErrors: (error, request, reply) => this.#refuse(request, reply, error),
    });
    app.removeAllContentTypeParsers();
    app.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => done(null, body));
    // a proxy passes on the body of any request
    for (const method of ['GET', 'HEAD']) app.addHttpMethod(method, { hasBody: true, overrideExisting: true });
    app.addHook('onRequest', (request, reply, done) => void this.#admit(request, reply, done));
    app.setErrorHandler((error, request, reply) => this.#refuse(request, reply, error));
    app.all('*', (request, reply) => this.#answer(request, reply));
    // for methods that fastify does not know
    app.setNotFoundHandler((request, reply) => this.#answer(request, reply));
    app.server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) =>
      this.#answerUpgrade(request, socket, head),
    );
    this.#app = app;
  }

  get server(): Server {
    return this.#app.server as Server;
  }

  get uploads(): { unfinishedBytes: number; destroy(): void }[] {
    return [...this.#uploads.values()].map(({ socket, before }) => ({
      unfinishedBytes: socket.bytesRead - before,
      destroy: () => socket.destroy(),
    }));
  }

  /** Returns the port. */
  async listen(host: string, port: number): Promise<number> {
    await this.#app.listen({ host, port });
    const address = this.#app.server.address();
    return typeof address === 'object' && address !== null ? address.port : port;
  }

  /** Resolves when all connections are closed. */
  async close(): Promise<void> {
    await this.#app.close();
  }

  #serverFor(handler: (request: IncomingMessage, response: ServerResponse) => void): Server {
    const { tls, headersTimeoutMs, idleTimeoutMs, takeHttp2 } = this.#options;
    const server = createServer(
      {
        ...tls,
        ALPNProtocols: ['h2', 'http/1.1'],
        maxHeaderSize: headerBytesMax,
        shouldUpgradeCallback: mayUpgrade,
        headersTimeout: headersTimeoutMs,
        requestTimeout: 0, // `bodyTimeoutMs` applies instead
        keepAliveTimeout: idleTimeoutMs,
        connectionsCheckingInterval: Math.min(headersTimeoutMs, timeoutCheckMs),
      },
      handler,
    );
    const [takeHttp1] = server.listeners('secureConnection');
    server.removeAllListeners('secureConnection').on('secureConnection', (socket) => {
      if (socket.alpnProtocol === 'h2') takeHttp2(socket);
      else {
        takeHttp1?.call(server, socket);
        parseFromStream(socket);
      }
    });
    return server;
  }

  /** Keeps the result on the request. A WeakMap would make finished requests survive young garbage collections. */
  #arrivalOf(request: FastifyRequest & { arrival?: IncomingRequest }, reply: FastifyReply): IncomingRequest {
    return (request.arrival ??= arrivalOf(request.raw, reply.raw));
  }

  /** Decides whether to read the request's body, or to answer without it. */
  async #admit(request: FastifyRequest, reply: FastifyReply, readBody: () => void): Promise<void> {
    const arrival = this.#arrivalOf(request, reply);
    if (this.#intake.hasNoCredentials(arrival) || arrival.bodyBytes === 0) this.#answer(request, reply);
    else {
      const { raw } = request;
      request.headers = { 'content-type': undefined }; // hides the header from fastify only: our handlers check it
      const cancel = systemClock.after(this.#options.bodyTimeoutMs, () => raw.socket.destroy());
      this.#uploads.set(raw, { socket: raw.socket, before: raw.socket.bytesRead });
      const forget = (): void => {
        cancel();
        this.#uploads.delete(raw);
      };
      raw.once('end', forget);
      arrival.outlet.onceOver(forget);
      const may = this.#intake.mayHaveBody(arrival);
      if (may === true || (await may)) readBody();
      else this.#answer(request, reply);
    }
  }

  #answer(request: FastifyRequest, reply: FastifyReply): void {
    reply.hijack();
    const arrival = this.#arrivalOf(request, reply);
    const body = Buffer.isBuffer(request.body) ? request.body : undefined;
    this.#runBatched(() => this.#intake.answer(arrival, body));
  }

  /**
   * Starts the first request of an event loop turn at once, and the others together at the end of the turn. Requests
   * that start together pass through each handler back to back, as those of an HTTP/2 connection do, which is faster.
   */
  #runBatched(start: () => void): void {
    if (this.#batch !== undefined) {
      this.#batch.push(start);
      return;
    }
    const batch: (() => void)[] = [];
    this.#batch = batch;
    setImmediate(() => {
      this.#batch = undefined;
      for (const startNext of batch) startNext();
    });
    start();
  }

  #refuse(request: FastifyRequest, reply: FastifyReply, error: unknown): void {
    reply.hijack();
    const arrival = this.#arrivalOf(request, reply);
    const isTooLarge = (error as { code?: string }).code === 'FST_ERR_CTP_BODY_TOO_LARGE';
    if (isTooLarge) this.#intake.refuseTooLarge(arrival);
    else this.#intake.refuse(arrival, messageOf(error));
  }

  /** Handles an upgrade. A handler may take over the connection; otherwise the client gets an HTTP response. */
  #answerUpgrade(request: IncomingMessage, socket: Socket, head: Buffer): void {
    const response = upgradeResponse(request, socket);
    if (response === undefined) return;
    this.#intake.answer(arrivalOf(request, response), undefined, () => {
      response.detachSocket(socket);
      return { request, socket, head };
    });
  }
}

function arrivalOf(request: IncomingMessage, response: ServerResponse): IncomingRequest {
  const { method = 'GET', url = '/', headers, rawHeaders, socket } = request;
  const length = headers['content-length'] ?? (headers['transfer-encoding'] === undefined ? 0 : undefined);
  return {
    method,
    uri: url,
    headers,
    parsed: parseHead(method, url, headers),
    rawHeaders,
    socket: socket as TLSSocket,
    outlet: new ResponseOutlet(response, socket),
    bodyBytes: length === undefined ? undefined : Number(length),
  };
}
