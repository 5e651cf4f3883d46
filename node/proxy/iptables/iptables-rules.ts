/** Computes the rules of all Services on one node in the syntax of iptables, for machines without nft. */
import { cidrFamily } from '../../../api/meta/ip.ts';
import type { Service, ServicePort } from '../../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../../api/types/discovery-v1.ts';
import { hostPort } from '../../../base/net/host-port.ts';
import { inKeyOrder, keyOf } from '../../../client/types.ts';
import { chooseEndpoints, type ChosenEndpoints } from '../choose-endpoints.ts';
import { endpointPlaces, type EndpointPlace, type Family } from '../endpoint-places.ts';
import { hashOf, zoneFor } from '../flow-slots.ts';
import { deadPort } from '../nftables/base-rules.ts';
import { shortChain, type IptablesFrame, type IptablesRules, type TableName } from './iptables-script.ts';
import { masqueradeMark } from '../nftables/rule-part.ts';
import { addressesOf, affinitySecondsOf, isProxied, machinePorts, sourceRangesOf } from '../service-addresses.ts';
import type { ProxyView } from '../nftables/service-rules.ts';

const chainPrefix = 'KUORUM-SVC';
/** Lets masqueraded connections pass on a host whose FORWARD policy is DROP. It must run after the NetworkPolicies. */
const acceptChain = `${chainPrefix}-ACCEPT`;

export const servicesFrame: IptablesFrame = {
  prefix: chainPrefix,
  hooks: [
    ['raw', 'PREROUTING', chainPrefix],
    ['raw', 'OUTPUT', chainPrefix],
    ['mangle', 'PREROUTING', chainPrefix],
    ['mangle', 'OUTPUT', chainPrefix],
    ['nat', 'PREROUTING', chainPrefix],
    ['nat', 'OUTPUT', chainPrefix],
    ['nat', 'POSTROUTING', `${chainPrefix}-BACK`],
    ['filter', 'INPUT', chainPrefix],
    ['filter', 'FORWARD', chainPrefix],
    ['filter', 'FORWARD', acceptChain],
    ['filter', 'OUTPUT', chainPrefix],
  ],
  appended: [acceptChain],
};

export interface IptablesOptions {
  readonly family: Family;
  readonly view: ProxyView;
  readonly nodePortAddresses?: readonly string[];
  /** true to masquerade traffic from pods as well, so that all responses return through this node */
  readonly masqueradesAll?: boolean | undefined;
}

/** Services are spread over this many chains by hash, so that a change rewrites only one small chain per table. */
const bucketsCount = 64;
/** Sends a TCP reset, because IPv6 clients ignore an ICMP rejection of a TCP connection. */
const refuseTcp = 'REJECT --reject-with tcp-reset';
const setMark = `-j MARK --set-xmark ${masqueradeMark}/${masqueradeMark}`;
const isMarked = `-m mark --mark ${masqueradeMark}/${masqueradeMark}`;
/** With random ports, connections that start at the same time do not race for one port. */
const masquerade = '-j MASQUERADE --random-fully';

const chainOf = (id: string): string => shortChain(chainPrefix, id);

const bitsOf: Readonly<Record<Family, number>> = { IPv4: 32, IPv6: 128 };
const targetOf = ({ ip, port }: EndpointPlace): string => hostPort(ip, port);

/** The destination of a packet: the address of a Service, or a port of this node. */
type Destination = 'IPS' | 'PORTS';

