/** Pure functions that plan `kuorum recover` for a local cluster. */
import { UserError } from '../../base/user-error.ts';
import { isVoting, otherMachines, ownMachine, type Machine, type Machines } from '../state/config/machine-table.ts';
import { answerOf } from '../link/remote-result.ts';
import type { Reports } from '../members/status/machine-report.ts';
import { type Finding, chooseSurvivor, highestTermOf, survivorsOf } from './choose-survivor.ts';
import type { Step } from './steps/steps.ts';

/** The data on this machine that a recovery can use. */
export interface OwnData {
  /** the number of voting replicas on this machine whose data is usable */
  readonly votes: number;
  /** the highest last index among this machine's usable Raft logs */
  readonly lastIndex: number;
}

const refusal = (why: string): UserError => new UserError(`Nothing was changed, because ${why}`);
const namesOf = (machines: readonly Machine[]): string => machines.map(({ name }) => name).join(' and ');

/**
 * Throws if the other machines report that a recovery is unnecessary, or that they have writes which it would lose.
 * Otherwise returns lines that tell the user the state of those machines.
 */
export function checkOthersAreLost(table: Machines, reports: Reports, own: OwnData): string[] {
  const others = otherMachines(table);
  const reportOf = ({ key }: Machine) => answerOf(reports.get(key));
  const replicasOf = (machine: Machine) => reportOf(machine)?.replicas ?? [];
  const serving = others.filter(
    (machine) => reportOf(machine)?.facts?.isServed === true || replicasOf(machine).some(({ apiReady }) => apiReady),
  );
  if (serving.length > 0) {
    throw refusal(
      `the cluster still has a majority and is serving on ${namesOf(serving)}. Start this machine with \`kuorum up\``,
    );
  }
  const lost = others.filter(({ replicas }) => replicas.length > 0);
  const fates = lost.map((machine) => {
    const asked = reports.get(machine.key);
    if (asked?.state === 'answered') return `${machine.name} is reachable but has no majority`;
    if (asked?.state === 'no answer') return `${machine.name} does not answer (${asked.why})`;
    if (asked?.state === 'refused') throw refusal(`${machine.name} is running but refused the request: ${asked.why}`);
    throw refusal(`${machine.name} could not be asked: ${asked?.why ?? 'the reason is unknown'}`);
  });
  const voting = table.machines.filter(isVoting);
  const votesOf = (machine: Machine): number => replicasOf(machine).filter(({ damage }) => !damage).length;
  const helping = others.filter((machine) => isVoting(machine) && votesOf(machine) > 0);
  const votes = helping.reduce((sum, machine) => sum + votesOf(machine), own.votes);
  if (helping.length > 0 && votes > voting.flatMap(({ replicas }) => replicas).length / 2) {
    throw refusal(
      `a majority of the replicas still have intact data. Run \`kuorum up\` here and on ${namesOf(helping)}`,
    );
  }
  const ahead = lost.find((machine) => replicasOf(machine).some((each) => (each.appliedIndex ?? 0) > own.lastIndex));
  if (ahead !== undefined) throw refusal(`${ahead.name} has writes that this machine lacks. Recover there`);
  if (lost.length === 0) return [];
  const names = lost.map(({ name }) => name).join(', ');
  return [
    `This removes the machines ${names}. Writes that exist only on their replicas will be lost.`,
    ...fates.map((fate) => `  ${fate}`),
    '  If they are only stopped or out of reach, bring them back instead.',
    '  If they return later, run `kuorum reset` there first. Otherwise they may form a majority, and stop this machine.',
    '  Their volumes are lost too, unless you save the folder `node-volumes` there before `kuorum reset`.',
    '  Recover on one machine only. If you recover on two, you get two separate clusters.',
    '',
  ];
}

export interface ObservedForRecovery {
  /**
   * the names of this machine's running replica and link processes. If any is running, `findings` and `reports` are
   * empty
   */
  readonly running: readonly string[];
  /** true if a replica has ever had data */
  readonly hasStarted: boolean;
  /** what was found in the data folder of each replica on this machine */
  readonly findings: readonly Finding[];
  /** the cluster's machines; undefined if the cluster runs on a single machine */
  readonly table: Machines | undefined;
  readonly reports: Reports;
}

/**
 * Returns a report for the user and the recovery step to run. If recovery is impossible or unnecessary, there is no
 * step and the report says why.
 */
export function planRecovery(observed: ObservedForRecovery): {
  readonly report: readonly string[];
  readonly step: Extract<Step, { do: 'continue-alone' }> | undefined;
} {
  const { running, hasStarted, findings, table, reports } = observed;
  if (running.length > 0) {
    throw refusal(`components are running (${running.join(', ')}). Stop the cluster first with \`kuorum down\``);
  }
  if (!hasStarted) {
    throw new UserError(
      'Nothing was changed: no replica has ever run, so there is nothing to recover. Start the cluster with `kuorum up`',
    );
  }
  const indexes = survivorsOf(findings).map(({ log }) => log.lastIndex);
  const votes = table && ownMachine(table)?.isLearner === true ? 0 : indexes.length;
  const others = table ? checkOthersAreLost(table, reports, { votes, lastIndex: Math.max(0, ...indexes) }) : [];
  const { base, report } = chooseSurvivor(findings);
  const replica = findings.find(({ found }) => found === base)?.name;
  const lost = otherMachines(table).flatMap(({ name, replicas }) => (replicas.length > 0 ? name : []));
  return {
    report: [...others, ...report],
    step:
      replica === undefined ? undefined : { do: 'continue-alone', replica, highestTerm: highestTermOf(findings), lost },
  };
}
