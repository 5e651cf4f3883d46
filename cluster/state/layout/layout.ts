import { join } from 'node:path';
import { familyItems, IpBlock } from '../../../base/net/ip-block.ts';
import { dnsAddressNumber } from '../config/check-networks.ts';
import type { ClusterConfig } from '../config/config-schema.ts';
import { hasOwnStore } from '../config/external-store.ts';
import { linkName, otherMachines, ownMachine } from '../config/machine-table.ts';
import { nodeBits, nodeProcessesMax } from '../config/network-ranges.ts';

export interface ReplicaPlace {
  /** `replica-1` */
  readonly name: string;
  readonly dir: string;
  readonly apiPort: number;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly apiUrl: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
  /**
   * the addresses at which pods and nodes reach this replica's metrics; one for each IP family.
   * Empty if `network.nodeCidr` is too small for these addresses
   */
  readonly addresses: readonly string[];
}

export interface NodePlace {
  /** `node-1` */
  readonly name: string;
  readonly dir: string;
  /** one CIDR for each IP family, separated by a comma */
  readonly podCidr: string;
  /**
   * one address for each IP family, used if the node runs real containers. A node with simulated containers uses
   * 127.0.0.1 or ::1 instead
   */
  readonly addresses: readonly string[];
}

/** The names, folders, ports and addresses of a cluster, which follow from its configuration. */
export interface Layout {
  readonly config: ClusterConfig;
  readonly dataDir: string;
  /** the file in which `kuorum up` saves the configuration that the cluster runs with */
  readonly stateFile: string;
  readonly kubeconfig: string;
  /** the file that lists the kubeconfig files into which this cluster's context has been merged */
  readonly mergedFile: string;
  readonly pkiDir: string;
  readonly logDir: string;
  readonly runDir: string;
  /** the data of persistent volumes, which all nodes of this machine share */
  readonly volumesDir: string;
  readonly balancerUrl: string;
  /** the addresses at which real pods and nodes reach the API servers */
  readonly apiAddresses: readonly string[];
  /** the addresses of the Service `kubernetes` */
  readonly apiServiceAddresses: readonly string[];
  /** the addresses of the Service `kube-dns` */
  readonly dnsServiceAddresses: readonly string[];
  readonly replicas: readonly ReplicaPlace[];
  readonly nodes: readonly NodePlace[];
  /** the nodes of a large simulated cluster, which all run in one process. If there are any, `nodes` is empty */
  readonly fleet: readonly Pick<NodePlace, 'name' | 'podCidr'>[];
  /** the program file of each component that runs a different version of Kuorum. Not saved to disk */
  readonly programs?: Readonly<Record<string, string | undefined>>;
  /** additional environment variables for each component. Not saved to disk */
  readonly environment?: Readonly<Record<string, Readonly<Record<string, string | undefined>>>>;
}

const host = '127.0.0.1';

export function replicaPlace(config: ClusterConfig, number: number): ReplicaPlace {
  const apiPort = config.port + 10 * number;
  return {
    name: `replica-${number}`,
    dir: join(config.dataDir, `replica-${number}`),
    apiPort,
    clientPort: apiPort + 1,
    peerPort: apiPort + 2,
    apiUrl: `https://${host}:${apiPort}`,
    clientUrl: `https://${host}:${apiPort + 1}`,
    peerUrl: `https://${host}:${apiPort + 2}`,
    // in the nodes' CIDR, the replicas' addresses come after those of the API and the nodes
    addresses: addressesAt(config.network.nodeCidr, 1 + nodeProcessesMax + number),
  };
}

/**
 * Returns the n-th node's subnet of the pod CIDR: 10.244.0.0/16, 2 → 10.244.2.0/24.
 * If a range is too small to divide, the nodes share it.
 */
export const podCidrOf = (ranges: string, number: number): string =>
  familyItems(ranges)
    .map((cidr) => {
      const block = IpBlock.parse(cidr);
      const bits = nodeBits[block?.family ?? 'IPv4'];
      return block !== undefined && number < block.countOf(bits) ? String(block.subnet(bits, number)) : cidr;
    })
    .join(',');

