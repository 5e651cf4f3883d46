import type { SecureContext } from 'node:tls';
import { buildConnector, Pool, ProxyAgent, type Dispatcher } from 'undici';
import { expectServerName } from '../../base/net/server-name.ts';
import { connectTimeoutMs } from './http2-connections.ts';
import { keepAliveMs } from './request-connection.ts';
import type { HttpAnswer, HttpRequest } from './http-exchange.ts';
import type { ClientConfig } from '../types.ts';

/** The connection limits for ordinary requests and for watches. */
const requestConnectionsMax = 16;
const watchConnectionsMax = 256;

const commonOptions = {
  pipelining: 1,
  keepAliveTimeout: keepAliveMs,
  headersTimeout: 0,
  bodyTimeout: 0,
  allowH2: false,
};

interface Pools {
  /** undefined without TLS */
  readonly context: SecureContext | undefined;
  readonly requests: Dispatcher;
  readonly watches: Dispatcher;
}

/** Connections to a server that only supports HTTP/1.1, or is behind a proxy. Each handles one request at a time. */
export class Http1Connections {
  readonly #origin: string;
  readonly #config: ClientConfig;
  readonly #context: () => SecureContext;
  /** the current pools, and replaced ones that still have running requests */
  readonly #open = new Set<Dispatcher>();
  #current: Pools | undefined;
  #isClosed = false;

  constructor(url: string, config: ClientConfig, context: () => SecureContext) {
    this.#origin = new URL(url).origin;
    this.#config = config;
    this.#context = context;
  }

  async send(request: HttpRequest, isWatch: boolean): Promise<HttpAnswer> {
    if (this.#isClosed) throw new Error('the client is closed');
    const { watches, requests } = this.#pools();
    const { statusCode, headers, body } = await (isWatch ? watches : requests).request({
      ...request,
      origin: this.#origin,
    });
    return { statusCode, headers, body: body.on('error', () => {}) }; // readers of the body get the error
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(Array.from(this.#open, (pool) => pool.destroy()));
  }

  /** After a certificate renewal, opens new pools. The old ones close when their requests have ended. */
  #pools(): Pools {
    const context = this.#origin.startsWith('https:') ? this.#context() : undefined;
    if (this.#current !== undefined && this.#current.context === context) return this.#current;
    for (const pool of this.#open) pool.close(() => this.#open.delete(pool));
    const requests = this.#openPool(context, requestConnectionsMax);
    const watches = this.#openPool(context, watchConnectionsMax);
    return (this.#current = { context, requests, watches });
  }

  /** With a proxy, the connections are tunnels, and TLS is end-to-end with the server. */
  #openPool(secureContext: SecureContext | undefined, connections: number): Dispatcher {
    const { proxyUrl, tlsServerName, insecureSkipTlsVerify } = this.#config;
    const connect = {
      timeout: connectTimeoutMs,
      secureContext,
      allowH2: false,
      ...(tlsServerName !== undefined && expectServerName(tlsServerName)),
      ...(insecureSkipTlsVerify && { rejectUnauthorized: false }),
    };
    const pool =
      proxyUrl === undefined
        ? new Pool(this.#origin, { ...commonOptions, connect: buildConnector(connect), connections })
        : new ProxyAgent({ ...commonOptions, uri: proxyUrl, proxyTunnel: true, requestTls: connect, connections });
    this.#open.add(pool);
    return pool;
  }
}
