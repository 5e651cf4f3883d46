import { faultKindOf, type Need } from '../faults/fault-table.ts';
import type { FaultEntry } from '../faults/scheduled-fault.ts';
import type { Placed, TimeRange } from '../faults/fault-settings.ts';
import { UserError } from '../../base/user-error.ts';
import { builtInScenarios } from './built-in.ts';

export type SetUpStep = Placed & ({ readonly apply: string } | { readonly run: string });

export const workloadPattern = /^(deployment|statefulset|daemonset)\/([a-z0-9.-]+)$/i;

export interface WritesExpectation extends Placed {
  readonly writesResumeWithinMs: number;
}
export interface ReadyExpectation extends Placed {
  /** `deployment/web`, or a label selector */
  readonly ready: string;
  readonly namespace: string;
  /** the minimum number of ready pods; default: the workload's desired number */
  readonly atLeast?: number;
  /** how long the number of ready pods may stay below `atLeast` */
  readonly withinMs: number;
}
export interface RunExpectation extends Placed {
  readonly run: string;
  /** how long a failing command is retried after each fault; absent: no retries */
  readonly withinMs?: number;
}
export type Expectation = WritesExpectation | ReadyExpectation | RunExpectation;

/** The content of a scenario file. docs/reference/chaos.md describes each key. */
export interface Scenario {
  /** the file's path as the user gave it, or the name of a built-in scenario */
  readonly name: string;
  /** the base folder for relative paths and commands */
  readonly folder: string;
  readonly replicas?: number;
  readonly nodes?: number;
  readonly runtime?: string;
  readonly durationMs?: number;
  readonly isRandom: boolean;
  /** the time from the end of one fault to the start of the next. For overlapping faults, the time between starts */
  readonly gapMs: TimeRange;
  /** the probability that a replica fault hits the leader, if the fault names no `target` */
  readonly leaderChance: number;
  /** the chance that a fault starts before the end of the previous one */
  readonly overlapChance: number;
  readonly setUp: readonly SetUpStep[];
  readonly faults: readonly FaultEntry[];
  readonly expect: readonly Expectation[];
}

/** The features of a cluster that faults may need. */
export interface ClusterCapabilities {
  readonly replicas: readonly string[];
  readonly nodes: readonly string[];
  /** each requirement that the cluster does not meet, with the text that completes the error message "FAULT needs …" */
  readonly lacks: Readonly<Partial<Record<Need, string>>>;
}

export const hasFaultOf = ({ faults }: Scenario, hits: 'node' | 'pods'): boolean =>
  faults.some(({ fault }) => faultKindOf(fault).hits === hits);

export const hasNeed = ({ faults }: Scenario, need: Need): boolean =>
  faults.some(({ fault }) => faultKindOf(fault).needs?.includes(need));

/**
 * Returns the faults that must occur for a run to count as complete. The built-in random scenarios require none,
 * because they have more faults than fit into a short run.
 */
export const requiredFaults = ({ name, faults, isRandom }: Scenario): FaultEntry[] =>
  isRandom && builtInScenarios.has(name) ? [] : faults.filter(({ isExtra }) => !isExtra);

/** Returns the fault's first requirement that the cluster does not meet. */
function lackOf({ fault, target }: FaultEntry, { replicas, nodes, lacks }: ClusterCapabilities): string | undefined {
  const { hits, needs = [], replicasMin = target === 'follower' ? 3 : 1 } = faultKindOf(fault);
  const lack = needs.map((need) => lacks[need]).find((text) => text !== undefined);
  if (lack !== undefined) return lack;
  if (replicas.length < replicasMin) return `at least ${replicasMin} replicas`;
  if ((hits === 'node' || hits === 'pods') && nodes.length === 0) return 'a node with its own process';
  if (hits === 'pods' || target === undefined) return undefined;
  const names = hits === 'node' ? nodes : replicas;
  const exists = names.includes(target) || (hits !== 'node' && ['leader', 'follower'].includes(target));
  return exists ? undefined : `${target}, but the cluster has only ${names.join(', ')}`;
}

/**
 * Returns the scenario without the faults that the cluster does not support, and reports which ones it has dropped.
 * Throws a UserError if an unsupported fault is in a non-random scenario or names a target, or if only optional
 * (`extra`) faults remain.
 */
export function fitScenario(scenario: Scenario, offer: ClusterCapabilities, tell: (text: string) => void): Scenario {
  const faults = scenario.faults.filter((entry) => lackOf(entry, offer) === undefined);
  const unfit = scenario.faults.filter((entry) => !faults.includes(entry));
  const isPointless = faults.every(({ isExtra }) => isExtra);
  const refused = unfit.find(
    ({ target, isExtra }) => !scenario.isRandom || target !== undefined || (isPointless && !isExtra),
  );
  if (refused !== undefined)
    throw new UserError(`${refused.place}: ${refused.fault} needs ${lackOf(refused, offer)}`, 2);
  for (const lack of new Set(unfit.map((entry) => lackOf(entry, offer)))) {
    const names = unfit.filter((entry) => lackOf(entry, offer) === lack).map(({ fault }) => fault);
    tell(`left out: ${names.join(', ')}, which ${names.length === 1 ? 'needs' : 'need'} ${lack}`);
  }
  return { ...scenario, faults };
}

/**
 * Adapts a scenario for `--mix-with`. A random scenario gets the fault `change-version`, weighted so that it makes up
 * about a fifth of all faults.
 */
export function withVersionChanges(scenario: Scenario): Scenario {
  if (!scenario.isRandom || hasNeed(scenario, 'other-version')) return scenario;
  const weight = scenario.faults.reduce((sum, entry) => sum + entry.weight, 0) / 4 || 1;
  const change = { fault: 'change-version', place: '--mix-with', weight, isExtra: false } as const;
  return { ...scenario, faults: [...scenario.faults, change] };
}