class RuleWriter {
  readonly #options: IptablesOptions;
  readonly #chains: Record<TableName, Map<string, string[]>> = {
    raw: new Map(),
    mangle: new Map(),
    nat: new Map(),
    filter: new Map(),
  };
  readonly #buckets = new Map<string, string[]>();
  readonly #back = new Set<string>([`${isMarked} -j ${chainPrefix}-MASQ`]);

  constructor(options: IptablesOptions) {
    this.#options = options;
  }

  chain(table: TableName, name: string, rules: readonly string[]): void {
    this.#chains[table].set(name, [...rules]);
  }

  has(name: string): boolean {
    return this.#chains.nat.has(name);
  }

  /** Adds a rule to a bucket's chain, which packets reach from the table's top-level chain. */
  addToBucket(table: TableName, destination: Destination, bucket: number, rule: string): void {
    this.#buckets.getOrInsert(`${table} ${destination} ${bucket}`, []).push(rule);
  }

  /** Masquerades connections from a pod to itself, so that replies pass through this node. */
  hairpin(ip: string): void {
    this.#back.add(`-s ${ip} -d ${ip} -m conntrack --ctstate DNAT ${masquerade}`);
  }

  /** Returns iptables match expressions for the node addresses at which NodePorts are open. */
  #ownPorts(): string[] {
    const { family, nodePortAddresses = [], view } = this.#options;
    const local = '-m addrtype --dst-type LOCAL';
    const ranges = nodePortAddresses.filter((cidr) => cidrFamily(cidr) === family);
    const own =
      ranges.length > 0
        ? ranges.map((range) => `-d ${range} ${local}`)
        : [`! -d ${family === 'IPv4' ? '127.0.0.0/8' : '::1/128'} ${local}`];
    return family === 'IPv4' && view.machineRange !== undefined ? [...own, `-d ${view.machineRange}`] : own;
  }

  finish(): IptablesRules {
    const { family, view } = this.#options;
    for (const [table, chains] of Object.entries(this.#chains) as [TableName, Map<string, string[]>][]) {
      const jumps: Record<Destination, string[]> = { IPS: [], PORTS: [] };
      for (const [name, rules] of this.#buckets) {
        const [of, destination, bucket] = name.split(' ') as [TableName, Destination, string];
        if (of !== table) continue;
        chains.set(`${chainPrefix}-${destination}-${bucket}`, rules);
        jumps[destination].push(`-j ${chainPrefix}-${destination}-${bucket}`);
      }
      const own = this.#ownPorts().map((match) => `${match} -j ${chainPrefix}-PORTS`);
      if (jumps.PORTS.length > 0) chains.set(`${chainPrefix}-PORTS`, jumps.PORTS.sort());
      const rules = [...jumps.IPS.sort(), ...(jumps.PORTS.length > 0 ? own : [])];
      if (table === 'nat' && family === 'IPv4' && view.machineRange !== undefined) {
        for (const protocol of ['tcp', 'udp']) {
          rules.push(`-d ${view.machineRange} -p ${protocol} -j REDIRECT --to-ports ${deadPort}`);
        }
      }
      chains.set(chainPrefix, rules);
    }
    // clear the mark: a tunnel such as VXLAN copies it to its outer packet, which would be masqueraded too
    this.#chains.nat.set(`${chainPrefix}-MASQ`, [`-j MARK --set-xmark 0x0/${masqueradeMark}`, masquerade]);
    this.#chains.nat.set(`${chainPrefix}-BACK`, [...this.#back]);
    this.#chains.filter.set(acceptChain, [
      `${isMarked} -j ACCEPT`,
      '-m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT',
    ]);
    return this.#chains;
  }
}

class PortRules {
  readonly #service: Service;
  readonly #port: ServicePort;
  readonly #options: IptablesOptions;
  readonly #writer: RuleWriter;
  readonly #bucket: number;
  readonly #id: string;
  readonly #protocol: string;
  readonly #chosen: ChosenEndpoints;

  constructor(
    service: Service,
    port: ServicePort,
    slices: readonly EndpointSlice[],
    options: IptablesOptions,
    writer: RuleWriter,
  ) {
    this.#service = service;
    this.#port = port;
    this.#options = options;
    this.#writer = writer;
    this.#bucket = hashOf(keyOf(service)) % bucketsCount;
    this.#protocol = (port.protocol ?? 'TCP').toLowerCase();
    this.#id = `${keyOf(service)}/${this.#protocol}/${port.port}`;
    this.#chosen = chooseEndpoints(endpointPlaces(slices, port, options.family, options.view), options.view);
  }

