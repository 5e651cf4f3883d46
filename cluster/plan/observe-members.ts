import { sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/user-error.ts';
import { type Machines, otherMachines } from '../state/config/machine-table.ts';
import { type Layout, type ReplicaPlace, allReplicas, everyPlace, layoutOf } from '../state/layout/layout.ts';
import { danglingLinkFault } from '../state/folders/refuse-folder.ts';
import { findState } from '../state/layout/state.ts';
import { type RemoteResult, answerOf } from '../link/remote-result.ts';
import { isRejoining } from '../members/damage.ts';
import type { MemberView } from '../members/healing-obstacle.ts';
import { replicaRoles } from '../members/replica-roles.ts';
import { StoreAdmin, memberOf } from '../members/store-admin.ts';
import { answeringMachines, mayAnswer } from '../processes/other-machines.ts';
import { stateOf } from '../processes/processes.ts';
import { describeMember } from '../members/status/describe.ts';
import { askMachines } from '../members/status/machine-report.ts';
import type { ObservedMembers } from './plan-members.ts';
import { damagedReplicas } from '../members/lost-replicas.ts';

const askTimeoutMs = 5000;
/** How long to wait for a replica on this machine to open its port and find the leader. */
const startMs = 10_000;
const pauseMs = 200;

async function askReplica(layout: Layout, replica: ReplicaPlace): Promise<RemoteResult<MemberView>> {
  const endMs = systemClock.monotonicMs() + startMs;
  for (; mayAnswer(layout, replica.name); await sleep(pauseMs)) {
    const answer = await describeMember(layout, replica, askTimeoutMs).catch(messageOf);
    const isLast = stateOf(layout, replica.name).state !== 'running' || systemClock.monotonicMs() > endMs;
    if (typeof answer !== 'string' && (isLast || answer.leader !== '')) return { state: 'answered', answer };
    if (typeof answer === 'string' && isLast) return { state: 'no answer', why: answer };
  }
  return { state: 'no answer', why: 'it is not running, or its machine is unreachable' };
}

/**
 * Asks the store for its members, and each replica for its status. The store must have a quorum. The table of machines
 * comes from the local state, unless `readTable` is given, which reads it from the store.
 */
export async function observeMembers(given: Layout, readTable?: () => Promise<Machines>): Promise<ObservedMembers> {
  const listed = await new StoreAdmin(given).list();
  const table = readTable ? await readTable() : findState(given.dataDir)?.config.machines;
  const layout = table ? layoutOf({ ...given.config, machines: table }) : given;
  const members = listed.map((member) => ({
    name: everyPlace(layout).find((place) => memberOf([member], place))?.name ?? member.peerURLs.join(),
    isLearner: member.isLearner,
    hasStarted: member.name !== '',
  }));
  const ask = async (name: string): Promise<RemoteResult<MemberView>> => {
    const replica = allReplicas(layout).find((each) => each.name === name);
    if (replica !== undefined) return askReplica(layout, replica);
    const isOurs = table !== undefined && name.startsWith('replica-');
    return isOurs
      ? { state: 'no answer', why: 'no machine has this replica' }
      : { state: 'not asked', why: 'it is not a replica' };
  };
  const answering = answeringMachines(layout);
  const others = otherMachines(table).filter(({ key, replicas }) => replicas.length > 0 && answering.includes(key));
  const [views, reports] = await Promise.all([
    Promise.all(members.map(async ({ name }) => [name, await ask(name)] as const)),
    askMachines(layout, others),
  ]);
  const leaving = [...reports.values()]
    .flatMap((asked) => answerOf(asked)?.replicas ?? [])
    .filter(({ change }) => change === 'leaves');
  return {
    members,
    views: Object.fromEntries(views),
    roles: { ...Object.fromEntries(leaving.map(({ name }) => [name, 'leaves'] as const)), ...replicaRoles(layout) },
    damaged: damagedReplicas(layout),
    danglingLinks: Object.fromEntries(layout.replicas.map(({ name, dir }) => [name, danglingLinkFault(dir)])),
    healing: layout.replicas.map(({ name }) => name).filter((name) => isRejoining(layout, name)),
    paused: layout.replicas.map(({ name }) => name).filter((name) => stateOf(layout, name).state === 'paused'),
    table,
    answering,
  };
}
