/** Pure functions that compute changes to the table of machines. */
import { UserError } from '../../base/user-error.ts';
import { checkNetworks } from '../state/config/check-networks.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import {
  isVoting,
  ownMachine,
  removedKeysMax,
  type Machine,
  type Machines,
  type MachineTable,
} from '../state/config/machine-table.ts';
import { nodeProcessesMax } from '../state/config/network-ranges.ts';
import { machinesMax } from '../link/shapes.ts';
import { numbers, replicasMax } from '../state/layout/layout.ts';

export interface JoiningMachine {
  readonly name: string;
  readonly key: string;
  readonly isReplica: boolean;
  readonly nodeCount: number;
}

const freeNumbers = (taken: readonly number[], max: number): number[] =>
  numbers(max).filter((number) => !taken.includes(number));

/**
 * Adds a machine to the table, with the lowest free replica and node numbers. Changes nothing if the machine's key is
 * already in the table, so that a join can be retried.
 */
export function withMachine(
  table: MachineTable,
  newcomer: JoiningMachine,
  network: ClusterConfig['network'],
): MachineTable {
  const { name, key, isReplica, nodeCount } = newcomer;
  const { machines } = table;
  const known = machines.find((machine) => machine.key === key);
  if (known?.name === name && known.nodes.length === nodeCount) return table;
  if (known !== undefined) {
    const flags = `--name ${known.name} --nodes ${known.nodes.length}`;
    throw new UserError(`an interrupted join has added this machine with \`${flags}\`. Repeat it with these values`);
  }
  if (machines.some((machine) => machine.name === name)) {
    throw new UserError(
      `the cluster already has a machine named ${name}. Choose another name with --name. If this machine was ` +
        `reinstalled, first run \`kuorum machine remove ${name}\` on another machine`,
    );
  }
  if (machines.length >= machinesMax) throw new UserError(`a cluster has at most ${machinesMax} machines. Remove one`);
  const replicas = freeNumbers(
    machines.flatMap((each) => each.replicas),
    replicasMax,
  ).slice(0, Number(isReplica));
  if (isReplica && replicas.length === 0) {
    throw new UserError(`a cluster has at most ${replicasMax} replicas. Remove one, or invite without --replica`);
  }
  const free = freeNumbers(
    machines.flatMap((each) => each.nodes),
    nodeProcessesMax,
  );
  if (free.length < nodeCount) {
    const room = `there is room for ${free.length} more`;
    throw new UserError(
      `a cluster of several machines has at most ${nodeProcessesMax} nodes, and ${room}. Lower --nodes`,
    );
  }
  const nodes = free.slice(0, nodeCount);
  checkNetworks({ network, nodes: { count: nodes.at(-1) ?? 0 } });
  return { ...table, machines: [...machines, { name, key, replicas, nodes, isLearner: isReplica, isFirst: false }] };
}

/** Removes a machine from the table. Throws if the store would lose its last voter. */
export function withoutMachine(table: MachineTable, key: string): MachineTable {
  const gone = table.machines.find((machine) => machine.key === key);
  if (gone === undefined) return table;
  const machines = table.machines.filter((machine) => machine !== gone);
  if (!machines.some(isVoting)) {
    throw new UserError(
      `${gone.name} has the only replicas that vote. First let two more machines join with \`kuorum invite --replica\`, ` +
        'or delete the cluster with `kuorum reset` on each machine',
    );
  }
  return { ...table, machines, removed: [...table.removed, key].slice(-removedKeysMax) };
}

export const withChanged = (table: MachineTable, keys: readonly string[], change: Partial<Machine>): MachineTable => ({
  ...table,
  machines: table.machines.map((machine) => (keys.includes(machine.key) ? { ...machine, ...change } : machine)),
});

export type VoterChange =
  /** `by` is the machine that performs the change */
  | { readonly do: 'promote'; readonly by: Machine; readonly machines: readonly Machine[] }
  | { readonly do: 'keep-one'; readonly by: Machine };

/**
 * Returns the next step towards an odd number of voting machines with one replica each. In this example, each group of
 * letters is a machine and each letter a replica. Capitals are voters, and lowercase letters are learners:
 *
 *     AAA b  ──▶  AAA b c  ──promote──▶  AAA B C  ──keep one──▶  A B C  ──▶  A B C d
 */
export function nextVoterChange(
  { machines }: MachineTable,
  isUp: (machine: Machine) => boolean,
): VoterChange | undefined {
  const voting = machines.filter(isVoting);
  const needed = voting.length % 2 === 0 ? 1 : 2;
  const waiting = machines.filter((machine) => machine.isLearner && isUp(machine)).slice(0, needed);
  if (waiting.length === needed) return { do: 'promote', by: waiting.at(-1)!, machines: waiting };
  const crowded = voting.find(({ replicas }) => replicas.length > 1);
  return crowded !== undefined && voting.length >= 3 && voting.every(isUp)
    ? { do: 'keep-one', by: crowded }
    : undefined;
}

/**
 * True if this machine may have to change the voters. Only the store knows which learners have started, so a
 * learner assumes that all have, and a voter that none has.
 */
export function mayChangeVoters(table: Machines, isUp: (machine: Machine) => boolean): boolean {
  const own = ownMachine(table);
  if (own?.isLearner === true) return nextVoterChange(table, isUp)?.do === 'promote';
  const change = nextVoterChange(table, (machine) => !machine.isLearner && isUp(machine));
  return change !== undefined && change.by === own;
}
