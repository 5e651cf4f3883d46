import { rfc3339 } from '../../base/clock.ts';
import { hostPort } from '../../base/net/host-port.ts';
import {
  removalReasonOf,
  removedText,
  isVoting,
  linkName,
  type Machine,
  replicaNamesOf,
  nodeNamesOf,
} from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';
import { readAddressFile } from '../link/addresses.ts';
import { answerOf, type RemoteResult } from '../link/remote-result.ts';
import { addressFileOf } from '../link/link.ts';
import { apiView, clusterStatus, lastChangeOf, processStatus, reportOf } from '../members/status/cluster-status.ts';
import type { ClusterStatus, MachineStatus, NodeStatus, ReplicaStatus } from '../members/status/cluster-status.ts';
import { disagreements } from '../members/status/disagreements.ts';
import { askMachines, ownFacts, type MachineReport, type Reports } from '../members/status/machine-report.ts';
import { cutPaths, lossesText, newestTable } from '../members/status/fault-tolerance.ts';
import { versionOf } from '../processes/processes.ts';
import { splitBrainWarnings } from './split-brain.ts';

const noProcess = { state: 'unknown', stopReason: null, pid: null, residentBytes: 0 } as const;
const noMember = { role: null, term: null, revision: null, appliedIndex: null, dbSizeBytes: null, hash: null };

const silentShare = (machine: Machine): MachineReport => ({
  replicas: replicaNamesOf(machine).map((name) => ({
    ...noProcess,
    ...noMember,
    name,
    health: 'unreachable',
    problems: [],
    apiReady: false,
    damage: null,
    healing: null,
    lastLeaderChange: null,
    recentLeaderChanges: null,
  })),
  nodes: nodeNamesOf(machine).map((name) => ({ ...noProcess, name, ready: null, runtime: null, runtimeNote: null })),
});

const byNumber = (a: ReplicaStatus | NodeStatus, b: ReplicaStatus | NodeStatus): number =>
  a.name.localeCompare(b.name, 'en', { numeric: true });

/** Warns of machine copies whose connection was refused, except a copy that has since replaced its original. */
function copyWarnings(reports: Reports, hostsOf: (machine: string) => readonly string[]): string[] {
  const copies = [...reports.values()]
    .flatMap((asked) => answerOf(asked)?.facts?.copies ?? [])
    .filter((copy) => !hostsOf(copy.of).includes(copy.host));
  return [...new Map(copies.map((copy) => [`${copy.of} ${copy.host}`, copy])).values()].map(
    ({ of, host, atMs }) =>
      `A copy of machine ${of} connected from ${host} and was refused at ${rfc3339(atMs)}. Run \`kuorum reset\` on the copy, if you have not already. This warning ends after a day`,
  );
}

const unknownHere: RemoteResult<MachineReport> = { state: 'not asked', why: 'it joined while this machine was away' };
/** Leaves out the advice to reset, because the machine that refuses this one may be the one that is split off. */
const problemText = (why: string): string =>
  why === removedText ? 'it treats the machine that runs this command as removed from the cluster' : why;
const stateNames = {
  answered: 'connected',
  'no answer': 'unreachable',
  refused: 'unreachable',
  'not asked': 'not asked',
} as const;

/** Returns the status of a cluster that spans several machines, including the replicas and nodes of every machine. */
export async function statusOfMachines(layout: Layout): Promise<ClusterStatus> {
  const known = layout.config.machines!;
  const addresses = readAddressFile(addressFileOf(layout.dataDir))?.addresses ?? [];
  const viewing = apiView(layout);
  const [view, local, others, rivals] = await Promise.all([
    viewing,
    clusterStatus(layout, viewing),
    askMachines(layout),
    splitBrainWarnings(layout),
  ]);
  const link = processStatus(layout, linkName);
  // report the link process's version, as other machines do; this command may be newer
  const running = link.pid !== null && { version: versionOf(layout, linkName) };
  const own = {
    replicas: local.replicas,
    nodes: local.nodes,
    facts: { ...(await ownFacts(layout, false)), ...running },
  };
  const reports: Reports = new Map([...others, [known.own, { state: 'answered', answer: own }]]);
  const table = newestTable(known, reports);
  const all = table.machines.map((machine) => {
    const asked = reports.get(machine.key) ?? unknownHere;
    return { machine, asked, ...(answerOf(asked) ?? silentShare(machine)) };
  });
  const withApi = (node: NodeStatus): NodeStatus => ({
    ...node,
    ...reportOf(view?.nodes.find(({ metadata }) => metadata?.name === node.name)),
  });
  const machines = all.map(({ machine, asked, replicas, nodes }): MachineStatus => {
    const { hosts = [], port = 0 } = addresses.find(({ key }) => key === machine.key) ?? {};
    return {
      name: machine.name,
      state: machine.key === known.own ? 'this machine' : stateNames[asked.state],
      problem: asked.state === 'answered' ? null : problemText(asked.why),
      version: answerOf(asked)?.facts?.version ?? null,
      role: isVoting(machine) ? 'voter' : machine.isLearner ? 'learner' : 'worker',
      addresses: hosts.map((host) => hostPort(host, port)),
      replicas: replicas.map(({ name }) => name),
      nodes: nodes.map(({ name }) => name),
    };
  });
  const hostsOf = (name: string): readonly string[] => {
    const machine = table.machines.find((each) => each.name === name);
    return addresses.find(({ key }) => key === machine?.key)?.hosts ?? [];
  };
  const replicas = all.flatMap((share) => share.replicas).sort(byNumber);
  const [refusal] = [...others.values()].flatMap((asked) => (asked.state === 'refused' ? asked.why : []));
  const removal = removalReasonOf(layout.config);
  const dismissal = removal ?? ([...others.values()].some(answerOf) ? undefined : refusal);
  return {
    ...local,
    replicas,
    nodes: all.flatMap(({ nodes }) => nodes.map(withApi)).sort(byNumber),
    lastLeaderChange: lastChangeOf(replicas),
    link,
    machines,
    losses: dismissal?.replace(/^t/, 'T') ?? lossesText(table, reports, known.own),
    isRemoved: removal !== undefined || dismissal === removedText,
    warnings: [
      ...rivals,
      ...cutPaths(table, reports),
      ...copyWarnings(reports, hostsOf),
      ...disagreements(table.machines, reports),
    ],
  };
}