/** Returns the n-th address of each range: 10.95.0.0/24, 2 → 10.95.0.2. */
export const addressesAt = (ranges: string, number: number): string[] =>
  familyItems(ranges).flatMap((cidr) => IpBlock.parse(cidr)?.at(number) ?? []);

export const nodePlace = ({ dataDir, network }: ClusterConfig, number: number): NodePlace => ({
  name: `node-${number}`,
  dir: join(dataDir, `node-${number}`),
  podCidr: podCidrOf(network.podCidr, number),
  addresses: addressesAt(network.nodeCidr, number + 1),
});

/** The component that runs all nodes of a large simulated cluster. */
export const fleetName = 'nodes';

/**
 * The component that connects real pods with the API, DNS and outside networks.
 * The code calls it the router; its process keeps the older name `boundary` for compatibility.
 */
export const routerName = 'boundary';
/** The DNS domain of Services and pods. */
export const clusterDomain = 'cluster.local';

/** Returns 1, 2, …, `count`. */
export const numbers = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);

export const replicasMax = 7;

/**
 * Returns how many replicas the layout needs. During a scale-down this is still the old number, `before`, because the
 * leaving replicas are still members of the store.
 */
export const placesOf = (config: ClusterConfig, before = 0): number =>
  hasOwnStore(config) ? Math.max(config.replicas, before) : config.replicas;

/** `places` is the number of replicas in the layout. It exceeds `config.replicas` while replicas are leaving. */
export function layoutOf(config: ClusterConfig, places = config.replicas): Layout {
  const { dataDir } = config;
  const { count } = config.nodes;
  const own = config.machines && (ownMachine(config.machines) ?? { replicas: [], nodes: [] });
  return {
    config,
    dataDir,
    stateFile: join(dataDir, 'cluster.json'),
    kubeconfig: join(dataDir, 'kubeconfig'),
    mergedFile: join(dataDir, 'merged.json'),
    pkiDir: join(dataDir, 'pki'),
    logDir: join(dataDir, 'logs'),
    runDir: join(dataDir, 'run'),
    volumesDir: join(dataDir, 'node-volumes'),
    balancerUrl: `https://${host}:${config.port}`,
    apiAddresses: addressesAt(config.network.nodeCidr, 1),
    apiServiceAddresses: addressesAt(config.network.serviceCidr, 1),
    dnsServiceAddresses: addressesAt(config.network.serviceCidr, dnsAddressNumber),
    replicas: (own?.replicas ?? numbers(places)).map((n) => replicaPlace(config, n)),
    nodes: (own?.nodes ?? numbers(count > nodeProcessesMax ? 0 : count)).map((n) => nodePlace(config, n)),
    fleet: numbers(count > nodeProcessesMax ? count : 0).map((n) => ({
      name: `node-${n}`,
      podCidr: podCidrOf(config.network.podCidr, n),
    })),
  };
}

/** Returns the names, ports and folders of all possible replicas, up to the maximum number. */
export const everyPlace = ({ config }: Pick<Layout, 'config'>): ReplicaPlace[] =>
  numbers(replicasMax).map((n) => replicaPlace(config, n));

/**
 * Returns the replicas of this machine, followed by those of other machines. The link process makes the remote replicas
 * reachable through local ports.
 */
export const allReplicas = ({ config, replicas }: Layout): ReplicaPlace[] => [
  ...replicas,
  ...otherMachines(config.machines).flatMap((machine) => machine.replicas.map((n) => replicaPlace(config, n))),
];

export const nodesElsewhere = ({ config }: Layout): NodePlace[] =>
  otherMachines(config.machines).flatMap((machine) => machine.nodes.map((n) => nodePlace(config, n)));

export const replicaNamed = ({ replicas }: Layout, name: string): ReplicaPlace =>
  replicas.find((each) => each.name === name)!;

/** Returns the link, the replicas, the balancer (named `front`) and the nodes, in start order. Omits the router. */
export const componentsOf = (layout: Layout): string[] => [
  ...(layout.config.machines === undefined ? [] : [linkName]),
  ...layout.replicas.map((r) => r.name),
  'front',
  ...layout.nodes.map((n) => n.name),
  ...(layout.fleet.length > 0 ? [fleetName] : []),
];
