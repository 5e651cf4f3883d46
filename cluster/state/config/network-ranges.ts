import { familyItems, IpBlock, type IpFamily } from '../../../base/net/ip-block.ts';
import type { ClusterConfig } from './config-schema.ts';

/** The prefix length of each node's pod CIDR. */
export const nodeBits: Readonly<Record<IpFamily, number>> = { IPv4: 24, IPv6: 64 };
/**
 * In a cluster of at most this many nodes, each node has its own process and IP address. A larger cluster simulates all
 * its nodes in one process.
 */
export const nodeProcessesMax = 50;

/** Each field is one CIDR, or one per IP family separated by a comma. It is '' if the user did not set it. */
export type NetworkRanges = Pick<ClusterConfig['network'], 'podCidr' | 'serviceCidr' | 'nodeCidr'>;

interface UsualRanges {
  readonly podCidr: string;
  readonly serviceCidr: string;
  /** a pod range with room for at least 16,000 nodes; it does not overlap the default Service and node ranges */
  readonly widePodCidr: string;
  /** candidates for the node range, in order of preference */
  readonly nodeCidrs: readonly [string, ...string[]];
}

const usualRanges: Readonly<Record<IpFamily, UsualRanges>> = {
  IPv4: {
    podCidr: '10.244.0.0/16',
    serviceCidr: '10.96.0.0/16',
    widePodCidr: '10.128.0.0/10',
    nodeCidrs: ['10.95.0.0/24', '172.31.95.0/24', '192.168.195.0/24', '198.18.95.0/24'],
  },
  IPv6: {
    podCidr: 'fd00:10:244::/56',
    serviceCidr: 'fd00:10:96::/112',
    widePodCidr: 'fd00:10:244::/48',
    nodeCidrs: ['fd00:10:95::/112', 'fd00:172:95::/112', 'fd00:192:95::/112'],
  },
};

export const blocksOf = (ranges: string): IpBlock[] => familyItems(ranges).flatMap((cidr) => IpBlock.parse(cidr) ?? []);

export const familiesOf = (ranges: string): IpFamily[] => blocksOf(ranges).map(({ family }) => family);

const usual = (families: readonly IpFamily[], key: 'podCidr' | 'serviceCidr' | 'widePodCidr'): string =>
  families.map((family) => usualRanges[family][key]).join(',');

/** Returns a CIDR for node addresses that overlaps neither the Service CIDR nor the pod CIDR. */
export function freeNodeCidr({ serviceCidr, podCidr }: Pick<NetworkRanges, 'serviceCidr' | 'podCidr'>): string {
  const taken = [...blocksOf(serviceCidr), ...blocksOf(podCidr)];
  const isFree = (cidr: string): boolean =>
    !blocksOf(cidr).some((block) => taken.some((other) => block.overlaps(other)));
  const choices = familiesOf(podCidr).map((family) => usualRanges[family].nodeCidrs);
  return choices.map((cidrs) => cidrs.find(isFree) ?? cidrs[0]).join(',');
}

/** Fills in defaults for the missing ranges. The defaults get the same IP families as the ranges that the user set. */
export function completeNetwork<N extends NetworkRanges>(network: N): N {
  const { podCidr, serviceCidr, nodeCidr } = network;
  const chosen = familiesOf(podCidr || serviceCidr || nodeCidr);
  const families: readonly IpFamily[] = chosen.length > 0 ? chosen : ['IPv4'];
  const pods = podCidr || usual(families, 'podCidr');
  const services = serviceCidr || usual(families, 'serviceCidr');
  return {
    ...network,
    podCidr: pods,
    serviceCidr: services,
    nodeCidr: nodeCidr || freeNodeCidr({ podCidr: pods, serviceCidr: services }),
  };
}

/**
 * Returns the network with a new pod or Service range. The other ranges stay if they have the same IP families as the
 * new one, and otherwise get their defaults. A node range that the user did not set is computed again.
 */
export function withRanges<N extends NetworkRanges>(
  network: N,
  { podCidr, serviceCidr }: Partial<Pick<NetworkRanges, 'podCidr' | 'serviceCidr'>>,
): N {
  const chosen = podCidr ?? serviceCidr;
  if (chosen === undefined) return network;
  const families = familiesOf(chosen).join();
  const fitting = (ranges: string): string => (familiesOf(ranges).join() === families ? ranges : '');
  const isNodeCidrChosen = network.nodeCidr !== freeNodeCidr(network);
  return completeNetwork({
    ...network,
    podCidr: podCidr ?? fitting(network.podCidr),
    serviceCidr: serviceCidr ?? fitting(network.serviceCidr),
    nodeCidr: isNodeCidrChosen ? fitting(network.nodeCidr) : '',
  });
}

const nodesInUsualRange = 255;

/** Switches from the default pod range to the wide one if the default has too few subnets for `count` nodes. */
export function widenPodCidrFor<N extends NetworkRanges>(count: number, network: N): N {
  const families = familiesOf(network.podCidr);
  const isUsual = network.podCidr === usual(families, 'podCidr');
  return count > nodesInUsualRange && isUsual ? { ...network, podCidr: usual(families, 'widePodCidr') } : network;
}
