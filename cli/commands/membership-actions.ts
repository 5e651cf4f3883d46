import { print } from '../../base/print.ts';
import { UserError } from '../../base/user-error.ts';
import { changeCluster } from '../choice/change-cluster.ts';
import {
  Cluster,
  StoreAdmin,
  describeMember,
  hexId,
  joinReplica,
  machineWith,
  refuseElsewhere,
  mayAnswer,
  memberOf,
  refuseWorker,
  removeReplica,
  replicaRoles,
  stateOf,
} from '../../cluster/cluster.ts';
import { allReplicas, loadState, refuseOnMachines } from '../../cluster/files.ts';
import type { Layout, ReplicaPlace } from '../../cluster/files.ts';
import { alignColumns } from '../status/status-text.ts';

/** Finds a replica by `2` or `replica-2`. */
function replicaNamed(layout: Layout, target: string): ReplicaPlace {
  const name = /^\d+$/.test(target) ? `replica-${target}` : target;
  const replica = layout.replicas.find((r) => r.name === name);
  if (replica !== undefined) return replica;
  refuseWorker(layout);
  refuseElsewhere(layout, name);
  const known = layout.replicas.map((r) => r.name).join(', ');
  throw new UserError(`unknown replica "${target}". Choose one of ${known}`);
}

async function roleOf(layout: Layout, replica: ReplicaPlace): Promise<string> {
  if (!mayAnswer(layout, replica.name))
    return machineWith(layout, replica.name) ? 'unreachable' : stateOf(layout, replica.name).state;
  const member = await describeMember(layout, replica).catch(() => undefined);
  return member?.role ?? 'unreachable';
}

export async function memberList(dataDir: string): Promise<void> {
  const layout = loadState(dataDir);
  const members = await new StoreAdmin(layout).list();
  const roles = replicaRoles(layout);
  const rows = await Promise.all(
    allReplicas(layout).map(async (replica) => {
      const member = memberOf(members, replica);
      if (member === undefined) return [replica.name, '-', roles[replica.name] ?? 'no member', '-', replica.peerUrl];
      const kind = member.isLearner ? 'learner' : 'voter';
      return [replica.name, hexId(member.ID), kind, await roleOf(layout, replica), replica.peerUrl];
    }),
  );
  const strangers = members
    .filter((member) => !allReplicas(layout).some((replica) => memberOf([member], replica)))
    .map(({ ID, name, peerURLs, isLearner }) => [
      name,
      hexId(ID),
      isLearner ? 'learner' : 'voter',
      '-',
      peerURLs.join(),
    ]);
  for (const line of alignColumns([['REPLICA', 'MEMBER', 'KIND', 'ROLE', 'PEER URL'], ...rows, ...strangers]))
    print(line);
}

export const memberAdd = (dataDir: string, target: string): Promise<void> =>
  changeCluster(dataDir, async (layout) => {
    const replica = replicaNamed(layout, target);
    if (memberOf(await new StoreAdmin(layout).list(), replica)?.isLearner === false) {
      throw new UserError(`${replica.name} is already a member; see \`kuorum member list\``);
    }
    const ms = await joinReplica(layout, replica, print);
    print(`${replica.name} ready after ${(ms / 1000).toFixed(2)} s`);
  });

export const memberPromote = (dataDir: string, target: string): Promise<void> =>
  changeCluster(dataDir, async (layout) => {
    refuseOnMachines(
      layout.config,
      '`kuorum member promote`',
      'A learner votes as soon as the number of voters stays odd',
    );
    const replica = replicaNamed(layout, target);
    const admin = new StoreAdmin(layout);
    const member = memberOf(await admin.list(), replica);
    if (member === undefined)
      throw new UserError(`${replica.name} is not a member. Add it with \`kuorum member add ${replica.name}\``);
    await admin.promote(member.ID);
    print(`${replica.name} is now a voter`);
  });

export const memberRemove = (dataDir: string, target: string): Promise<void> =>
  changeCluster(dataDir, async (layout) => {
    refuseOnMachines(layout.config, '`kuorum member remove`', 'Use `kuorum machine remove` or `kuorum leave`');
    const replica = replicaNamed(layout, target);
    const aside = await removeReplica(layout, replica, print);
    print(`${replica.name} is out of the cluster${aside === undefined ? '' : `; its data was moved to ${aside}`}`);
  });

/** Replaces a member by a new one, for example because its disk is lost. */
export const replace = (dataDir: string, target: string): Promise<void> =>
  changeCluster(dataDir, async (layout) => {
    const { name } = replicaNamed(layout, target);
    const ms = await new Cluster(layout).replace(name, print);
    print(`${name} replaced; ready after ${(ms / 1000).toFixed(2)} s`);
  });
