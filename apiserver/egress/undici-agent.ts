import { callbackify } from 'node:util';
import { Agent, buildConnector, fetch, request, type Dispatcher, type RequestInit, type Response } from 'undici';
import { headerBytesMax } from '../../base/http/http-limits.ts';
import type { ConnectProxy } from './egress-selector.ts';
import { openTunnel } from './tunnel.ts';
import { withoutBrackets } from '../../base/net/host-port.ts';

export type RequestOptions = Omit<Dispatcher.RequestOptions, 'origin' | 'path' | 'method'> &
  Partial<Pick<Dispatcher.RequestOptions, 'method'>>;

/** Connects through the proxy that `proxyTo` returns for the target, if any. TLS is end-to-end with the server. */
export function throughProxy(
  proxyTo: (host: string, port: number | string) => ConnectProxy | undefined,
  options: buildConnector.BuildOptions,
): buildConnector.connector {
  const connect = buildConnector({ ...options, allowH2: false });
  return (target, callback) => {
    const port = target.port || (target.protocol === 'https:' ? 443 : 80);
    const host = withoutBrackets(target.hostname);
    let proxy: ConnectProxy | undefined;
    try {
      proxy = proxyTo(host, port);
    } catch (error) {
      // undici cannot handle an error that is reported synchronously
      queueMicrotask(() => callback(error as Error, null));
      return;
    }
    if (proxy === undefined) {
      connect(target, callback);
      return;
    }
    const open = callbackify(() => openTunnel(proxy, { host, port }, options.timeout ?? undefined));
    open((error, httpSocket) => {
      if (error !== null) callback(error, null);
      else if (target.protocol === 'https:') connect({ ...target, httpSocket }, callback);
      else callback(null, httpSocket);
    });
  };
}

/** The part of HttpAgent that needs undici. HttpAgent imports this module only on first use. */
export class UndiciAgent {
  readonly dispatcher: Agent;

  constructor(options: Agent.Options) {
    // callers forward HTTP/1.1 headers and upgrades, which HTTP/2 forbids
    this.dispatcher = new Agent({ maxHeaderSize: headerBytesMax, allowH2: false, ...options });
  }

  request(url: string, options: RequestOptions): Promise<Dispatcher.ResponseData> {
    return request(url, { ...options, dispatcher: this.dispatcher });
  }

  /** Like fetch, but rejects with the underlying error instead of the generic "fetch failed". */
  async fetch(url: string, init: RequestInit): Promise<Response> {
    try {
      return await fetch(url, { ...init, dispatcher: this.dispatcher });
    } catch (error) {
      throw error instanceof TypeError && error.cause instanceof Error ? error.cause : error;
    }
  }
}
