/** Turns NetworkPolicies into iptables rules, for machines without nft. */
import type { NetworkPolicy } from '../../../api/types/networking-v1.ts';
import { IpBlock } from '../../../base/net/ip-block.ts';
import type { Family } from '../endpoint-places.ts';
import { noRules, shortChain, type IptablesFrame, type IptablesRules } from '../iptables/iptables-script.ts';
import { familyKeywords } from '../nftables/rule-part.ts';
import { hostPortRoutes, type HostPortRoute } from './host-port-routes.ts';
import { allowancesOf, type Allowance, type Direction, type PolicyView } from './policy-allowances.ts';

const prefix = 'KUORUM-POL';
export const policiesFrame: IptablesFrame = {
  prefix,
  hooks: [
    ['raw', 'PREROUTING', prefix],
    ['nat', 'PREROUTING', prefix],
    ['filter', 'FORWARD', prefix],
  ],
};

/** The packet mark (value/mask) for traffic that a policy allows. */
const allowed = '0x20000/0x20000';
const chainOf = (...id: readonly string[]): string => shortChain(prefix, id.join(' '));

interface Match {
  readonly match: string;
  /** iptables matches for the `except` ranges of an ipBlock, which are excluded from `match` */
  readonly except: readonly string[];
}

const contains = (peer: string, ip: string): boolean =>
  peer.includes('/') ? IpBlock.parse(peer)?.offsetOf(ip) !== undefined : peer === ip;

/** Returns an iptables match for each combination of peer and port. */
function matchesOf({ peers, ports }: Allowance, direction: Direction): Match[] {
  const side = direction === 'ingress' ? '-s' : '-d';
  const ofPods = (peers?.pods ?? []).map((cidr) => ({ cidr, except: [] }));
  const from = peers === undefined ? [undefined] : [...ofPods, ...peers.blocks];
  const to = (ports ?? [undefined]).flatMap((port): { readonly ip?: string; readonly match: string }[] => {
    if (port === undefined) return [{ match: '' }];
    const protocol = `-p ${port.protocol}`;
    if (port.range !== undefined) return [{ match: `${protocol} --dport ${port.range.join(':')}` }];
    return (
      port.named?.map((each) => ({ ip: each.ip, match: `${protocol} --dport ${each.port}` })) ?? [{ match: protocol }]
    );
  });
  return from.flatMap((peer) =>
    to.flatMap(({ ip, match }): Match[] => {
      // a named port resolves to the pod at `ip`. For egress, the peer is also the destination, so it must contain `ip`
      const isBoth = direction === 'egress' && ip !== undefined;
      if (isBoth && peer !== undefined && !contains(peer.cidr, ip)) return [];
      const sides = [isBoth || peer === undefined ? '' : `${side} ${peer.cidr}`, ip === undefined ? '' : `-d ${ip}`];
      const except = (peer?.except ?? []).map((each) => `${side} ${each}`);
      return [{ match: [...sides, match].filter((each) => each !== '').join(' '), except }];
    }),
  );
}

function hostPortRules(routes: readonly HostPortRoute[], family: Family): Pick<IptablesRules, 'raw' | 'nat'> {
  const exempt = ['-i lo -j RETURN', `-d ${familyKeywords[family].loopback} -j RETURN`];
  const dnats = [...exempt];
  const zones = [...exempt];
  for (const { protocol, hostIp, hostPort, podIp, target, zone } of routes) {
    const toNode = `${hostIp === undefined ? '' : `-d ${hostIp} `}-m addrtype --dst-type LOCAL`;
    const match = `-p ${protocol} --dport ${hostPort} ! -s ${podIp} ${toNode}`;
    dnats.push(`${match} -j DNAT --to-destination ${target}`);
    if (zone !== undefined) zones.push(`${match} -j CT --zone-orig ${zone}`);
  }
  return { raw: new Map([[prefix, zones]]), nat: new Map([[prefix, dnats]]) };
}

export function policyRulesOfIptables(policies: readonly NetworkPolicy[], view: PolicyView): IptablesRules {
  const read = allowancesOf(policies, view);
  const filter = new Map<string, readonly string[]>();
  for (const { name, directions } of read.policies) {
    for (const [direction, allowances] of directions) {
      const rules = allowances.flatMap((allowance, i) =>
        matchesOf(allowance, direction).map(({ match, except }, j) => {
          if (except.length === 0) return `${match} -j MARK --set-xmark ${allowed}`.trim();
          const chain = chainOf(direction, name, String(i), String(j));
          filter.set(chain, [...except.map((each) => `${each} -j RETURN`), `-j MARK --set-xmark ${allowed}`]);
          return `${match} -j ${chain}`;
        }),
      );
      filter.set(chainOf(direction, name), rules);
    }
  }
  const toPods: string[] = [];
  for (const { name, address, policies: own } of read.pods) {
    for (const [direction, side, other] of [
      ['egress', '-s', '-d'],
      ['ingress', '-d', '-s'],
    ] as const) {
      const chains = own
        .filter(({ directions }) => directions.has(direction))
        .map((each) => chainOf(direction, each.name));
      if (chains.length === 0) continue;
      const chain = chainOf('pod', direction, name);
      filter.set(chain, [
        `${other} ${address} -j RETURN`,
        '-j MARK --set-xmark 0x0/0x20000',
        ...chains.map((each) => `-j ${each}`),
        `-m mark --mark ${allowed} -j RETURN`,
        '-j DROP',
      ]);
      toPods.push(`${side} ${address} -j ${chain}`);
    }
  }
  filter.set(prefix, ['-m conntrack --ctstate RELATED,ESTABLISHED -j RETURN', ...toPods]);
  return { ...noRules, ...hostPortRules(hostPortRoutes(policies, view), view.family), filter };
}
