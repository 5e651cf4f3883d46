import { familyItems, IpBlock } from '../../../base/net/ip-block.ts';
import type { IpFamily } from '../../../base/net/ip-block.ts';
import type { ClusterConfig } from './config-schema.ts';

/** The prefix length of a node's range for pods. */
export const nodeBits: Readonly<Record<IpFamily, number>> = { IPv4: 24, IPv6: 64 };
/**
 * The maximum number of nodes with their own process. A larger cluster simulates all nodes in one process, without
 * their own addresses.
 */
export const nodeProcessesMax = 50;

/** One range, or one for each family with a comma between them. '' if the user chose none. */
export type NetworkRanges = Pick<ClusterConfig['network'], 'podCidr' | 'serviceCidr' | 'nodeCidr'>;

interface UsualRanges {
  readonly podCidr: string;
  readonly serviceCidr: string;
  /** a range for 16,000 nodes and more, which does not overlap with the usual ranges of Services and nodes */
  readonly widePodCidr: string;
  /** ranges to try in this order */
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

/** Returns a range for the nodes that does not overlap with those of Services and pods. */
export function freeNodeCidr({ serviceCidr, podCidr }: Pick<NetworkRanges, 'serviceCidr' | 'podCidr'>): string {
  const taken = [...blocksOf(serviceCidr), ...blocksOf(podCidr)];
  const isFree = (cidr: string): boolean =>
    !blocksOf(cidr).some((block) => taken.some((other) => block.overlaps(other)));
  const choices = familiesOf(podCidr).map((family) => usualRanges[family].nodeCidrs);
  return choices.map((cidrs) => cidrs.find(isFree) ?? cidrs[0]).join(',');
}

/** Adds the missing ranges, with the same families as those that the user chose. */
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
 * Returns the network with these ranges for pods or Services. The remaining ranges stay if their IP families match the
 * new ones, and otherwise get defaults. An automatically chosen node range is chosen again.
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

/** Enlarges the default range of pods for many nodes, each of which needs 256 addresses or more. */
export function widenPodCidrFor<N extends NetworkRanges>(count: number, network: N): N {
  const families = familiesOf(network.podCidr);
  const isUsual = network.podCidr === usual(families, 'podCidr');
  return count > nodesInUsualRange && isUsual ? { ...network, podCidr: usual(families, 'widePodCidr') } : network;
}
