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

function connectorFor(config: ClientConfig, context: () => SecureContext): buildConnector.connector {
  const common = {
    timeout: connectTimeoutMs,
    keepAlive: true,
    ...(config.tlsServerName === undefined ? {} : expectServerName(config.tlsServerName)),
    ...(config.insecureSkipTlsVerify ? { rejectUnauthorized: false } : {}),
  };
  let connect: buildConnector.connector | undefined;
  return (options, callback) => {
    try {
      connect ??= buildConnector({ ...common, ...(options.protocol === 'https:' && { secureContext: context() }) });
    } catch (error) {
      callback(error as Error, null);
      return;
    }
    connect(options, callback);
  };
}

const commonOptions = { pipelining: 1, keepAliveTimeout: keepAliveMs, headersTimeout: 0, bodyTimeout: 0 };

/** Tunnels through the proxy. TLS is end-to-end with the server. */
function throughProxy(
  uri: string,
  config: ClientConfig,
  context: () => SecureContext,
  connections: number,
): ProxyAgent {
  const { tlsServerName, insecureSkipTlsVerify } = config;
  const requestTls = {
    timeout: connectTimeoutMs,
    secureContext: context(),
    ...(tlsServerName !== undefined && expectServerName(tlsServerName)),
    ...(insecureSkipTlsVerify && { rejectUnauthorized: false }),
  };
  return new ProxyAgent({ ...commonOptions, uri, requestTls, connections });
}

/** Connections to a server that only supports HTTP/1.1, or is behind a proxy. Each handles one request at a time. */
export class Http1Connections {
  readonly #origin: string;
  readonly #requests: Dispatcher;
  readonly #watches: Dispatcher;

  constructor(url: string, config: ClientConfig, context: () => SecureContext) {
    this.#origin = new URL(url).origin;
    const connect = connectorFor(config, context);
    const { proxyUrl } = config;
    const open = (connections: number): Dispatcher =>
      proxyUrl === undefined
        ? new Pool(this.#origin, { ...commonOptions, connect, connections })
        : throughProxy(proxyUrl, config, context, connections);
    this.#requests = open(requestConnectionsMax);
    this.#watches = open(watchConnectionsMax);
  }

  async send(request: HttpRequest, isWatch: boolean): Promise<HttpAnswer> {
    const { statusCode, headers, body } = await (isWatch ? this.#watches : this.#requests).request({
      ...request,
      origin: this.#origin,
    });
    return { statusCode, headers, body: body.on('error', () => {}) }; // readers of the body get the error
  }

  async close(): Promise<void> {
    await Promise.all([this.#requests.destroy(), this.#watches.destroy()]);
  }
}
