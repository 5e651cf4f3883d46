import { systemClock } from '../../base/clock.ts';
import { print } from '../../base/print.ts';
import { UserError } from '../../base/user-error.ts';
import { changeCluster, reportLongWaits } from '../choice/change-cluster.ts';
import {
  StoreAdmin,
  changeMembers,
  describeMember,
  hexId,
  machineWith,
  requireLocalComponent,
  mayAnswer,
  memberOf,
  refuseWorker,
  planMemberRequest,
  replicaRoles,
  stateOf,
  stepText,
} from '../../cluster/cluster.ts';
import { allReplicas, loadState, refuseOnMachines, type Layout, type ReplicaPlace } from '../../cluster/files.ts';
import { checkFlags } from '../components/check-flags.ts';
import { printDryRun } from '../print-dry-run.ts';
import { alignColumns } from '../../base/text/align-columns.ts';

/** Finds a replica by `2` or `replica-2`. */
function replicaNamed(layout: Layout, target: string): ReplicaPlace {
  const name = /^\d+$/.test(target) ? `replica-${target}` : target;
  const replica = layout.replicas.find((r) => r.name === name);
  if (replica !== undefined) return replica;
  refuseWorker(layout);
  requireLocalComponent(layout, name);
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
  reportLongWaits();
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
  const unknownMembers = members
    .filter((member) => !allReplicas(layout).some((replica) => memberOf([member], replica)))
    .map(({ ID, name, peerURLs, isLearner }) => [
      name,
      hexId(ID),
      isLearner ? 'learner' : 'voter',
      '-',
      peerURLs.join(),
    ]);
  for (const line of alignColumns([['REPLICA', 'MEMBER', 'KIND', 'ROLE', 'PEER URL'], ...rows, ...unknownMembers]))
    print(line);
}

export type MemberChange = 'add' | 'promote' | 'remove' | 'replace';

/** A multi-machine cluster chooses its voters itself, so it refuses these changes and shows this advice. */
const adviceOnMachines: Partial<Record<MemberChange, string>> = {
  promote: 'Learners are promoted automatically when the resulting number of voters is odd',
  remove: 'Use `kuorum machine remove` or `kuorum leave`',
};

/** `kuorum member add`, `promote`, `remove` and `replace`. */
export async function changeMember(
  dataDir: string,
  change: MemberChange,
  target: string,
  isDryRun: boolean,
): Promise<void> {
  const what = `\`kuorum member ${change}\``;
  const work = async (layout: Layout): Promise<void> => {
    const began = systemClock.monotonicMs();
    const advice = adviceOnMachines[change];
    if (advice !== undefined) refuseOnMachines(layout.config, what, advice);
    const { name } = replicaNamed(layout, target);
    // the new member's replica reads the files that the flags name, which may have changed since the others started
    if (change === 'add' || change === 'replace') await checkFlags(layout);
    const request = { do: change, replica: name };
    if (isDryRun) return printDryRun((await planMemberRequest(layout, request)).map(stepText));
    const aside = (await changeMembers(layout, request, { what, say: print, detail: print })).get(name);
    const ready = `ready after ${((systemClock.monotonicMs() - began) / 1000).toFixed(2)} s`;
    const results = {
      add: `${name} ${ready}`,
      promote: `${name} is now a voter`,
      remove: `${name} is out of the cluster${aside === undefined ? '' : `; its data was moved to ${aside}`}`,
      replace: `${name} replaced; ${ready}`,
    };
    print(results[change]);
  };
  reportLongWaits();
  await (isDryRun ? work(loadState(dataDir)) : changeCluster(dataDir, work));
}
