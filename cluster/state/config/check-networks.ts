import { ServiceRanges } from '../../../apiserver/registry/service-addresses/service-ranges.ts';
import { familyItems } from '../../../base/net/ip-block.ts';
import { UserError } from '../../../base/user-error.ts';
import { withErrorPrefix } from '../../../base/with-error-prefix.ts';
import { PodAddresses } from '../../../node/cri/pod-addresses.ts';
import { blocksOf, familiesOf, nodeBits, nodeProcessesMax, type NetworkRanges } from './network-ranges.ts';

const overlap = (a: string, b: string): boolean =>
  blocksOf(a).some((block) => blocksOf(b).some((other) => block.overlaps(other)));

/** The loopback, link-local and multicast ranges. */
const notForClusters = {
  IPv4: { range: '127.0.0.0/8', name: 'the loopback addresses of this machine' },
  IPv6: { range: '::/127', name: 'the loopback address of this machine' },
  linksIpv4: { range: '169.254.0.0/16', name: 'the link-local addresses' },
  groupsIpv4: { range: '224.0.0.0/4', name: 'the multicast addresses' },
  links: { range: 'fe80::/10', name: 'the link-local addresses' },
  groups: { range: 'ff00::/8', name: 'the multicast addresses' },
} as const;

/** A Service CIDR needs room for the `kubernetes` Service and a few others. */
const serviceHostBitsMin = 3;
/** Enough for the address of `kube-dns`. */
const serviceHostBitsForDns = 4;

function checkFamilies({ podCidr, serviceCidr, nodeCidr }: NetworkRanges): void {
  const wanted = familiesOf(podCidr);
  for (const [key, range] of Object.entries({ serviceCidr, nodeCidr })) {
    const families = familiesOf(range);
    if (families.join() === wanted.join()) continue;
    throw new UserError(
      `network.podCidr (${podCidr}) is for ${wanted.join(' and ')}, but network.${key} (${range}) for ${families.join(' and ')}. ` +
        'Choose ranges of the same families, in the same order',
    );
  }
}

/** Runs a component's own check of a range, so that `up` saves no range that the component refuses. */
export function checkAsComponent(key: keyof NetworkRanges, check: () => unknown): void {
  withErrorPrefix(`network.${key}`, check);
}

/** If a range is too small to divide, the only node gets it unchanged. So it must start at its network address. */
function checkUndivided(cidr: string): void {
  const [block] = blocksOf(cidr);
  if (block === undefined || block.bits < nodeBits[block.family]) return;
  checkAsComponent('podCidr', () => new PodAddresses(cidr));
  if (block.offsetOf(cidr.split('/')[0] ?? '') === 0n) return;
  throw new UserError(`network.podCidr (${cidr}) does not start at the range's first address. Write ${String(block)}`);
}

function checkSizes({ podCidr, serviceCidr, nodeCidr }: NetworkRanges, count: number): void {
  for (const block of blocksOf(serviceCidr)) {
    if (block.bits <= block.addressBits - serviceHostBitsMin) continue;
    const bitsMax = block.addressBits - serviceHostBitsForDns;
    throw new UserError(`network.serviceCidr (${String(block)}) is too small. Choose a /${bitsMax} or a larger range`);
  }
  checkAsComponent('serviceCidr', () => new ServiceRanges(serviceCidr));
  if (count === 1) familyItems(podCidr).forEach(checkUndivided);
  for (const block of blocksOf(podCidr)) {
    const bits = nodeBits[block.family];
    if (count <= 1 || count < block.countOf(bits)) continue;
    throw new UserError(
      `network.podCidr (${String(block)}) is too small for ${count} nodes: each needs a /${bits} of its own, and the first one stays unused. Choose a larger range`,
    );
  }
  for (const block of blocksOf(nodeCidr)) {
    // besides one address per node, the range needs the network address, the API server's, and the broadcast address
    if (count > nodeProcessesMax || count + 3 <= Number(block.size)) continue;
    throw new UserError(`network.nodeCidr (${String(block)}) is too small for ${count} nodes. Choose a larger range`);
  }
}

interface Networks {
  readonly network: NetworkRanges;
  readonly nodes: { readonly count: number };
}

/** Throws if the node, Service and pod CIDRs overlap, are too small, use reserved ranges, or differ in IP families. */
export function checkNetworks({ network, nodes }: Networks): void {
  const { serviceCidr, podCidr, nodeCidr } = network;
  if (overlap(serviceCidr, podCidr)) {
    throw new UserError(
      `network.serviceCidr (${serviceCidr}) and network.podCidr (${podCidr}) overlap: a Service and a pod could get the same ` +
        'address. Choose separate ranges in cluster.yaml, such as 10.96.0.0/16 and 10.244.0.0/16',
    );
  }
  if (overlap(nodeCidr, serviceCidr) || overlap(nodeCidr, podCidr)) {
    const other = overlap(nodeCidr, serviceCidr) ? `serviceCidr (${serviceCidr})` : `podCidr (${podCidr})`;
    throw new UserError(
      `network.nodeCidr (${nodeCidr}) and network.${other} overlap: a node could get the address of a Service or a pod. ` +
        'Choose separate ranges in cluster.yaml, or leave out nodeCidr',
    );
  }
  for (const [key, ranges] of Object.entries({ serviceCidr, podCidr, nodeCidr })) {
    for (const { range, name } of Object.values(notForClusters)) {
      // the API refuses link-local addresses for endpoints, but accepts them as cluster IPs of Services
      if (!overlap(ranges, range) || (key === 'serviceCidr' && range === notForClusters.linksIpv4.range)) continue;
      throw new UserError(`network.${key} (${ranges}) overlaps ${range}, ${name}. Choose another range`);
    }
  }
  checkFamilies(network);
  checkSizes(network, nodes.count);
}

/** The Service `kube-dns` gets the address at this offset in each Service CIDR. */
export const dnsAddressNumber = 10;

/** Returns a warning if a Service CIDR is too small for the address of `kube-dns`. Such a cluster starts anyway. */
export function missingDnsService({ network, nodes }: Networks): { what: string; next: string } | undefined {
  const small = blocksOf(network.serviceCidr).find(({ size }) => size <= dnsAddressNumber);
  if (small === undefined || nodes.count === 0) return undefined;
  return {
    what: `network.serviceCidr (${String(small)}) is too small for the Service kube-dns, which needs the range's tenth address`,
    next: `Choose a /${small.addressBits - serviceHostBitsForDns} or a larger range. A cluster that has data needs \`kuorum reset\` first, which deletes the data`,
  };
}
