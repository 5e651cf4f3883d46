import { alarmsIn } from '../../client/store-alarms.ts';
import { alignColumns } from '../../base/text/align-columns.ts';
import { healingText, nodeNotes } from '../../cluster/cluster.ts';
import type { ClusterStatus, LeaderChange, NodeStatus, ProcessStatus, ReplicaStatus } from '../../cluster/cluster.ts';
import { colors as pc } from '../colors.ts';
import { pullLine } from './image-text.ts';
import { plainName } from '../../cluster/files.ts';

const mebibytes = (bytes: number): string => `${(bytes / 1048576).toFixed(bytes < 10_485_760 ? 1 : 0)} MiB`;
const memoryText = (bytes: number): string => (bytes === 0 ? '-' : mebibytes(bytes));
const orDash = (value: string | number | null): string => (value === null || value === '' ? '-' : String(value));

const stateText = ({ state, isStopping }: ProcessStatus): string => (isStopping ? 'stopping' : state);

const healthColors: Readonly<Record<string, (text: string) => string>> = {
  healthy: pc.green,
  degraded: pc.yellow,
  paused: pc.yellow,
  unreachable: pc.red,
  stopped: pc.red,
};

function replicaRow(replica: ReplicaStatus): string[] {
  return [
    replica.name,
    replica.isStopping ? 'stopping' : replica.health,
    orDash(replica.role),
    orDash(replica.term),
    orDash(replica.revision),
    orDash(replica.appliedIndex),
    replica.dbSizeBytes === null ? '-' : mebibytes(replica.dbSizeBytes),
    replica.hash === null ? '-' : replica.hash.toString(16).padStart(8, '0'),
    orDash(replica.pid),
    memoryText(replica.residentBytes),
  ];
}

function changeText({ at, leader, term, reason, withoutLeaderMs }: LeaderChange): string {
  if (leader === '') return `${at}, no leader since term ${term}: ${reason}`;
  const gap = withoutLeaderMs > 0 ? ` after ${withoutLeaderMs} ms without a leader` : '';
  return `${at}, ${leader} leads term ${term}${gap}: ${reason}`;
}

function healingLines({ name, healing, change, isRemoved }: ReplicaStatus): string[] {
  if (isRemoved) return [pc.yellow(`  ${name} was removed. To add it again: \`kuorum member add ${name}\``)];
  if (change !== undefined && healing?.state !== 'joining') {
    const doing = change === 'joins' ? 'joining, and does not vote until that is done' : 'leaving';
    return [
      pc.yellow(`  ${name} is still ${doing}. If that was interrupted, \`kuorum up\` on its machine finishes it`),
    ];
  }
  if (healing === null) return [];
  if (healing.state !== 'waiting') return [pc.yellow(`  ${healing.at}: ${healingText(name, healing)}`)];
  return [pc.yellow(`  ${name} will join as a new member when the other replicas are healthy: ${healing.cause}`)];
}

/** Returns lines about damaged replicas: those that are healing, then the others with their repair commands. */
export function damageLines(replicas: readonly ReplicaStatus[]): string[] {
  const toRepair = replicas.filter(({ damage }) => damage?.repair);
  const commands = [...new Set(toRepair.map(({ damage }) => `\`${damage?.repair}\``))].join(' and ');
  const advice = commands.includes('kuorum replace')
    ? `To rebuild ${toRepair.length === 1 ? 'it' : 'them'} from the other replicas, run ${commands}`
    : `Healing is impossible without a majority of intact replicas. Bring the data back, or run ${commands}`;
  const lines = toRepair.map(({ name, damage }) => `${name} is damaged: ${damage?.cause}`);
  return [
    ...replicas.filter((replica) => !toRepair.includes(replica)).flatMap(healingLines),
    ...(lines.length > 0 ? [...lines, advice] : []).map((line) => pc.yellow(`  ${line}`)),
  ];
}

/** Returns lines that list the stopped components, why they stopped, and how to start them. */
function stopLines(status: ClusterStatus): string[] {
  const { front, boundary, link, replicas, nodes, fleet, machines = [] } = status;
  const elsewhere = machines.flatMap((each) =>
    each.state === 'this machine' ? [] : [...each.replicas, ...each.nodes],
  );
  const members = replicas.filter(({ isRemoved }) => !isRemoved);
  const all = [front, ...members, ...(fleet ? [fleet] : nodes), ...[boundary ?? [], link ?? []].flat()].filter(
    ({ name }) => !elsewhere.includes(name),
  );
  const stopped = all.filter(({ stopReason }) => stopReason !== null);
  if (stopped.length === 0 || status.isRemoved) return [];
  const byReason = Map.groupBy(stopped, ({ stopReason }) => stopReason ?? '');
  // skip replicas that need a repair: `damageLines` prints the advice for them
  const startable = stopped.filter(({ name }) => !replicas.find((each) => each.name === name)?.damage?.repair);
  const needsRecovery = replicas.some(({ damage }) => /^kuorum (recover|restore)/.test(damage?.repair ?? ''));
  const isChanging = replicas.some(({ name, change }) => name === startable[0]?.name && change !== undefined);
  const again = startable.length === 1 && !isChanging ? `kuorum start ${plainName(startable[0]!.name)}` : 'kuorum up';
  const whom = startable.length < stopped.length ? 'the undamaged ones' : stopped.length === 1 ? 'it' : 'them';
  return [
    stopped.length === all.length ? 'All components are stopped:' : 'Stopped components:',
    ...[...byReason].map(([reason, parts]) =>
      pc.yellow(`  ${parts.map(({ name }) => plainName(name)).join(', ')}: ${reason}`),
    ),
    ...(startable.length > 0 && !needsRecovery ? [`To start ${whom} again: \`${again}\``] : []),
    '',
  ];
}

