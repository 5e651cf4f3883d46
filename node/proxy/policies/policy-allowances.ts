/**
 * Finds out which traffic NetworkPolicies allow:
 * https://kubernetes.io/docs/concepts/services-networking/network-policies/
 */
import { compareText } from '../../../api/meta/go-text.ts';
import { cidrFamily, ipFamily } from '../../../api/meta/ip.ts';
import { matcherOfSelector } from '../../../api/meta/labels.ts';
import { mainAndSidecars } from '../../../api/pods/containers.ts';
import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { Namespace, Pod } from '../../../api/types/core-v1.ts';
import type { NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort } from '../../../api/types/networking-v1.ts';
import { IpBlock } from '../../../base/net/ip-block.ts';
import { inKeyOrder } from '../../../client/types.ts';
import type { Family } from '../endpoint-places.ts';

/** The built-in nameserver. It is not a pod, but it matches the selectors that policies use for the CoreDNS pods. */
export interface Nameserver {
  /** where it listens */
  readonly addresses: readonly string[];
  /** further addresses by which an ipBlock can match the nameserver, such as one in the pod range */
  readonly aliases: readonly string[];
}

const nameserverPod: Pod = { metadata: { namespace: 'kube-system', labels: { 'k8s-app': 'kube-dns' } } };
const dnsPort = 53;
const dnsPortNames = { UDP: 'dns', TCP: 'dns-tcp' };

export interface PolicyView {
  readonly nameserver?: Nameserver;
  readonly nodeName: string;
  readonly family: Family;
  readonly pods: readonly Pod[];
  readonly namespaces: readonly Namespace[];
}

export type Direction = 'ingress' | 'egress';
type Labels = Readonly<Record<string, string>>;

export interface AddressBlock {
  readonly cidr: string;
  readonly except: readonly string[];
}

/** The remote ends of allowed connections. */
export interface AllowedPeers {
  /** the addresses of pods; absent if the policy names only address blocks */
  readonly pods: readonly string[] | undefined;
  readonly blocks: readonly AddressBlock[];
}

/** The ports that a rule allows. If neither `range` nor `named` is set, all ports of the protocol are allowed. */
export interface AllowedPort {
  /** such as `tcp` */
  readonly protocol: string;
  /** the first and the last port */
  readonly range?: readonly [number, number];
  /** for a named port: the address and port number of each pod that has a port with that name */
  readonly named?: readonly { readonly ip: string; readonly port: number }[];
}

/** Allows traffic that matches one of the peers and one of the ports. An undefined field matches everything. */
export interface Allowance {
  readonly peers: AllowedPeers | undefined;
  readonly ports: readonly AllowedPort[] | undefined;
}

export interface AllowancesOfPolicy {
  /** `namespace/name` */
  readonly name: string;
  readonly directions: ReadonlyMap<Direction, readonly Allowance[]>;
}

/** A pod that policies select. In each direction that a policy covers, traffic passes only if some policy allows it. */
export interface SelectedPod {
  /** `namespace/name` */
  readonly name: string;
  readonly address: string;
  readonly policies: readonly AllowancesOfPolicy[];
}

interface Rule {
  readonly peers: readonly NetworkPolicyPeer[];
  readonly ports: readonly NetworkPolicyPort[];
}

export const addressOf = ({ spec, status }: Pod, family: Family): string | undefined => {
  if (spec?.hostNetwork === true) return undefined;
  return [status?.podIP, ...(status?.podIPs ?? []).map(({ ip }) => ip)].find((ip) => ip && ipFamily(ip) === family);
};

function directionsOf({ spec }: NetworkPolicy): Direction[] {
  const types = spec?.policyTypes ?? ['Ingress', ...(spec?.egress ? ['Egress'] : [])];
  return types.map((type) => type.toLowerCase() as Direction);
}

const rulesOf = ({ spec }: NetworkPolicy, direction: Direction): Rule[] =>
  direction === 'ingress'
    ? (spec?.ingress ?? []).map(({ from = [], ports = [] }) => ({ peers: from, ports }))
    : (spec?.egress ?? []).map(({ to = [], ports = [] }) => ({ peers: to, ports }));

const nameOf = ({ metadata }: Pod | NetworkPolicy): string => `${metadata?.namespace}/${metadata?.name}`;

function isInBlock({ ipBlock }: NetworkPolicyPeer, address: string): boolean {
  const holds = (cidr: string): boolean => IpBlock.parse(cidr)?.offsetOf(address) !== undefined;
  return ipBlock !== undefined && holds(ipBlock.cidr) && !ipBlock.except?.some(holds);
}

class PolicyReader {
  readonly #policy: NetworkPolicy;
  readonly #own: readonly Pod[];
  readonly #view: PolicyView;
  readonly #namespaces: ReadonlyMap<string | undefined, Labels>;

  constructor(
    policy: NetworkPolicy,
    own: readonly Pod[],
    view: PolicyView,
    namespaces: ReadonlyMap<string | undefined, Labels>,
  ) {
    this.#policy = policy;
    this.#own = own;
    this.#view = view;
    this.#namespaces = namespaces;
  }

