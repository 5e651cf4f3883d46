import type { Agent, buildConnector, Dispatcher, RequestInit, Response } from 'undici';
import { allowPartialTrustChain } from '../../base/crypto/trusted-certificates.ts';
import type { Egress } from './egress.ts';
import type { ConnectProxy, Destination } from './egress-selector.ts';
import type { RequestOptions, UndiciAgent } from './undici-agent.ts';

type AgentOptions = Omit<Agent.Options, 'connect'> & { readonly connect?: buildConnector.BuildOptions };

/**
 * Connections to other HTTP servers. It loads undici with the first request, because most API servers never send one, and loading takes
 * a large part of their start.
 */
export class HttpAgent {
  readonly #options: AgentOptions;
  readonly #egress: Egress;
  readonly #destination: Destination | undefined;
  #loading: Promise<UndiciAgent> | undefined;

  /** `destination` chooses the proxy; undefined for none */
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

  /** Aborts running requests. */
  async destroy(): Promise<void> {
    await (await this.#loading)?.dispatcher.destroy();
  }

  /** Closes after running requests have finished. */
  async close(): Promise<void> {
    await (await this.#loading)?.dispatcher.close();
  }

  #loaded(): Promise<UndiciAgent> {
    const connect = { ...this.#options.connect, allowPartialTrustChain, lookup: this.#egress.lookup };
    const [egress, destination] = [this.#egress, this.#destination];
    const isDirect = egress.proxyTo(destination) === undefined;
    const proxyTo = (host: string): ConnectProxy | undefined => egress.proxyTo(destination, host);
    return (this.#loading ??= import('./undici-agent.ts').then(
      ({ throughProxy, UndiciAgent }) =>
        new UndiciAgent({ ...this.#options, connect: isDirect ? connect : throughProxy(proxyTo, connect) }),
    ));
  }
}