function machineLines({ machines, losses = '', warnings = [] }: ClusterStatus): string[] {
  if (machines === undefined) return [];
  const rows = machines.map(({ name, state, role, addresses, replicas, nodes }) =>
    [name, state, role, addresses[0] ?? '', replicas.join(','), nodes.join(',')].map(orDash),
  );
  const color = losses.startsWith('The cluster survives') ? pc.green : pc.yellow;
  const problems = machines.flatMap(({ name, problem }) => (problem ? `  ${name}: ${problem}` : []));
  return [
    ...alignColumns([['MACHINE', 'STATE', 'ROLE', 'ADDRESS', 'REPLICAS', 'NODES'], ...rows]),
    color(losses),
    ...[...problems, ...warnings].map((line) => pc.yellow(line)),
    '',
  ];
}

const troubledMax = 20;
const isTroubled = ({ ready, state }: NodeStatus): boolean => ready !== 'True' || state !== 'running';

const fleetRow = (fleet: ProcessStatus, nodes: readonly NodeStatus[]): string[] => [
  fleet.name,
  `${nodes.filter(({ ready }) => ready === 'True').length} of ${nodes.length}`,
  'simulated',
  stateText(fleet),
  orDash(fleet.pid),
  memoryText(fleet.residentBytes),
];

/** Returns the readable output of `kuorum status`. */
export function statusText(status: ClusterStatus): string {
  const replicaLines = alignColumns([
    ['REPLICA', 'HEALTH', 'ROLE', 'TERM', 'REVISION', 'APPLIED', 'DB SIZE', 'HASH', 'PID', 'MEMORY'],
    ...status.replicas.map(replicaRow),
  ]).map((line, i) => {
    const health = status.replicas[i - 1]?.health ?? '';
    return line.replace(` ${health} `, () => ` ${(healthColors[health] ?? String)(health)} `);
  });
  const { fleet } = status;
  // a fleet can simulate thousands of nodes, so show only those with problems
  const shown = fleet === undefined ? status.nodes : status.nodes.filter(isTroubled).slice(0, troubledMax);
  const nodeRows = [
    ['NODE', 'READY', 'RUNTIME', 'PROCESS', 'PID', 'MEMORY'],
    ...(fleet ? [fleetRow(fleet, status.nodes)] : []),
    ...shown.map((node) => [
      node.name,
      orDash(node.ready),
      orDash(node.runtime),
      node.state === 'unknown' ? 'unreachable' : stateText(node),
      orDash(node.pid),
      memoryText(node.residentBytes),
    ]),
  ];
  const otherRows = [status.front, status.boundary ?? [], status.link ?? []]
    .flat()
    .map((each) => [plainName(each.name), stateText(each), orDash(each.pid), memoryText(each.residentBytes)]);
  const nodeLines = status.nodes.length > 0 ? alignColumns(nodeRows) : [];
  const alarms = alarmsIn(status.replicas.flatMap(({ problems }) => problems));
  const change = status.lastLeaderChange;
  const leaders = Object.entries(status.leaders ?? {}).map(([name, holder]) => `  ${name}: ${holder || 'none'}`);
  return [
    `${pc.bold(status.name)}  ${status.server}  (balancer ${stateText(status.front)})`,
    ...(status.serviceUrl === null ? [] : [`Services: ${status.serviceUrl}`]),
    ...(status.externalStore ? [`Store: the etcd at ${status.externalStore.join(', ')}`] : []),
    '',
    ...machineLines(status),
    ...replicaLines,
    ...status.replicas.flatMap((r) => r.problems.map((problem) => pc.yellow(`  ${r.name}: ${problem}`))),
    ...(status.unfinished ? [pc.yellow(`  ${status.unfinished}`)] : damageLines(status.replicas)),
    ...alarms.map(({ name, text, advice }) => pc.red(`  ${name}: ${text}. ${advice}`)),
    '',
    ...nodeLines,
    ...nodeNotes(status.nodes.map(({ name, runtimeNote }) => ({ name, note: runtimeNote }))).map((line) =>
      pc.yellow(`  ${line}`),
    ),
    ...status.pulls.map((pull) => `  ${pullLine(pull)}`),
    ...(nodeLines.length > 0 ? [''] : []),
    ...alignColumns([['PROCESS', 'STATE', 'PID', 'MEMORY'], ...otherRows]),
    '',
    ...stopLines(status),
    'Leaders of the controllers:',
    ...(status.leaders === null ? ['  unknown: no API server answers'] : leaders),
    ...(status.stalled ?? []).map(({ name, why, repair }) =>
      pc.yellow(`  ${name} is blocked: ${why}. Run \`${repair}\``),
    ),
    ...(status.externalStore ? [] : [`Last leader change: ${change ? changeText(change) : 'unknown'}`]),
  ].join('\n');
}
