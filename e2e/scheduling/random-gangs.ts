import type { Node, Pod } from '../../api/types/core-v1.ts';
import type { PodGroup } from '../../api/types/scheduling-v1beta1.ts';
import { Dice } from './dice.ts';

export interface RandomGangs {
  readonly nodes: readonly Node[];
  /** pods that are already bound to a node */
  readonly placed: readonly Pod[];
  readonly groups: readonly PodGroup[];
  readonly waiting: readonly Pod[];
}

const namespace = 'default';
const containers = [{ name: 'c', image: 'i', resources: { requests: { cpu: '1' } } }];

const nodeOf = (name: string, cpu: number): Node => ({
  metadata: { name, labels: { 'kubernetes.io/hostname': name } },
  status: {
    allocatable: { cpu: String(cpu), memory: '8Gi', pods: '110' },
    capacity: { cpu: String(cpu), pods: '110' },
  },
});

/** A running pod. Pods with a higher priority started earlier, so that the order of victims is deterministic. */
const placedPod = (name: string, nodeName: string, priority: number, group?: string): Pod => ({
  metadata: { name, namespace },
  spec: { containers, nodeName, priority, ...(group && { schedulingGroup: { podGroupName: group } }) },
  status: { phase: 'Running', startTime: `2026-01-01T00:00:${String(50 - priority).padStart(2, '0')}Z` },
});

/**
 * Makes gangs that compete for scarce resources. Each has its own priority, so that their order is deterministic.
 * Preemption is deterministic only on a single node. With several nodes, the placed pods get the highest priority, so
 * that none is preempted.
 */
export function randomGangs(seed: number): RandomGangs {
  const dice = new Dice(seed);
  const hasVictims = dice.chance(0.5);
  const nodes = hasVictims
    ? [nodeOf('n0', 6 + dice.below(5))]
    : Array.from({ length: 2 + dice.below(3) }, (_, i) => nodeOf(`n${i}`, 2 + dice.below(3)));
  const old: PodGroup = {
    metadata: { name: 'old', namespace },
    spec: { schedulingPolicy: { basic: {} }, priority: 5, disruptionMode: dice.of({ all: {} }, { single: {} }) },
  };
  const placed = nodes.flatMap(({ metadata: { name: node = '' } = {} }) => [
    ...dice.some(hasVictims ? 4 : 1, (i) => placedPod(`p${i}-${node}`, node, hasVictims ? 10 + i : 40)),
    ...(hasVictims ? dice.some(2, (i) => placedPod(`old${i}`, node, 5, 'old')) : []),
  ]);
  const gangs = Array.from({ length: 2 + dice.below(3) }, (_, i) => {
    const size = 1 + dice.below(5);
    const minCount = Math.max(1, size - dice.below(3) + (dice.chance(0.15) ? 2 : 0));
    const priority = 20 + i - (dice.chance(0.3) ? 18 : 0);
    return { name: `g${i}`, size, minCount, priority, isBasic: dice.chance(0.2), exists: dice.chance(0.9) };
  });
  const groups = gangs
    .filter(({ exists }) => exists)
    .map(({ name, minCount, priority, isBasic }): PodGroup => {
      const schedulingPolicy = isBasic ? { basic: {} } : { gang: { minCount } };
      return { metadata: { name, namespace }, spec: { schedulingPolicy, priority } };
    });
  const waiting = gangs.flatMap(({ name, size, priority }) =>
    Array.from({ length: size }, (_, i): Pod => {
      const spec = { containers, priority, schedulingGroup: { podGroupName: name } };
      return { metadata: { name: `${name}-${i}`, namespace }, spec };
    }),
  );
  return { nodes, placed, groups: [old, ...groups], waiting };
}
