/** The link process records in a file which machines it can reach. Other processes and commands read that file. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import { UserError } from '../../base/user-error.ts';
import {
  isMajority,
  isVoting,
  linkName,
  otherMachines,
  type Machine,
  replicaNamesOf,
  nodeNamesOf,
} from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';
import { stateOf } from './processes.ts';

const fileOf = ({ runDir }: Layout): string => join(runDir, `${linkName}.answering`);

export function noteAnswering(layout: Layout, machines: readonly Machine[]): void {
  const keys = machines.map(({ key }) => key);
  writeWholeSync(fileOf(layout), JSON.stringify({ pid: process.pid, keys }), { isDurable: false });
}

/** Returns the public keys of the reachable machines, including this one. Empty until the link process is ready. */
export function answeringMachines(layout: Layout): string[] {
  try {
    const { pid, keys } = JSON.parse(readFileSync(fileOf(layout), 'utf8')) as { pid: number; keys: string[] };
    const link = stateOf(layout, linkName);
    return link.pid === pid && link.state === 'running' ? keys : [];
  } catch {
    return []; // the link has never run
  }
}

/** Returns the remote machine that hosts the replica or node `component`; undefined if the component is local. */
export const machineWith = ({ config }: Layout, component: string): Machine | undefined =>
  otherMachines(config.machines).find((each) => [...replicaNamesOf(each), ...nodeNamesOf(each)].includes(component));

export function requireLocalComponent(layout: Layout, component: string): void {
  const machine = machineWith(layout, component);
  if (machine) throw new UserError(`${component} is on the machine ${machine.name}. Run the command there`);
}

/** True if the replica is running on this machine, or belongs to another machine that is reachable. */
export function mayAnswer(layout: Layout, replica: string): boolean {
  const machine = machineWith(layout, replica);
  return machine ? answeringMachines(layout).includes(machine.key) : stateOf(layout, replica).state === 'running';
}

/** Returns the names of the unreachable voting machines. Empty if the reachable ones form a majority. */
export function awaitedMachines(layout: Layout): string[] {
  const { machines } = layout.config;
  if (machines === undefined) return [];
  const answering = [machines.own, ...answeringMachines(layout)];
  const answers = ({ key }: Machine): boolean => answering.includes(key);
  if (isMajority(machines, answers)) return [];
  return machines.machines.filter((machine) => isVoting(machine) && !answers(machine)).map(({ name }) => name);
}

export const awaitedText = (machines: readonly string[]): string =>
  `the cluster has no majority without ${machines.join(' or ')}, which this machine cannot reach`;

export const linkReadiness = (layout: Layout): string | undefined =>
  answeringMachines(layout).length > 0 ? undefined : 'its ports are not open yet';
