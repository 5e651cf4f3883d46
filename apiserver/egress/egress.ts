import { lookup as dnsLookup, type LookupAddress } from 'node:dns';
import { Agent as HttpAgent, type AgentOptions } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { isIP, type LookupFunction } from 'node:net';
import { networkInterfaces } from 'node:os';
import { allowPartialTrustChain } from '../../base/crypto/trusted-certificates.ts';
import { dialUpgrade, type NotUpgraded, type Upgraded, type UpgradeRequest } from '../../base/http/upgrade-tunnel.ts';
import { withoutBrackets } from '../../base/net/host-port.ts';
import { isLoopback } from '../../base/net/ip-address.ts';
import { descriptorShortage } from '../../base/system/descriptor-reserve.ts';
import type { Endpoint } from '../../api/types/discovery-v1.ts';
import { canonicalAddress } from './cluster-addresses.ts';
import type { ConnectProxy, Destination, EgressSelector } from './egress-selector.ts';
import { tunnelAgent } from './tunnel-agent.ts';

/** Thrown when the API server refuses to open a connection. */
export class DialRefused extends Error {
  override readonly name = 'DialRefused';
}

/** Connections stay open for the next request. Idle ones do not keep this process from exiting. */
const reusable: AgentOptions = {
  keepAlive: true,
  /** the limit of concurrent connections to one server; further requests wait while their timeout keeps running */
  maxSockets: 1024,
  maxFreeSockets: 64,
};

const directAgent = (protocol: string): HttpAgent =>
  protocol === 'https:' ? new HttpsAgent(reusable) : new HttpAgent(reusable);

/** Knows the addresses of the cluster's pods and Services, and decides which of them we may connect to. */
export interface KnownAddresses {
  /** resolves once the addresses are known; rejects after a timeout */
  ready(): Promise<void>;
  /** returns the reason why we must not connect to the address; undefined if we may */
  refusalAt(address: string, isOwn: (address: string) => boolean): string | undefined;
  /** like `refusalAt`, for an endpoint of a Service in `namespace`. It also checks the endpoint's pod */
  refusalOfEndpoint(
    endpoint: Endpoint,
    namespace: string,
    isOwn: (address: string) => boolean,
  ): Promise<string | undefined>;
}

/** A connection to the unspecified address goes to loopback, too. */
const reachesLoopback = (address: string): boolean => isLoopback(address) || address === '0.0.0.0' || address === '::';

/** True for this machine's own addresses. A connection to one of them never leaves the machine. */
function isOwnAddress(address: string): boolean {
  if (reachesLoopback(address)) return true;
  const own = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  return own.some((each) => canonicalAddress(each.address) === address);
}

/** Options for requests of node:http or node:https, with or without a proxy. */
export interface Route {
  readonly agent: HttpAgent;
  readonly lookup?: LookupFunction;
}

/**
 * Controls the API server's outgoing connections to webhooks, extension API servers, kubelets, pods and issuers of
 * tokens. It prevents connections to fake addresses of simulated pods, and sends each connection through the proxy that
 * is configured for its destination.
 */
export class Egress {
  readonly #selector: EgressSelector;
  /** keyed by protocol and then by proxy; the proxy `undefined` means a direct connection */
  readonly #agents = new Map<string, Map<ConnectProxy | undefined, HttpAgent>>();
  #known: KnownAddresses | undefined;

  /** the environment variables, from which `HTTPS_PROXY` and `NO_PROXY` are read */
  readonly environment: NodeJS.ProcessEnv;

  constructor(selector: EgressSelector = {}, environment = process.env) {
    this.#selector = selector;
    this.environment = environment;
  }

  /** True if the egress selector configuration has an entry for this destination, even a direct one without a proxy. */
  knows(destination: Destination): boolean {
    return this.#selector[destination] !== undefined;
  }

