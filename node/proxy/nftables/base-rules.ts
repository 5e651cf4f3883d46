/**
 * The nftables rules that all Services share: one table per address family, with maps from an address and port to a
 * Service's chain.
 */
import type { Family } from '../endpoint-places.ts';
import { familyKeywords, markForMasquerade, masqueradeMark } from './rule-part.ts';
import type { TableFrame } from './rule-table.ts';

export interface BaseOptions {
  readonly family: Family;
  readonly podCidrs: readonly string[];
  /** the addresses for node ports; by default all addresses of this node but loopback */
  readonly nodePortAddresses?: readonly string[];
  /** true to masquerade traffic from pods as well, so that all responses return through this node */
  readonly masqueradesAll?: boolean | undefined;
  /** the loopback addresses at which this machine reaches the cluster's Services, such as `127.25.43.0/24` */
  readonly machineRange?: string | undefined;
}

const port = 'meta l4proto . th dport';

/** Returns the type of each map and set to which the rules of a Service add elements. */
function containers(address: string): Record<string, string> {
  const place = `${address} . inet_proto . inet_service`;
  return {
    'service-ips': `map { type ${place} : verdict ; }`,
    'node-ports': 'map { type inet_proto . inet_service : verdict ; }',
    'flow-ips': `map { type ${address} . inet_service : verdict ; }`,
    'flow-ports': 'map { type inet_service : verdict ; }',
    'guarded-ips': `map { type ${place} : verdict ; }`,
    'refused-ips': `map { type ${place} : verdict ; }`,
    'refused-ports': 'map { type inet_proto . inet_service : verdict ; }',
    'cluster-ips': `set { type ${address} ; }`,
    hairpins: `set { type ${address} . ${address} ; }`,
  };
}

/**
 * Connections to `machineRange` that match no Service are redirected to this port, on which no process listens. That is
 * how they are refused, because the kernel cannot refuse them at their original loopback address.
 */
export const deadPort = 1;

function baseRules(table: string, options: BaseOptions): string[] {
  const { family, podCidrs, nodePortAddresses = [], machineRange, masqueradesAll } = options;
  const { ip, addressType, loopback } = familyKeywords[family];
  const own =
    nodePortAddresses.length > 0
      ? `${ip} daddr { ${nodePortAddresses.join(', ')} } fib daddr type local`
      : `fib daddr type local ${ip} daddr != ${loopback}`;
  const externalSources = podCidrs.length === 0 ? [] : [`${ip} saddr != { ${podCidrs.join(', ')} }`];
  const outside = masqueradesAll === true ? [''] : externalSources;
  const inRanges = `${ip} daddr { ${podCidrs.join(', ')} }`;
  const onMachine = (...rules: string[]): string[] =>
    machineRange === undefined ? [] : rules.map((rule) => `${ip} daddr ${machineRange} ${rule}`);
  const chains: Record<string, string[]> = {
    refuse: ['meta l4proto tcp reject with tcp reset', 'reject'],
    // masquerade clients that are not pods, so that the replies return through this node. That includes the node
    // itself: its source address comes from the route to the cluster IP, and other nodes may not reach that address
    services: [
      ...outside.map((match) => `${ip} daddr @cluster-ips ${match} ${markForMasquerade}`),
      `${ip} daddr . ${port} vmap @service-ips`,
      `${own} ${port} vmap @node-ports`,
      ...onMachine(`${port} vmap @node-ports`, `meta l4proto { tcp, udp } redirect to :${deadPort}`),
    ],
    flows: [
      `${ip} daddr . udp dport vmap @flow-ips`,
      `${own} udp dport vmap @flow-ports`,
      ...onMachine('udp dport vmap @flow-ports'),
    ],
    // reset TCP connections to pods that are gone.
    // A pod can be deleted while its node is cut off, and its clients would otherwise hang for 15 minutes
    gone:
      podCidrs.length === 0
        ? []
        : [`${inRanges} tcp flags & rst == 0 fib daddr type != local fib daddr oif missing reject with tcp reset`],
    refusals: [
      `${ip} daddr . ${port} vmap @refused-ips`,
      `${own} ${port} vmap @refused-ports`,
      `${ip} daddr @cluster-ips goto refuse`,
    ],
  };
  return [
    ...Object.entries(containers(addressType)).map(([name, type]) => {
      const [kind = '', ...rest] = type.split(' ');
      return `add ${kind} ${table} ${name} ${rest.join(' ')}`;
    }),
    ...Object.keys(chains).map((name) => `add chain ${table} ${name}`),
    ...Object.entries(chains).flatMap(([name, rules]) => rules.map((rule) => `add rule ${table} ${name} ${rule}`)),
  ];
}

function hooks(table: string, { family }: BaseOptions): string[] {
  const { ip } = familyKeywords[family];
  const guard = `ct state new ${ip} daddr . ${port} vmap @guarded-ips`;
  // with random ports, connections that start at the same time do not race for one port
  const masquerade = 'masquerade fully-random';
  // a tunnel such as VXLAN copies the mark to its outer packet, which would be masqueraded too
  const unmark = `meta mark set meta mark xor ${masqueradeMark}`;
  const all: readonly (readonly [name: string, type: string, hook: string, priority: number, rule: string])[] = [
    ['zones-in', 'filter', 'prerouting', -300, 'meta l4proto udp jump flows'],
    ['zones-out', 'filter', 'output', -300, 'meta l4proto udp jump flows'],
    ['guard-in', 'filter', 'prerouting', -110, guard],
    ['guard-out', 'filter', 'output', -110, guard],
    ['dnat-in', 'nat', 'prerouting', -100, 'jump services'],
    ['dnat-out', 'nat', 'output', -100, 'jump services'],
    // refuse before routing, because a node may have no route to the addresses of Services
    ['refuse-in', 'filter', 'prerouting', -90, 'ct state new jump refusals'],
    ['gone-in', 'filter', 'prerouting', -90, 'meta l4proto tcp jump gone'],
    ['refuse-out', 'filter', 'output', 0, 'ct state new jump refusals'],
    ['masquerading', 'nat', 'postrouting', 100, `meta mark and ${masqueradeMark} != 0 ${unmark} ${masquerade}`],
  ];
  return [
    ...all.flatMap(([name, type, hook, priority, rule]) => [
      `add chain ${table} ${name} { type ${type} hook ${hook} priority ${priority} ; }`,
      `add rule ${table} ${name} ${rule}`,
    ]),
    // hairpin: a pod that reaches itself through a Service would otherwise reply directly and bypass this node
    `add rule ${table} masquerading ct status dnat ${ip} saddr . ${ip} daddr @hairpins ${masquerade}`,
  ];
}

export const serviceFrame = (options: BaseOptions): TableFrame => ({
  name: 'kuorum-proxy',
  base: (table) => baseRules(table, options),
  hooks: (table) => hooks(table, options),
});