  read(): AllowancesOfPolicy {
    const allowances = (direction: Direction): Allowance[] =>
      rulesOf(this.#policy, direction).flatMap((rule) => [
        this.#allowance(rule, direction),
        ...(direction === 'egress' ? this.#toNameserver(rule) : []),
      ]);
    const directions = directionsOf(this.#policy).map((direction) => [direction, allowances(direction)] as const);
    return { name: nameOf(this.#policy), directions: new Map(directions) };
  }

  #allowance({ peers, ports }: Rule, direction: Direction): Allowance {
    const peerPods = this.#view.pods.filter((pod) => peers.some((peer) => this.#matches(peer, pod)));
    const mayBeAnyPod = peers.length === 0 || peers.some(({ ipBlock }) => ipBlock !== undefined);
    const targets = direction === 'ingress' ? this.#own : mayBeAnyPod ? this.#view.pods : peerPods;
    return {
      peers: peers.length === 0 ? undefined : this.#peers(peers, peerPods),
      ports: ports.length === 0 ? undefined : ports.map((port) => this.#port(port, targets)),
    };
  }

  /**
   * Returns the traffic to the built-in nameserver that an egress rule allows. It is limited to port 53, because other
   * servers listen at the same addresses.
   */
  #toNameserver({ peers, ports }: Rule): Allowance[] {
    const { nameserver, family } = this.#view;
    if (nameserver === undefined) return [];
    const [addresses = [], aliases = []] = [nameserver.addresses, nameserver.aliases].map((all) =>
      all.filter((ip) => ipFamily(ip) === family),
    );
    const names = (peer: NetworkPolicyPeer): boolean =>
      this.#matches(peer, nameserverPod) || aliases.some((ip) => isInBlock(peer, ip));
    const open = Object.entries(dnsPortNames).filter(
      ([wanted, name]) =>
        ports.length === 0 ||
        ports.some(
          ({ protocol = 'TCP', port = dnsPort, endPort }) =>
            protocol === wanted &&
            (typeof port === 'string' ? port === name : port <= dnsPort && dnsPort <= (endPort ?? port)),
        ),
    );
    if (open.length === 0 || (peers.length > 0 && !peers.some(names))) return [];
    const allowed = open.map(([protocol]): AllowedPort => ({
      protocol: protocol.toLowerCase(),
      range: [dnsPort, dnsPort],
    }));
    return [{ peers: { pods: addresses, blocks: [] }, ports: allowed }];
  }

  #matches({ podSelector, namespaceSelector, ipBlock }: NetworkPolicyPeer, { metadata }: Pod): boolean {
    if (ipBlock !== undefined) return false;
    const isInNamespace =
      namespaceSelector === undefined
        ? metadata?.namespace === this.#policy.metadata?.namespace
        : matcherOfSelector(namespaceSelector).matches(this.#namespaces.get(metadata?.namespace));
    return isInNamespace && matcherOfSelector(podSelector ?? {}).matches(metadata?.labels);
  }

  #peers(peers: readonly NetworkPolicyPeer[], pods: readonly Pod[]): AllowedPeers {
    const blocks = peers.flatMap(({ ipBlock }) =>
      ipBlock !== undefined && cidrFamily(ipBlock.cidr) === this.#view.family
        ? [{ cidr: ipBlock.cidr, except: ipBlock.except ?? [] }]
        : [],
    );
    const hasOnlyBlocks = peers.every(({ ipBlock }) => ipBlock !== undefined);
    return { pods: hasOnlyBlocks ? undefined : pods.map((pod) => this.#addressOf(pod)).sort(), blocks };
  }

  #port({ protocol = 'TCP', port, endPort }: NetworkPolicyPort, targets: readonly Pod[]): AllowedPort {
    const own = { protocol: protocol.toLowerCase() };
    if (port === undefined) return own;
    if (typeof port === 'number') return { ...own, range: [port, endPort ?? port] };
    const named = targets.flatMap((pod) =>
      mainAndSidecars(pod)
        .flatMap((container) => container.ports ?? [])
        .filter((each) => each.name === port && (each.protocol ?? 'TCP') === protocol)
        .map(({ containerPort }) => ({ ip: this.#addressOf(pod), port: containerPort })),
    );
    return { ...own, named: named.sort((a, b) => compareText(a.ip, b.ip) || a.port - b.port) };
  }

  #addressOf(pod: Pod): string {
    return addressOf(pod, this.#view.family) ?? '';
  }
}

/** Returns the policies that select pods on this node, and the pods that they select. */
export function allowancesOf(
  policies: readonly NetworkPolicy[],
  view: PolicyView,
): { readonly policies: readonly AllowancesOfPolicy[]; readonly pods: readonly SelectedPod[] } {
  const pods = view.pods.filter((pod) => !isPodFinished(pod) && addressOf(pod, view.family) !== undefined);
  const local = inKeyOrder(pods.filter(({ spec }) => spec?.nodeName === view.nodeName));
  const namespaces = new Map(view.namespaces.map(({ metadata }) => [metadata?.name, metadata?.labels ?? {}] as const));
  const selected = new Map<Pod, AllowancesOfPolicy[]>();
  const read: AllowancesOfPolicy[] = [];
  for (const policy of inKeyOrder(policies)) {
    const own = local.filter(
      ({ metadata }) =>
        metadata?.namespace === policy.metadata?.namespace &&
        matcherOfSelector(policy.spec?.podSelector ?? {}).matches(metadata?.labels),
    );
    if (own.length === 0) continue;
    const allowances = new PolicyReader(policy, own, { ...view, pods }, namespaces).read();
    read.push(allowances);
    for (const pod of own) selected.getOrInsert(pod, []).push(allowances);
  }
  return {
    policies: read,
    pods: [...selected].map(([pod, own]) => ({
      name: nameOf(pod),
      address: addressOf(pod, view.family) ?? '',
      policies: own,
    })),
  };
}
