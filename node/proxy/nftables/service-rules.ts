/** Computes the rules of one Service on one node from the Service, its EndpointSlices and the node. */
import type { Service, ServicePort } from '../../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../../api/types/discovery-v1.ts';
import { cidrFamily } from '../../../api/meta/ip.ts';
import { chooseEndpoints, type ChosenEndpoints } from '../choose-endpoints.ts';
import { endpointPlaces, type Family, type NodeView } from '../endpoint-places.ts';
import { addressesOf, affinitySecondsOf, isProxied, machinePorts, sourceRangesOf } from '../service-addresses.ts';
import { addressesExcept, rangesPerRuleMax } from './addresses-except.ts';
import { poolRules } from './pool-rules.ts';
import { familyKeywords, markForMasquerade, type RulePart } from './rule-part.ts';
import { splitChain } from './split-chain.ts';

export interface ProxyView extends NodeView {
  /**
   * the CIDRs of this node's pods. Other clients count as external, even pods of other nodes, because an endpoint
   * that is not on this node would reply to such a pod directly, and bypass this node's NAT
   */
  readonly podCidrs: readonly string[];
  /** the IP addresses in this node's status */
  readonly nodeIps?: readonly string[];
  /** returns the IP addresses of all nodes */
  readonly allNodeIps?: () => readonly string[];
  /** the host machine's loopback range that routes to Services, if any, such as `127.25.43.0/24` */
  readonly machineRange?: string;
  /** cluster IPs that get no rules while they have no endpoints, so that a fallback (the built-in DNS) can answer */
  readonly answeredElsewhere?: readonly string[];
  /** false if the kernel lacks nft_hash, without which existing UDP flows keep going to removed endpoints */
  readonly hasHashes?: boolean;
}

type Protocol = 'tcp' | 'udp' | 'sctp';
const chainNameMax = 80;

/**
 * Returns an id such as `default/web/tcp/http`. If that is too long for nft, it uses the Service's uid instead of the
 * names.
 */
function portIdOf({ metadata }: Service, { name = '', port }: ServicePort, protocol: Protocol): string {
  const id = `${metadata?.namespace}/${metadata?.name}/${protocol}/${name || port}`;
  return id.length <= chainNameMax ? id : `${metadata?.uid}/${protocol}/${port}`;
}

/** Where the traffic for an address or a node port goes. `chain` is undefined if no endpoint can take it. */
interface Destination {
  readonly chain: string | undefined;
  /** the verdict for packets without an endpoint */
  readonly refusal: 'goto refuse' | 'drop' | undefined;
}

class PortRules {
  readonly #service: Service;
  readonly #port: ServicePort;
  readonly #family: Family;
  readonly #view: ProxyView;
  readonly #protocol: Protocol;
  readonly #id: string;
  readonly #chosen: ChosenEndpoints;
  readonly #chains: Record<string, readonly string[]> = {};
  readonly #sets: Record<string, string> = {};
  readonly #elements: RulePart['elements'][number][] = [];

  constructor(
    service: Service,
    port: ServicePort,
    slices: readonly EndpointSlice[],
    { family, view }: { readonly family: Family; readonly view: ProxyView },
  ) {
    this.#service = service;
    this.#port = port;
    this.#family = family;
    this.#view = view;
    this.#protocol = (port.protocol ?? 'TCP').toLowerCase() as Protocol;
    this.#id = portIdOf(service, port, this.#protocol);
    this.#chosen = chooseEndpoints(endpointPlaces(slices, port, family, view), view);
  }

