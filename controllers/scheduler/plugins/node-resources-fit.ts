import type { FilterPlugin, NodeInfo, ScorePlugin } from '../framework.ts';
import { podInfoOf } from '../cache/pod-info.ts';
import { countedFor, cpuAndMemory, resourceScore } from './resource-scores.ts';
import type { CountedResource, ScoringStrategy, WeightedResource } from './resource-scores.ts';

interface Need {
  readonly name: string;
  readonly amount: number;
  /** true if a DeviceClass provides the resource; then a node need not list it as allocatable */
  readonly isOfDevices: boolean;
}
type Needs = readonly Need[];

/**
 * Returns a reason for each resource that the node has too little of, in a fixed order. If the pod fits, returns
 * undefined, to avoid allocating an empty array.
 */
function lacking(needs: Needs, { pods, allocatable, requested }: NodeInfo): string[] | undefined {
  let reasons: string[] | undefined;
  if (pods.size + 1 > (allocatable['pods'] ?? 0)) reasons = ['Too many pods'];
  for (const { name, amount, isOfDevices } of needs) {
    if (isOfDevices && !allocatable[name]) continue;
    if (amount > (allocatable[name] ?? 0) - (requested[name] ?? 0)) (reasons ??= []).push(`Insufficient ${name}`);
  }
  return reasons;
}

/** `ignored` resources are checked elsewhere, for example by an extender. */
export const resourcesFitFilter = (ignored: (resource: string) => boolean = () => false): FilterPlugin<Needs> => ({
  name: 'NodeResourcesFit',
  wakenBy: ['node-added', 'node-changed', 'pod-removed', 'devices-changed'],
  prepareFilter: ({ requests }, { devices }) =>
    Object.entries(requests)
      .filter(([name, amount]) => amount > 0 && !(name.includes('/') && ignored(name)))
      .map(([name, amount]) => ({
        name,
        amount,
        isOfDevices: name.includes('/') && devices.providerOf(name) !== undefined,
      })),
  filter: lacking,
  isUnresolvable: (needs, { allocatable }) =>
    needs.some(({ name, amount, isOfDevices }) => amount > (allocatable[name] || (isOfDevices ? Infinity : 0))),
});

export const resourcesFitScore = (
  strategy: ScoringStrategy = { type: 'LeastAllocated' },
  resources: readonly WeightedResource[] = cpuAndMemory,
): ScorePlugin<readonly CountedResource[]> => ({
  name: 'NodeResourcesFit',
  weight: 1,
  /** Like Kubernetes, ignores pod-level requests for scoring, and counts only the containers' requests. */
  prepareScore: (info) => {
    const { spec, ...pod } = info.pod;
    const counted = spec?.resources ? podInfoOf({ ...pod, spec: { ...spec, resources: undefined } }) : info;
    return countedFor(resources, counted);
  },
  score: (counted, node) => resourceScore(strategy, counted, node),
});
