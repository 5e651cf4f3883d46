import type { Agent, buildConnector, Dispatcher, RequestInit, Response } from 'undici';
import { allowPartialTrustChain } from '../../base/crypto/trusted-certificates.ts';
import type { Egress } from './egress.ts';
import type { ConnectProxy, Destination } from './egress-selector.ts';
import { httpsProxy } from './https-proxy.ts';
import type { RequestOptions, UndiciAgent } from './undici-agent.ts';

type AgentOptions = Omit<Agent.Options, 'connect'> & {
  readonly connect?: buildConnector.BuildOptions;
  /** true to use `HTTPS_PROXY`, unless the egress selector sets a proxy for the destination */
  readonly usesEnvironment?: boolean;
};

/** the same limit as in Go's HTTP client */
const redirectsMax = 10;
const redirectCodes: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

/**
 * An HTTP client for outgoing requests. It loads undici on the first request, because most API servers never send one,
 * and loading would take a large part of their startup time.
 */
export class HttpAgent {
  readonly #options: AgentOptions;
  readonly #egress: Egress;
  readonly #destination: Destination | undefined;
  #loading: Promise<UndiciAgent> | undefined;

  /** `destination` selects the proxy in the egress selector configuration; undefined selects none. */
  constructor(options: AgentOptions, egress: Egress, destination: Destination | undefined) {
    this.#options = options;
    this.#egress = egress;
    this.#destination = destination;
  }

  async request(url: string, options: RequestOptions): Promise<Dispatcher.ResponseData> {
    await this.#egress.allow(new URL(url).hostname);
    return (await this.#loaded()).request(url, options);
  }

  async fetch(url: string, init: RequestInit): Promise<Response> {
    await this.#egress.allow(new URL(url).hostname);
    return (await this.#loaded()).fetch(url, init);
  }

  /** Follows the redirects of a GET. Each target must use HTTPS and pass `egress.allow`. */
  async follow(url: string, init: RequestInit): Promise<Response> {
    let target = url;
    for (let redirects = 0; redirects < redirectsMax; redirects++) {
      const response = await this.fetch(target, { ...init, redirect: 'manual' });
      const location = response.headers.get('location');
      if (location === null || !redirectCodes.has(response.status)) return response;
      await response.body?.cancel();
      target = new URL(location, target).href;
      if (!target.startsWith('https:')) throw new Error(`${url} redirects to ${target}, which is not https`);
    }
    throw new Error(`${url}: stopped after ${redirectsMax} redirects`);
  }

  /** Aborts running requests. */
  async destroy(): Promise<void> {
    await (await this.#loading)?.dispatcher.destroy();
  }

  /** Closes after running requests have finished. */
  async close(): Promise<void> {
    await (await this.#loading)?.dispatcher.close();
  }

  #loaded(): Promise<UndiciAgent> {
    const { usesEnvironment = false, ...options } = this.#options;
    const egress = this.#egress;
    const connect = { ...options.connect, allowPartialTrustChain, lookup: egress.lookup };
    const hasProxy = egress.proxyTo(this.#destination) !== undefined;
    const proxyTo = (host: string, port: number | string): ConnectProxy | undefined =>
      hasProxy ? egress.proxyTo(this.#destination, host) : httpsProxy({ host, port }, egress.environment);
    return (this.#loading ??= import('./undici-agent.ts').then(
      ({ throughProxy, UndiciAgent }) =>
        new UndiciAgent({
          ...options,
          connect: hasProxy || usesEnvironment ? throughProxy(proxyTo, connect) : connect,
        }),
    ));
  }
}