  write(): void {
    const { spec } = this.#service;
    const { family, view } = this.#options;
    const { cluster, external, balancers } = addressesOf(this.#service, family);
    const isAnswered = this.#chosen.cluster.length === 0 && view.answeredElsewhere?.includes(cluster ?? '');
    if (cluster !== undefined && isAnswered !== true) {
      const isLocal = spec?.internalTrafficPolicy === 'Local';
      const chain = this.#pool(isLocal ? 'local' : 'cluster');
      const at = this.#at(cluster);
      if (chain !== undefined) {
        this.#writer.addToBucket('nat', 'IPS', this.#bucket, `${at} -j ${chainPrefix}-OUTSIDE`);
      }
      this.#route('IPS', at, chain, isLocal);
    }
    const onMachine =
      family === 'IPv4' && view.machineRange !== undefined ? machinePorts(this.#service, this.#port) : new Map();
    const places = [
      ...[...external, ...balancers].map((ip) => this.#at(ip)),
      ...[...onMachine].flatMap(([ip, ports]: [string, number[]]) => ports.map((port) => this.#at(ip, port))),
    ];
    const { nodePort } = this.#port;
    if (places.length > 0 || nodePort) {
      const isLocal = spec?.externalTrafficPolicy === 'Local';
      const chain = this.#external(isLocal);
      for (const at of places) this.#route('IPS', at, chain, isLocal);
      if (nodePort) this.#route('PORTS', this.#dport(nodePort), chain, isLocal);
      this.#guard(balancers);
    }
    for (const { ip, isLocal } of [...this.#chosen.cluster, ...this.#chosen.local]) {
      if (isLocal) this.#writer.hairpin(ip);
    }
  }

  #dport(port: number): string {
    return `-p ${this.#protocol} -m ${this.#protocol} --dport ${port}`;
  }

  #at(ip: string, port = this.#port.port): string {
    return `-d ${ip}/${bitsOf[this.#options.family]} ${this.#dport(port)}`;
  }

  /** Sends packets to `chain`. Uses REJECT if there are no endpoints, and DROP if policy Local finds no local one. */
  #route(destination: Destination, match: string, chain: string | undefined, isLocal: boolean): void {
    const addToBucket = (table: TableName, rule: string): void =>
      this.#writer.addToBucket(table, destination, this.#bucket, rule);
    if (chain !== undefined) addToBucket('nat', `${match} -j ${chain}`);
    if (chain !== undefined && this.#protocol === 'udp')
      addToBucket('raw', `${match} -j CT --zone-orig ${this.#zone()}`);
    if (chain !== undefined && !(isLocal && this.#chosen.local.length === 0)) return;
    const isElsewhere = isLocal && this.#chosen.cluster.length > 0;
    const refusal = this.#protocol === 'tcp' ? refuseTcp : 'REJECT';
    addToBucket('filter', `${match} -m conntrack --ctstate NEW -j ${isElsewhere ? 'DROP' : refusal}`);
  }

  /**
   * Returns a conntrack zone that changes with the set of endpoints. UDP has no connection close, so conntrack would
   * otherwise keep sending a flow to a removed endpoint. In a new zone, all flows choose their endpoints again.
   */
  #zone(): number {
    const all = [...this.#chosen.cluster, ...this.#chosen.local].map(targetOf);
    return zoneFor(all.join());
  }

  /** Returns the chain that gives each connection a random endpoint. Undefined without endpoints. */
  #pool(policy: 'cluster' | 'local'): string | undefined {
    const places = this.#chosen[policy];
    if (places.length === 0) return undefined;
    const name = chainOf(`${policy}/${this.#id}`);
    if (this.#writer.has(name)) return name;
    const seconds = affinitySecondsOf(this.#service);
    const isAffine = seconds !== undefined;
    const chains = places.map((place) => chainOf(`${this.#id}/${targetOf(place)}`));
    const known = chains.map((chain) => `-m recent --name ${chain} --rcheck --seconds ${seconds} --reap -j ${chain}`);
    const spread = places.map((place, i) => {
      const left = places.length - i;
      const chance = left === 1 ? '' : `-m statistic --mode random --probability ${(1 / left).toFixed(10)} `;
      return `${chance}${isAffine ? `-j ${chains[i]}` : this.#dnat(place)}`;
    });
    if (isAffine) {
      for (const [i, place] of places.entries()) {
        const chain = chains[i] ?? '';
        this.#writer.chain('nat', chain, [`-m recent --name ${chain} --set ${this.#dnat(place)}`]);
      }
    }
    this.#writer.chain('nat', name, [...(isAffine ? known : []), ...spread]);
    return name;
  }

  #dnat(place: EndpointPlace): string {
    return `-p ${this.#protocol} -j DNAT --to-destination ${targetOf(place)}`;
  }

  /**
   * Returns the chain for NodePorts, external IPs and load balancer IPs. With the policy Local, clients outside the
   * cluster reach only local endpoints, but this node and its pods still reach all endpoints.
   */
  #external(isLocal: boolean): string | undefined {
    const cluster = this.#pool('cluster');
    const local = isLocal ? this.#pool('local') : undefined;
    if (cluster === undefined && local === undefined) return undefined;
    const name = chainOf(`external/${this.#id}`);
    const { family, view } = this.#options;
    const pods = view.podCidrs.filter((cidr) => cidrFamily(cidr) === family);
    const fromHere = '-m addrtype --src-type LOCAL';
    const inside =
      cluster === undefined
        ? []
        : [...pods.map((cidr) => `-s ${cidr} -j ${cluster}`), `${fromHere} ${setMark}`, `${fromHere} -j ${cluster}`];
    const rules = isLocal ? [...inside, ...(local === undefined ? [] : [`-j ${local}`])] : [setMark, `-j ${cluster}`];
    this.#writer.chain('nat', name, rules);
    return name;
  }

  /** Drops connections to the load balancer's addresses from sources outside `loadBalancerSourceRanges`. */
  #guard(balancers: readonly string[]): void {
    const ranges = sourceRangesOf(this.#service, this.#options.family, this.#options.view.nodeIps);
    if (ranges.length === 0 || balancers.length === 0) return;
    const name = chainOf(`guard/${this.#id}`);
    this.#writer.chain('mangle', name, [...ranges.map((range) => `-s ${range} -j RETURN`), '-j DROP']);
    for (const ip of balancers) {
      const match = `${this.#at(ip)} -m conntrack --ctstate NEW`;
      this.#writer.addToBucket('mangle', 'IPS', this.#bucket, `${match} -j ${name}`);
    }
  }
}

export function iptablesRules(
  services: readonly Service[],
  slicesOf: (service: Service) => readonly EndpointSlice[],
  options: IptablesOptions,
): IptablesRules {
  const writer = new RuleWriter(options);
  const pods = options.view.podCidrs.filter((cidr) => cidrFamily(cidr) === options.family);
  // replies to clients that are not pods must return through this node, at an address that other nodes can reach
  const inside = options.masqueradesAll === true ? [] : pods.map((cidr) => `-s ${cidr} -j RETURN`);
  const outside = [...inside, setMark];
  writer.chain('nat', `${chainPrefix}-OUTSIDE`, pods.length > 0 || options.masqueradesAll ? outside : []);
  for (const service of inKeyOrder(services)) {
    if (!isProxied(service)) continue;
    const slices = slicesOf(service);
    for (const port of service.spec?.ports ?? []) new PortRules(service, port, slices, options, writer).write();
    const { cluster } = addressesOf(service, options.family);
    if (cluster === undefined || options.view.answeredElsewhere?.includes(cluster)) continue;
    const bucket = hashOf(keyOf(service)) % bucketsCount;
    for (const verdict of [`-p tcp -j ${refuseTcp}`, '-j REJECT']) {
      const rest = `-d ${cluster}/${bitsOf[options.family]} -m conntrack --ctstate NEW ${verdict}`;
      writer.addToBucket('filter', 'IPS', bucket, rest);
    }
  }
  return writer.finish();
}
