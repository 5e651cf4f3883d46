/** Converts a simulated host (model-world.ts) into the observations that the planner would get from a real machine. */
import type { Survivor } from '../../../store/etcd/member/member.ts';
import { parseClusterConfig } from '../../state/config/cluster-config.ts';
import type { ClusterConfig } from '../../state/config/config-schema.ts';
import type { RemoteResult } from '../../link/remote-result.ts';
import type { MemberView } from '../../members/healing-obstacle.ts';
import type { ReplicaStatus } from '../../members/status/cluster-status.ts';
import type { MachineFacts, MachineReport, Reports } from '../../members/status/machine-report.ts';
import type { Finding } from '../choose-survivor.ts';
import type { Membership, Observed } from '../observe.ts';
import type { ObservedMembers } from '../plan-members.ts';
import { type Host, type Replica, type Store, type World, entryOf, isVoter, votersIn } from './model-world.ts';

const defaults = parseClusterConfig('nodes: {count: 0}', '/');

export const configOf = ({ table, replicas }: Host): ClusterConfig => ({
  ...defaults,
  ...(table ? { machines: table } : { replicas: replicas.length }),
});

/** The model's version of `canHeal` in members/damage.ts. */
const canHeal = ({ table, replicas }: Host): boolean =>
  (table?.machines.flatMap((each) => each.replicas) ?? replicas).length >= 3;

export const damagedOn = (host: Host): Replica[] =>
  host.replicas.filter(
    ({ damage, role, isHealing }) => damage !== undefined && (isHealing || (role === undefined && canHeal(host))),
  );

export function observeMembers(world: World, host: Host, { log, leader, reached }: Store): ObservedMembers {
  const members = log.members.map(({ id, name, isLearner }) => ({
    id: String(id),
    name,
    learner: isLearner,
    peerUrls: [],
    clientUrls: [],
  }));
  const viewOf = (id: number, name: string): RemoteResult<MemberView> =>
    reached.some((replica) => replica.id === id)
      ? {
          state: 'answered',
          answer: { name, role: id === leader.id ? 'leader' : 'follower', term: 1, errors: [], members },
        }
      : { state: 'no answer', why: 'silent' };
  const leaving = world.peersOf(host).flatMap(({ replicas }) => replicas.filter(({ role }) => role === 'leaves'));
  return {
    members: log.members,
    views: Object.fromEntries(log.members.map(({ id, name }) => [name, viewOf(id, name)])),
    roles: Object.fromEntries([...leaving, ...host.replicas].flatMap(({ name, role }) => (role ? [[name, role]] : []))),
    paused: [],
    damaged: Object.fromEntries(damagedOn(host).map(({ name, damage }) => [name, damage ?? ''])),
    danglingLinks: Object.fromEntries(
      host.replicas.map((each) => [each.name, each.isUnmounted ? 'no disk' : undefined]),
    ),
    healing: host.replicas.filter(({ isHealing }) => isHealing).map(({ name }) => name),
    table: host.table,
    answering: world.peersOf(host).map(({ key }) => key),
  };
}

function membershipOf({ role, isHealing, id }: Replica): Membership | undefined {
  if (isHealing) return 'heals';
  if (role === 'leaves' && id === undefined) return 'left';
  return role ?? (id === undefined ? 'lost' : undefined);
}

export const observeHost = (host: Host, build = 0): Observed => ({
  stored: configOf(host),
  places: host.replicas.length,
  unfinished: undefined,
  processes: {
    ...Object.fromEntries(host.replicas.map(({ name, runs }) => [name, runs ? 'running' : 'stopped'])),
    ...(host.table && { link: host.isLinked ? 'running' : 'stopped' }),
  },
  withoutBuildId: [],
  outdated: host.replicas.filter((each) => each.runs && each.build < build).map(({ name }) => name),
  members: Object.fromEntries(
    host.replicas.flatMap((each) => (membershipOf(each) ? [[each.name, membershipOf(each)!]] : [])),
  ),
  halfJoined: host.replicas
    .filter(({ role, log, damage }) => role === 'joins' && log && !damage)
    .map(({ name }) => name),
  hasStarted: true,
  isRestored: false,
  needsRouter: false,
  mayNeedRouter: false,
  dueCertificates: [],
});

function reportOf(world: World, host: Host, stores: readonly Store[]): MachineReport {
  const statusOf = (replica: Replica): Partial<ReplicaStatus> => {
    const store = stores.find(({ reached }) => reached.includes(replica));
    const answers = replica.runs && replica.log !== undefined;
    return {
      name: replica.name,
      role: store?.leader === replica ? 'leader' : answers ? 'follower' : null,
      ...(answers && { isLearner: !isVoter(replica, replica.log!) }),
      apiReady: store !== undefined && replica.role !== 'leaves',
      appliedIndex: answers ? replica.log!.index : null,
      damage: replica.damage === undefined ? null : { cause: replica.damage, repair: null },
    };
  };
  const isServed = host.replicas.length === 0 && host.isLinked && world.storeOf(host, [...stores]) !== undefined;
  const facts = { table: host.table, isServed } as Partial<MachineFacts> as MachineFacts;
  return { replicas: host.replicas.map(statusOf) as ReplicaStatus[], nodes: [], facts };
}

/** Returns the reports of all machines in the host's machine table, including the host itself. */
export function askMachines(world: World, host: Host): Reports {
  const stores = world.stores();
  const ask = (key: string): RemoteResult<MachineReport> => {
    const other = key === host.key ? host : world.hosts.find((each) => each.key === key && world.canDial(host, each));
    if (other?.table?.removed.includes(host.key) === true) return { state: 'refused', why: 'removed' };
    if (other === undefined || !entryOf(other, host.key)) return { state: 'no answer', why: 'silent' };
    return { state: 'answered', answer: reportOf(world, other, stores) };
  };
  return new Map(host.table?.machines.map(({ key }) => [key, ask(key)]));
}

/** Reads a stopped replica's data. In the model, all entries are committed, and each recovery starts a new term. */
export function findingOf({ name, id, log, damage }: Replica): Finding {
  if (log === undefined || damage !== undefined) return { name, found: damage ?? 'no data' };
  const { index, history, members } = log;
  const confState = { voters: votersIn(log).map((each) => String(each.id)), votersOutgoing: [] };
  const survivor = {
    dataDir: name,
    memberId: String(id),
    clusterId: 'model',
    log: { lastIndex: index, lastTerm: history, writtenAtMs: 0, hardState: { term: history } },
    commit: index,
    commitRevision: index,
    lastRevision: index,
    confState,
    commitConfState: confState,
    members: new Map(members.map((each) => [String(each.id), each])),
    isRejected: false,
    differing: [],
  };
  return { name, found: survivor as unknown as Survivor };
}
