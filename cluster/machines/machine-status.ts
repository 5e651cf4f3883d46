import { isVoting, linkName, ownMachine, removedText } from '../config/machine-table.ts';
import type { Machine } from '../config/machine-table.ts';
import { hostPort } from '../../base/net/host-port.ts';
import type { Layout } from '../layout/layout.ts';
import { readAddressFile } from '../link/addresses.ts';
import { addressFileOf } from '../link/link.ts';
import {
  apiView,
  clusterStatus,
  lastChangeOf,
  nodeStatus,
  processStatus,
  replicaStatus,
  reportOf,
} from '../status/cluster-status.ts';
import type { ClusterStatus, MachineStatus, NodeStatus, ReplicaStatus } from '../status/cluster-status.ts';
import { askLink } from './ask-link.ts';
import { lossesText } from './table-changes.ts';

type Share = Pick<ClusterStatus, 'replicas' | 'nodes'>;

const askMs = 8000;

/** What a machine tells the others about its replicas and nodes. */
export const ownStatus = async (layout: Layout): Promise<Share> => ({
  replicas: await Promise.all(layout.replicas.map((replica) => replicaStatus(layout, replica))),
  nodes: layout.nodes.map((place) => nodeStatus(layout, place, undefined)),
});

const noProcess = { state: 'stopped', stopReason: null, pid: null, residentBytes: 0 } as const;
const noMember = { role: null, term: null, revision: null, appliedIndex: null, dbSizeBytes: null, hash: null };

const silentShare = ({ replicas, nodes }: Machine): Share => ({
  replicas: replicas.map((number) => ({
    ...noProcess,
    ...noMember,
    name: `replica-${number}`,
    health: 'unreachable',
    problems: [],
    apiReady: false,
    damage: null,
    healing: null,
    lastLeaderChange: null,
    recentLeaderChanges: null,
  })),
  nodes: nodes.map((number) => ({
    ...noProcess,
    name: `node-${number}`,
    ready: null,
    runtime: null,
    runtimeNote: null,
  })),
});

const byNumber = (a: ReplicaStatus | NodeStatus, b: ReplicaStatus | NodeStatus): number =>
  a.name.localeCompare(b.name, 'en', { numeric: true });

/** Returns the status of a cluster of several machines, with the replicas and nodes of all. */
export async function statusOfMachines(layout: Layout): Promise<ClusterStatus> {
  const table = layout.config.machines!;
  const addresses = readAddressFile(addressFileOf(layout.dataDir))?.addresses ?? [];
  const viewing = apiView(layout);
  const local = clusterStatus(layout, viewing);
  const ask = (machine: Machine): Promise<Share | undefined> =>
    machine.key === table.own
      ? local
      : askLink<Share>(layout, machine, { service: 'status' }, askMs).catch(() => undefined);
  const [view, ...shares] = await Promise.all([viewing, ...table.machines.map(ask)]);
  const all = table.machines.map((machine, i) => ({ machine, ...(shares[i] ?? silentShare(machine)) }));
  const withApi = (node: NodeStatus): NodeStatus => ({
    ...node,
    ...reportOf(view?.nodes.find(({ metadata }) => metadata?.name === node.name)),
  });
  const machines = all.map(({ machine, replicas, nodes }, i): MachineStatus => {
    const { hosts = [], port = 0 } = addresses.find(({ key }) => key === machine.key) ?? {};
    return {
      name: machine.name,
      state: machine.key === table.own ? 'this machine' : shares[i] === undefined ? 'unreachable' : 'connected',
      role: isVoting(machine) ? 'voter' : machine.isLearner ? 'learner' : 'worker',
      addresses: hosts.map((host) => hostPort(host, port)),
      replicas: replicas.map(({ name }) => name),
      nodes: nodes.map(({ name }) => name),
    };
  });
  const votes = new Map(all.map(({ machine, replicas }) => [machine.name, replicas.filter(({ role }) => role).length]));
  const replicas = all.flatMap((share) => share.replicas).sort(byNumber);
  return {
    ...(await local),
    replicas,
    nodes: all.flatMap(({ nodes }) => nodes.map(withApi)).sort(byNumber),
    lastLeaderChange: lastChangeOf(replicas),
    link: processStatus(layout, linkName),
    machines,
    losses: ownMachine(table) ? lossesText(table, votes) : `T${removedText.slice(1)}`,
  };
}
