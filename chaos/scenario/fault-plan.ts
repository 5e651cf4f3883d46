import type { Random } from '../../base/random.ts';
import { faultKindOf } from './fault-kinds.ts';
import type { FaultName } from './fault-kinds.ts';
import type { Scenario } from './scenarios.ts';

/** A planned fault. Everything about it is drawn in advance, except for the leader at its time. */
export interface PlannedFault {
  readonly number: number;
  readonly fault: FaultName;
  readonly target: 'leader' | 'follower';
  /** a number in [0, 1) that chooses among the possible targets */
  readonly pick: number;
  /** a number in [0, 1) for the strength, if the fault has one */
  readonly strength: number;
  readonly gapMs: number;
  readonly durationMs: number;
  /** starts after its gap, even if the fault before has not ended */
  readonly overlaps: boolean;
}

const between = (random: Random, [low, high]: readonly [number, number]): number =>
  Math.round(low + random.next() * (high - low));

function weighted(random: Random, weights: readonly [FaultName, number][]): FaultName | undefined {
  let left = random.next() * weights.reduce((sum, [, weight]) => sum + weight, 0);
  for (const [name, weight] of weights) {
    left -= weight;
    if (left < 0) return name;
  }
  return weights.at(-1)?.[0];
}

/** Returns the scenario's faults that fit the number of replicas, with their weights. */
export const possibleFaults = ({ weights }: Scenario, replicas: number): [FaultName, number][] =>
  (Object.entries(weights) as [FaultName, number][]).filter(
    ([name]) => replicas >= (faultKindOf(name).replicasMin ?? 1),
  );

/**
 * Yields the faults of a scenario without an end. Equal seeds give equal plans. Each kind comes once before any comes
 * again, so that a short run covers as many as possible. Then the weights decide.
 */
export function* planFaults(scenario: Scenario, replicas: number, random: Random): Generator<PlannedFault, void> {
  const all = possibleFaults(scenario, replicas);
  if (all.length === 0) return;
  let unseen = [...all];
  for (let number = 1; ; number++) {
    const fault = weighted(random, unseen.length > 0 ? unseen : all);
    if (fault === undefined) return;
    unseen = unseen.filter(([name]) => name !== fault);
    yield {
      number,
      fault,
      target: random.next() < scenario.leaderChance ? 'leader' : 'follower',
      pick: random.next(),
      strength: random.next(),
      gapMs: between(random, scenario.gapMs),
      durationMs: between(random, faultKindOf(fault).durationMs),
      overlaps: random.next() < scenario.overlapChance && replicas > 1,
    };
  }
}