  make(): RulePart {
    const { spec } = this.#service;
    const { cluster, external, balancers } = addressesOf(this.#service, this.#family);
    const isInternalLocal = spec?.internalTrafficPolicy === 'Local';
    const isAnswered = this.#chosen.cluster.length === 0 && this.#view.answeredElsewhere?.includes(cluster ?? '');
    if (cluster !== undefined && isAnswered !== true) {
      this.#route([cluster], this.#internal(isInternalLocal ? 'local' : 'cluster'));
      this.#elements.push(['cluster-ips', cluster, '']);
    }
    const { nodePort } = this.#port;
    const onMachine = this.#onMachine();
    if (external.length > 0 || balancers.length > 0 || onMachine.size > 0 || nodePort) {
      const destination = this.#external();
      this.#route([...external, ...balancers], destination);
      for (const [ip, ports] of onMachine) for (const port of ports) this.#route([ip], destination, port);
      if (nodePort) this.#routeNodePort(nodePort, destination);
      this.#guard(balancers);
    }
    for (const { ip, isLocal } of [...this.#chosen.cluster, ...this.#chosen.local]) {
      if (isLocal) this.#elements.push(['hairpins', `${ip} . ${ip}`, '']);
    }
    return { chains: this.#chains, sets: this.#sets, elements: this.#elements };
  }

  get #followsFlows(): boolean {
    return this.#protocol === 'udp' && this.#view.hasHashes !== false;
  }

  /** Returns the chain that sends connections to the endpoints of a traffic policy. Undefined without endpoints. */
  #pool(policy: 'cluster' | 'local'): string | undefined {
    const places = this.#chosen[policy];
    if (places.length === 0) return undefined;
    const id = `${policy}/${this.#id}`;
    if (this.#chains[id] !== undefined) return id;
    const affinitySeconds = affinitySecondsOf(this.#service);
    const followsFlows = this.#followsFlows;
    const pool = { id, portId: this.#id, protocol: this.#protocol, places, affinitySeconds, followsFlows };
    const { chains, sets } = poolRules(pool, this.#family);
    Object.assign(this.#chains, chains);
    Object.assign(this.#sets, sets);
    return id;
  }

  /**
   * Returns the verdict for packets that no endpoint can take. They are refused, unless the policy is Local and other
   * nodes have endpoints: in that case they are dropped.
   */
  #refusalOf(chain: string | undefined): Destination['refusal'] {
    if (chain !== undefined) return undefined;
    return this.#chosen.cluster.length > 0 ? 'drop' : 'goto refuse';
  }

  #internal(policy: 'cluster' | 'local'): Destination {
    const chain = this.#pool(policy);
    return { chain, refusal: this.#refusalOf(chain) };
  }

  /**
   * Returns the destination for clients outside the cluster. With the policy Cluster, they reach any endpoint,
   * masqueraded as this node. With Local, they reach only this node's endpoints, which see the client's address. This
   * node and its pods always reach all endpoints.
   */
  #external(): Destination {
    const cluster = this.#pool('cluster');
    if (this.#service.spec?.externalTrafficPolicy !== 'Local') {
      if (cluster === undefined) return { chain: undefined, refusal: 'goto refuse' };
      return {
        chain: this.#entry([markForMasquerade, `goto ${cluster}`], [`goto zone/${cluster}`]),
        refusal: undefined,
      };
    }
    const local = this.#pool('local');
    if (cluster === undefined && local === undefined) return { chain: undefined, refusal: 'goto refuse' };
    const { ip } = familyKeywords[this.#family];
    const inside = (to: string, ...forNode: string[]): string[] => [
      ...this.#ownPods().map((cidr) => `${ip} saddr ${cidr} goto ${to}`),
      ['fib saddr type local', ...forNode, `goto ${to}`].join(' '),
    ];
    // masquerade the node's own connections: their source may be the Service's address, which other nodes may hold too
    const rules = [
      ...(cluster === undefined ? [] : inside(cluster, markForMasquerade)),
      ...(local === undefined ? [] : [`goto ${local}`]),
    ];
    const zones = [
      ...(cluster === undefined ? [] : inside(`zone/${cluster}`)),
      ...(local === undefined ? [] : [`goto zone/${local}`]),
    ];
    return { chain: this.#entry(rules, zones), refusal: this.#refusalOf(local) };
  }

  #ownPods(): string[] {
    return this.#view.podCidrs.filter((cidr) => cidrFamily(cidr) === this.#family);
  }

  #entry(rules: readonly string[], zones: readonly string[]): string {
    const id = `external/${this.#id}`;
    this.#chains[id] = rules;
    if (this.#followsFlows) this.#chains[`zone/${id}`] = zones;
    return id;
  }

  /** Returns the load balancer's addresses in the host's loopback range (`machineRange`), with their ports. */
  #onMachine(): Map<string, number[]> {
    const isThere = this.#view.machineRange !== undefined && this.#family === 'IPv4';
    return isThere ? machinePorts(this.#service, this.#port) : new Map<string, number[]>();
  }

  #route(ips: readonly string[], { chain, refusal }: Destination, port = this.#port.port): void {
    for (const ip of ips) {
      const element = `${ip} . ${this.#protocol} . ${port}`;
      if (chain !== undefined) this.#elements.push(['service-ips', element, `goto ${chain}`]);
      if (chain !== undefined && this.#followsFlows) {
        this.#elements.push(['flow-ips', `${ip} . ${port}`, `goto zone/${chain}`]);
      }
      if (refusal !== undefined) this.#elements.push(['refused-ips', element, refusal]);
    }
  }

  #routeNodePort(nodePort: number, { chain, refusal }: Destination): void {
    const element = `${this.#protocol} . ${nodePort}`;
    if (chain !== undefined) this.#elements.push(['node-ports', element, `goto ${chain}`]);
    if (chain !== undefined && this.#followsFlows) {
      this.#elements.push(['flow-ports', String(nodePort), `goto zone/${chain}`]);
    }
    if (refusal !== undefined) this.#elements.push(['refused-ports', element, refusal]);
  }

  /** Drops packets to the load balancer's addresses unless their source is in `loadBalancerSourceRanges`. */
  #guard(balancers: readonly string[]): void {
    const ranges = sourceRangesOf(this.#service, this.#family, this.#view.nodeIps);
    if (ranges.length === 0 || balancers.length === 0) return;
    const id = `guard/${this.#id}`;
    const { ip } = familyKeywords[this.#family];
    const others =
      ranges.length > rangesPerRuleMax
        ? addressesExcept(this.#family === 'IPv4' ? '0.0.0.0/0' : '::/0', ranges)
        : [`!= { ${ranges.join(', ')} }`];
    Object.assign(
      this.#chains,
      splitChain(
        id,
        others.map((set) => `${ip} saddr ${set} drop`),
      ),
    );
    for (const address of balancers) {
      this.#elements.push(['guarded-ips', `${address} . ${this.#protocol} . ${this.#port.port}`, `goto ${id}`]);
    }
  }
}

export function serviceRules(
  service: Service,
  slices: readonly EndpointSlice[],
  family: Family,
  view: ProxyView,
): RulePart {
  const parts = isProxied(service)
    ? (service.spec?.ports ?? []).map((port) => new PortRules(service, port, slices, { family, view }).make())
    : [];
  return {
    chains: Object.assign({}, ...parts.map(({ chains }) => chains)) as RulePart['chains'],
    sets: Object.assign({}, ...parts.map(({ sets }) => sets)) as RulePart['sets'],
    elements: parts.flatMap(({ elements }) => elements),
  };
}