  /**
   * Returns the proxy for a destination; undefined for a direct connection. If the proxy is on this machine,
   * connections to a loopback `host` are direct.
   */
  proxyTo(destination: Destination | undefined, host = ''): ConnectProxy | undefined {
    const way = destination && this.#selector[destination];
    if (way === undefined || way === 'direct') return undefined;
    return 'socketPath' in way && way.isLocal === true && reachesLoopback(canonicalAddress(host) ?? '')
      ? undefined
      : way;
  }

  /** Sets the known addresses. Until this is called, only loopback addresses are allowed. */
  guard(known: KnownAddresses): void {
    this.#known = known;
  }

  #refusalAt(address: string): string | undefined {
    const canonical = canonicalAddress(address) ?? address;
    if (reachesLoopback(canonical)) return undefined;
    if (this.#known === undefined)
      return `the addresses of the cluster are not known yet, and ${address} may be one of them`;
    return this.#known.refusalAt(canonical, isOwnAddress);
  }

  /** Rejects with a DialRefused if `host` is a forbidden IP address. Call it before you open or reuse a connection. */
  async allow(host: string): Promise<void> {
    const bare = withoutBrackets(host);
    const address = canonicalAddress(bare);
    if (address === undefined || !reachesLoopback(address)) await this.#known?.ready();
    const refusal = isIP(bare) === 0 ? undefined : this.#refusalAt(bare);
    if (refusal !== undefined) throw new DialRefused(refusal);
  }

  /**
   * Returns the options for a request, with reusable connections. Rejects with a DialRefused if the host is forbidden.
   */
  async towards(
    server: { readonly host: string; readonly protocol: string },
    destination: Destination,
  ): Promise<Route> {
    const { host, protocol } = server;
    await this.allow(host);
    const proxy = this.proxyTo(destination, withoutBrackets(host));
    const agents = this.#agents.get(protocol) ?? new Map<ConnectProxy | undefined, HttpAgent>();
    const agent = agents.get(proxy) ?? (proxy ? tunnelAgent(proxy, protocol, reusable) : directAgent(protocol));
    this.#agents.set(protocol, agents.set(proxy, agent));
    return proxy === undefined ? { agent, lookup: this.lookup } : { agent };
  }

  /** Returns the reason why we must not connect to this endpoint; undefined if we may. */
  async refusalOf(endpoint: Endpoint, namespace: string): Promise<string | undefined> {
    await this.#known?.ready();
    return this.#known?.refusalOfEndpoint(endpoint, namespace, isOwnAddress);
  }

  /** Like dns.lookup, but without forbidden addresses. */
  readonly lookup: LookupFunction = (hostname, options, callback) => {
    dnsLookup(hostname, { ...options, all: true }, (error, found) => {
      if (error !== null) {
        callback(error, []);
        return;
      }
      const allowed: LookupAddress[] = [];
      let refusal: string | undefined;
      for (const each of found) {
        const why = this.#refusalAt(each.address);
        if (why === undefined) allowed.push(each);
        else refusal ??= why;
      }
      const [first] = allowed;
      if (first === undefined) callback(new DialRefused(refusal ?? `${hostname} has no address`), []);
      else if (options.all === true) callback(null, allowed);
      else callback(null, first.address, first.family);
    });
  };

  /** Checks the address, then opens an upgraded connection into the cluster, through the proxy if there is one. */
  async dialUpgrade(options: UpgradeRequest): Promise<Upgraded | NotUpgraded> {
    const { hostname, protocol } = options.url;
    await this.allow(hostname);
    // refuse if file descriptors run short, because a single HTTP/2 client can request a thousand log streams
    const shortage = descriptorShortage('api');
    if (shortage !== undefined) throw new DialRefused(shortage);
    const proxy = this.proxyTo('cluster', withoutBrackets(hostname));
    const route = proxy === undefined ? { lookup: this.lookup } : { agent: tunnelAgent(proxy, protocol) };
    const tls = options.tls && { ...options.tls, allowPartialTrustChain };
    return dialUpgrade({ ...options, ...(tls && { tls }), ...route });
  }
}
