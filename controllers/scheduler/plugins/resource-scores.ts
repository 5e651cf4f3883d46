import { isHugePages } from '../../../api/validation/resource-names.ts';
import { scoreMax, type NodeInfo, type PodInfo } from '../framework.ts';

export interface WeightedResource {
  readonly name: string;
  readonly weight: number;
}
export const cpuAndMemory: readonly WeightedResource[] = ['cpu', 'memory'].map((name) => ({ name, weight: 1 }));

/** A point of a piecewise linear function. */
export interface ShapePoint {
  /** percent */
  readonly utilization: number;
  /** 0 to 10 */
  readonly score: number;
}
const shapeScoreMax = 10;

/** Interpolates the score, from 0 to 100, that `shape` gives to a utilization of `used` percent. */
export function shapeScore(shape: readonly ShapePoint[], used: number): number {
  const scaled = (point: ShapePoint | undefined): number => (point?.score ?? 0) * (scoreMax / shapeScoreMax);
  const at = shape.findIndex(({ utilization }) => used <= utilization);
  if (at <= 0) return scaled(at === 0 ? shape[0] : shape.at(-1));
  const before = shape[at - 1]!;
  const after = shape[at]!;
  // multiply first, because a rounded fraction can lower the score by 1: 90 * (42 / 60) is less than 63
  const rise = (scaled(after) - scaled(before)) * (used - before.utilization);
  return scaled(before) + Math.trunc(rise / (after.utilization - before.utilization));
}

/**
 * How to score nodes by their resources: prefer the emptiest node, prefer the fullest, or use a function of the
 * utilization.
 */
export type ScoringStrategy =
  | { readonly type: 'LeastAllocated' | 'MostAllocated' }
  | { readonly type: 'RequestedToCapacityRatio'; readonly shape: readonly ShapePoint[] };

function scoreOf(strategy: ScoringStrategy, used: number, capacity: number): number {
  switch (strategy.type) {
    case 'LeastAllocated':
      return used > capacity ? 0 : Math.floor(((capacity - used) * scoreMax) / capacity);
    case 'MostAllocated':
      return Math.floor((Math.min(used, capacity) * scoreMax) / capacity);
    default:
      return shapeScore(strategy.shape, used > capacity ? scoreMax : Math.floor((used * scoreMax) / capacity));
  }
}

/** A resource that the scheduler considers when it scores the nodes for a pod. */
export interface CountedResource extends WeightedResource {
  readonly wanted: number;
  /**
   * true for CPU and memory.
   * The scheduler assumes default requests for them, so that pods without requests are spread too
   */
  readonly isAssumed: boolean;
}

/** Returns the pod's request for each resource. Omits unrequested extended resources and huge pages. */
export const countedFor = (
  resources: readonly WeightedResource[],
  { requests, assumedRequests }: PodInfo,
): readonly CountedResource[] =>
  resources.flatMap(({ name, weight }) => {
    const isAssumed = name === 'cpu' || name === 'memory';
    const wanted = (isAssumed ? assumedRequests : requests)[name] ?? 0;
    return wanted === 0 && (name.includes('/') || isHugePages(name)) ? [] : { name, weight, wanted, isAssumed };
  });

/** Returns the weighted average of the scores of those resources that the node has. */
export function resourceScore(
  strategy: ScoringStrategy,
  resources: readonly CountedResource[],
  { allocatable, requested, assumedRequested }: NodeInfo,
): number {
  let sum = 0;
  let weights = 0;
  for (const { name, weight, wanted, isAssumed } of resources) {
    const capacity = allocatable[name] ?? 0;
    if (capacity === 0) continue;
    const score = scoreOf(strategy, ((isAssumed ? assumedRequested : requested)[name] ?? 0) + wanted, capacity);
    if (score === 0 && strategy.type === 'RequestedToCapacityRatio') continue;
    sum += score * weight;
    weights += weight;
  }
  if (weights === 0) return 0;
  return strategy.type === 'RequestedToCapacityRatio' ? Math.round(sum / weights) : Math.floor(sum / weights);
}
