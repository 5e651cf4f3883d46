/** From the machines' reports, works out for `kuorum status` which failures the cluster can survive. Pure. */
import { isRecoveredFrom, isVoting, type Machine, type MachineTable } from '../../state/config/machine-table.ts';
import { answerOf } from '../../link/remote-result.ts';
import type { Reports } from './machine-report.ts';

/** Returns the newest of the local table (`own`) and the reported ones. `own` may be stale if this machine is down. */
export function newestTable(own: MachineTable, reports: Reports): MachineTable {
  const heard = own.machines.flatMap(({ key, replicas }) =>
    replicas.length > 0 ? (answerOf(reports.get(key))?.facts?.table ?? []) : [],
  );
  const tables = [own, ...heard.filter((table) => table.id === own.id && !isRecoveredFrom(own, table))];
  return tables.reduce((newest, table) => (table.version > newest.version ? table : newest));
}

const namesOf = (machines: readonly Machine[]): string => machines.map(({ name }) => name).join(', ');
const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

function placeText(machines: readonly Machine[], ownKey: string | undefined): string {
  const others = machines.filter(({ key }) => key !== ownKey);
  if (others.length === machines.length) return 'there';
  return others.length === 0 ? 'here' : `here and on ${namesOf(others)}`;
}

/** Returns a sentence for each pair of voting machines whose link processes run, but are not connected. */
export function cutPaths({ machines }: MachineTable, reports: Reports): string[] {
  const reachedBy = ({ key }: Machine): readonly string[] => answerOf(reports.get(key))?.facts?.answering ?? [];
  const linked = machines.filter((machine) => isVoting(machine) && reachedBy(machine).length > 0);
  return linked.flatMap((a, i) =>
    linked
      .slice(i + 1)
      .filter((b) => !reachedBy(a).includes(b.key) && !reachedBy(b).includes(a.key))
      .map((b) => `${a.name} and ${b.name} cannot reach each other. Check the network between them`),
  );
}

/**
 * Describes which machine failures the store can survive now. `reports` includes this machine's report. A machine that
 * does not answer may still be working. `ownKey` identifies this machine.
 */
export function lossesText(table: MachineTable, reports: Reports, ownKey?: string): string {
  const { machines } = table;
  const voting = machines.filter(isVoting);
  const replicasOf = ({ key }: Machine) => answerOf(reports.get(key))?.replicas;
  const votesOf = (machine: Machine): number =>
    replicasOf(machine)?.filter(({ role, isLearner }) => role !== null && isLearner !== true).length ?? 0;
  const majority = Math.floor(sum(voting.map(({ replicas }) => replicas.length)) / 2) + 1;
  const working = voting.toSorted((a, b) => votesOf(b) - votesOf(a));
  const leftAfter = (lost: number): number => sum(working.slice(lost).map(votesOf));
  const silent = voting.filter((machine) => replicasOf(machine) === undefined);
  const down = voting.filter((machine) => votesOf(machine) < machine.replicas.length);
  const bringBack = `Bring back the replicas of ${namesOf(down)} with \`kuorum up\` ${placeText(down, ownKey)}`;
  // a leader that has just lost its majority still calls itself the leader
  const serves = machines.some((machine) =>
    replicasOf(machine)?.some(({ role, apiReady }) => apiReady || (role === 'leader' && leftAfter(0) >= majority)),
  );
  if (!serves && leftAfter(0) >= majority) {
    // the table names a learner as a voter only after its promotion
    const learners = machines.filter((machine) => machine.isLearner && replicasOf(machine) === undefined);
    const promoted = `. ${namesOf(learners)} may just have become a voter: bring it back, or run \`kuorum down\` and \`kuorum recover\``;
    return `A majority of the replicas runs, but none of them serves now. If that lasts, check the network between their machines${learners.length > 0 ? promoted : ''}`;
  }
  if (!serves && silent.length === 0) return `The cluster has no majority, and takes no writes. ${bringBack}`;
  if (!serves) {
    const maySuffice = sum(silent.map(({ replicas }) => replicas.length)) >= majority;
    const known = maySuffice
      ? 'This machine cannot tell if the cluster serves'
      : 'The machines that answer have no majority';
    return `${known}, because no answer comes from ${namesOf(silent)}. ${bringBack}, or give their new addresses with \`kuorum machine find ADDRESS\``;
  }
  if (leftAfter(0) < majority) return `The cluster serves, but some voters are unreachable from here. ${bringBack}`;
  const survived = working.findIndex((_, i) => leftAfter(i + 1) < majority);
  if (survived > 0 && cutPaths(table, reports).length > 0)
    return 'The cluster may not survive the loss of a machine, because some voters cannot reach each other';
  if (survived > 0)
    return `The cluster survives the loss of any ${survived === 1 ? 'one machine' : `${survived} machines`}`;
  const needed = working.filter((machine) => leftAfter(0) - votesOf(machine) < majority).map(({ name }) => name);
  const missing = 3 - machines.filter(({ replicas }) => replicas.length > 0).length;
  const invite = `Add ${missing === 1 ? 'one more machine' : 'two more machines'} with \`kuorum invite --replica\``;
  const ifGone =
    silent.length > 0
      ? `. If a machine is gone for good, or was reset, run \`kuorum machine remove ${silent[0]!.name}\` instead`
      : '';
  const advice =
    down.length > 0 ? bringBack + ifGone : missing > 0 ? invite : 'Learners become voters when all have caught up';
  return `The cluster does not survive the loss of ${needed.join(' or ')}. ${advice}`;
}
