/** Turns NetworkPolicies into nftables rules for the nodes of the selected pods. */
import { createHash } from 'node:crypto';
import type { NetworkPolicy } from '../../../api/types/networking-v1.ts';
import type { Family } from '../endpoint-places.ts';
import { addressesExcept } from '../nftables/addresses-except.ts';
import { hostPortRoutes, type HostPortRoute } from './host-port-routes.ts';
import {
  allowancesOf,
  type AllowancesOfPolicy,
  type Allowance,
  type AllowedPeers,
  type AllowedPort,
  type Direction,
  type PolicyView,
  type SelectedPod,
} from './policy-allowances.ts';
import { familyKeywords, type RulePart } from '../nftables/rule-part.ts';
import { contentName, splitChain } from '../nftables/split-chain.ts';

/** nft rejects all rules if one name exceeds 255 characters. This limit leaves room for a hash, prefix and suffix. */
const nameCharsMax = 200;
const shortened = (name: string): string =>
  name.length <= nameCharsMax
    ? name
    : `${name.slice(0, nameCharsMax)}-${createHash('sha256').update(name).digest('hex').slice(0, 16)}`;

const chainOf = (direction: Direction, { name }: AllowancesOfPolicy): string => `${direction}/${shortened(name)}`;

/** Returns the rules of this node's policies, pods and host ports. Policies come first, as pod rules jump to them. */
export function policyParts(policies: readonly NetworkPolicy[], view: PolicyView): Map<string, RulePart> {
  const read = allowancesOf(policies, view);
  return new Map([
    ...read.policies.map((policy) => [`policy ${policy.name}`, new PolicyPart(policy, view.family).make()] as const),
    ...read.pods.map((pod) => [`pod ${pod.name}`, podPart(pod, view.family)] as const),
    ['host ports', hostPortsPart(hostPortRoutes(policies, view), view.family)],
  ]);
}

function hostPortsPart(routes: readonly HostPortRoute[], family: Family): RulePart {
  const { ip, loopback } = familyKeywords[family];
  const dnats: string[] = [];
  const zones: string[] = [];
  for (const { protocol, hostIp, hostPort, podIp, target, zone } of routes) {
    const toNode = `${hostIp === undefined ? '' : `${ip} daddr ${hostIp} `}${ip} daddr != ${loopback} fib daddr type local`;
    const match = `${protocol} dport ${hostPort} ${ip} saddr != ${podIp} ${toNode} iif != lo`;
    dnats.push(`${match} dnat to ${target}`);
    if (zone !== undefined) zones.push(`${match} ct original zone set ${zone}`);
  }
  return { chains: { 'host-ports': dnats, 'host-port-zones': zones }, sets: {}, elements: [] };
}

/** Returns the rules for a pod that a policy selects. The rules always let the pod reach itself. */
function podPart({ name: pod, address, policies }: SelectedPod, family: Family): RulePart {
  const { ip } = familyKeywords[family];
  const chains: Record<string, readonly string[]> = {};
  const elements: RulePart['elements'][number][] = [];
  for (const direction of ['ingress', 'egress'] as const) {
    const own = policies.filter(({ directions }) => directions.has(direction));
    if (own.length === 0) continue;
    const name = `pod-${direction}/${shortened(pod)}`;
    const self = `${ip} ${direction === 'ingress' ? 'saddr' : 'daddr'} ${address} accept`;
    const jumps = own.map((policy) => `jump ${chainOf(direction, policy)}`);
    Object.assign(chains, splitChain(name, [self, ...jumps, 'drop']));
    elements.push([`${direction}-pods`, address, `goto ${name}`]);
  }
  return { chains, sets: {}, elements };
}

class PolicyPart {
  readonly #policy: AllowancesOfPolicy;
  readonly #family: Family;
  readonly #chains: Record<string, readonly string[]> = {};
  readonly #sets: Record<string, string> = {};
  readonly #elements: RulePart['elements'][number][] = [];

  constructor(policy: AllowancesOfPolicy, family: Family) {
    this.#policy = policy;
    this.#family = family;
  }

  make(): RulePart {
    for (const [direction, allowances] of this.#policy.directions) {
      const name = chainOf(direction, this.#policy);
      const rules = allowances.flatMap((each, i) => this.#rules(each, direction, `${name}/${i}`));
      Object.assign(this.#chains, splitChain(name, rules));
    }
    return { chains: this.#chains, sets: this.#sets, elements: this.#elements };
  }

  /** Returns the rules that accept each peer at each port. Several peers share one chain for several ports. */
  #rules({ peers, ports }: Allowance, direction: Direction, id: string): string[] {
    const from = peers === undefined ? [''] : this.#peers(peers, direction, id);
    const to = ports === undefined ? [''] : ports.map((port, i) => this.#port(port, `${id}/port${i}`));
    let accepts = to.map((port) => `${port} accept`.trim());
    if (from.length > 1 && to.length > 1) {
      // if this chain changed in place, the old peers would reach the new ports until their own chain follows
      const name = contentName(id, accepts);
      Object.assign(this.#chains, splitChain(name, accepts, id));
      accepts = [`jump ${name}`];
    }
    return from.flatMap((peer) => accepts.map((accept) => `${peer} ${accept}`.trim()));
  }

  #peers({ pods, blocks }: AllowedPeers, direction: Direction, id: string): string[] {
    const { ip, addressType } = familyKeywords[this.#family];
    const side = `${ip} ${direction === 'ingress' ? 'saddr' : 'daddr'}`;
    const ofBlocks = blocks.flatMap(({ cidr, except }) =>
      (except.length === 0 ? [cidr] : addressesExcept(cidr, except)).map((addresses) => `${side} ${addresses}`),
    );
    if (pods === undefined) return ofBlocks;
    this.#fill(`${id}/peers`, addressType, pods);
    return [`${side} @${id}/peers`, ...ofBlocks];
  }

  #port({ protocol, range, named }: AllowedPort, id: string): string {
    if (range !== undefined) {
      const [first, last] = range;
      return `${protocol} dport ${first === last ? first : `${first}-${last}`}`;
    }
    if (named === undefined) return `meta l4proto ${protocol}`;
    const { ip, addressType } = familyKeywords[this.#family];
    this.#fill(
      id,
      `${addressType} . inet_service`,
      named.map((each) => `${each.ip} . ${each.port}`),
    );
    return `${ip} daddr . ${protocol} dport @${id}`;
  }

  #fill(name: string, type: string, elements: readonly string[]): void {
    this.#sets[name] = `type ${type} ;`;
    for (const element of elements) this.#elements.push([name, element, '']);
  }
}
