import { BlockList, isIPv6 } from 'node:net';
import { familyItems } from '../../../base/net/ip-block.ts';
import { runtimeOf } from '../../processes/runtime/choose-runtime.ts';
import type { Layout } from '../../state/layout/layout.ts';

/**
 * A `real` node runs containers in its own network namespace. An `external` one uses a container runtime of this
 * machine, such as containerd, so this machine reaches its pods directly.
 */
export type NodeKind = 'real' | 'simulated' | 'external';

export interface ClusterNode {
  readonly name: string;
  /** one for each IP family */
  readonly addresses: readonly string[];
  /** one CIDR for each IP family, separated by a comma */
  readonly podCidr: string;
  readonly kind: NodeKind;
}

export function nodesOf(layout: Layout): ClusterNode[] {
  return layout.nodes.map((node) => {
    const endpoint = runtimeOf(node)?.endpoint ?? 'embedded';
    const kind = endpoint === 'oci' ? 'real' : endpoint === 'embedded' ? 'simulated' : 'external';
    return { ...node, kind };
  });
}

/** Each field holds one CIDR, or an IPv4 and an IPv6 CIDR separated by a comma. */
export interface ClusterRanges {
  readonly podCidr: string;
  readonly serviceCidr: string;
  readonly nodeCidr: string;
}

/** How an API server reaches an address: via the first running node in `nodes`, directly ('machine'), or not at all. */
export type ClusterRoute = { readonly nodes: readonly string[] } | 'machine' | { readonly refusal: string };

/**
 * Returns a function that tests whether an address is in `ranges`.
 * Each range may list both families, separated by a comma. It also matches IPv4-mapped IPv6 addresses.
 */
export function addressesIn(...ranges: readonly string[]): (address: string) => boolean {
  const list = new BlockList();
  for (const cidr of ranges.flatMap(familyItems)) {
    const [net = '', bits] = cidr.split('/');
    list.addSubnet(net, Number(bits), isIPv6(net) ? 'ipv6' : 'ipv4');
  }
  return (address) => list.check(address, isIPv6(address) ? 'ipv6' : 'ipv4');
}

export function routeTo(address: string, nodes: readonly ClusterNode[], ranges: ClusterRanges): ClusterRoute {
  const owner = nodes.find((node) => node.kind === 'real' && node.addresses.includes(address));
  if (owner !== undefined) return { nodes: [owner.name] };
  const real = nodes.filter(({ kind }) => kind === 'real').map(({ name }) => name);
  // any real node can reach all Services and nodes
  if (real.length > 0 && addressesIn(ranges.serviceCidr, ranges.nodeCidr)(address)) return { nodes: real };
  const host = nodes.find(({ podCidr }) => addressesIn(podCidr)(address));
  if (host?.kind === 'real') return { nodes: [host.name] };
  if (host?.kind === 'simulated')
    return { refusal: `the pods of ${host.name} are simulated: no process runs at ${address}` };
  const isOfCluster = addressesIn(ranges.podCidr, ranges.serviceCidr, ranges.nodeCidr)(address);
  const isUnassigned = isOfCluster && !nodes.some(({ kind }) => kind === 'external');
  return isUnassigned ? { refusal: `${address} is in the cluster's IP ranges, but no node has it` } : 'machine';
}
