import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { maybeReadJson } from '../../base/files/read-json.ts';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import { fleetName, type Layout } from '../state/layout/layout.ts';
import { stateOf, type RunState } from './processes.ts';

/** Halts single nodes of a fleet (simulated nodes in one process). CLI commands write a file that the process reads. */

export type Halt = 'killed' | 'paused' | 'stopped';
type Halts = Readonly<Record<string, Halt>>;

export const haltsFile = ({ runDir }: Pick<Layout, 'runDir'>): string => join(runDir, 'fleet', 'halts');

export const isInFleet = ({ fleet }: Pick<Layout, 'fleet'>, name: string): boolean =>
  fleet.some((node) => node.name === name);

/** Returns the halted nodes by their names. */
export function haltsOf(layout: Pick<Layout, 'runDir'>): Halts {
  return (maybeReadJson(haltsFile(layout)) ?? {}) as Halts; // the file is missing until a node is halted
}

/** Halts a node, or resumes it if `halt` is undefined. */
export function setHalt(layout: Pick<Layout, 'runDir'>, node: string, halt: Halt | undefined): void {
  const { [node]: _, ...others } = haltsOf(layout);
  writeWholeSync(haltsFile(layout), JSON.stringify({ ...others, ...(halt !== undefined && { [node]: halt }) }));
}

/** Forgets the halts once the fleet's process has ended, because a new fleet runs all nodes. */
export function maybeForgetHalts(layout: Layout): void {
  if (stateOf(layout, fleetName).state === 'stopped') rmSync(haltsFile(layout), { force: true });
}

export function fleetNodeState(layout: Layout): (node: string) => RunState {
  const { state } = stateOf(layout, fleetName);
  const halts = haltsOf(layout);
  return (node) => {
    const halt = halts[node];
    if (state !== 'running' || halt === undefined) return state;
    return halt === 'paused' ? 'paused' : 'stopped';
  };
}
