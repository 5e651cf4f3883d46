import { isReady } from '../../../api/meta/conditions.ts';
import { sidecarStatuses } from '../../../api/pods/containers.ts';
import { lookupTable } from '../../../base/lookup-table.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { readySinceMs } from '../pod-state.ts';

const phaseRank = lookupTable<number>({ Pending: 0, Unknown: 1, Running: 2 });
const deletionCostAnnotation = 'controller.kubernetes.io/pod-deletion-cost';

/** A negative result means that `a` is deleted first. */
type Comparison = (a: Pod, b: Pod) => number;

const restartsOf = (pod: Pod): number =>
  Math.max(0, ...(pod.status?.containerStatuses ?? []).map((c) => c.restartCount));
const sidecarRestartsOf = (pod: Pod): number => Math.max(0, ...sidecarStatuses(pod).map((c) => c.restartCount));
const deletionCost = (pod: Pod): number => {
  const text = pod.metadata?.annotations?.[deletionCostAnnotation] ?? '';
  return /^-?(0|[1-9]\d*)$/.test(text) ? Number(text) : 0;
};
const createdMs = (pod: Pod): number | undefined => {
  const ms = Date.parse(pod.metadata?.creationTimestamp ?? '');
  return Number.isNaN(ms) ? undefined : ms;
};

/**
 * Sorts pods without a time first, and then by the rank of their times. Between different times of the same rank, the
 * uid decides.
 */
const byTime =
  (timeOf: (pod: Pod) => number | undefined, rank: (ms: number) => number): Comparison =>
  (a, b) => {
    const aMs = timeOf(a);
    const bMs = timeOf(b);
    if (aMs === bMs) return 0;
    if (aMs === undefined || bMs === undefined) return aMs === undefined ? -1 : 1;
    return rank(aMs) - rank(bMs) || ((a.metadata?.uid ?? '') < (b.metadata?.uid ?? '') ? -1 : 1);
  };

/** Sorts unscheduled pods first, then by phase, then unready pods first. */
const byState: Comparison = (a, b) =>
  Number(Boolean(a.spec?.nodeName)) - Number(Boolean(b.spec?.nodeName)) ||
  (phaseRank[a.status?.phase ?? ''] ?? 0) - (phaseRank[b.status?.phase ?? ''] ?? 0) ||
  Number(isReady(a)) - Number(isReady(b));

/** Prefers the pod that became ready later, then the one with more restarts, then the younger one. */
function byHistory(rank: (ms: number) => number): Comparison {
  const byReadiness = byTime(readySinceMs, rank);
  const byCreation = byTime(createdMs, rank);
  return (a, b) =>
    byReadiness(a, b) ||
    restartsOf(b) - restartsOf(a) ||
    sidecarRestartsOf(b) - sidecarRestartsOf(a) ||
    byCreation(a, b);
}

/** Chooses the `count` pods of a Job whose deletion loses the least work. */
export function leastAdvancedPods(active: readonly Pod[], count: number): Pod[] {
  const byExactHistory = byHistory((ms) => -ms);
  return active.toSorted((a, b) => byState(a, b) || byExactHistory(a, b)).slice(0, count);
}

/**
 * Chooses `count` pods to delete. `related` holds the active pods of all ReplicaSets that share this ReplicaSet's
 * owner; it is empty if there is no owner.
 */
export function podsToDelete(active: readonly Pod[], related: readonly Pod[], count: number, nowMs: number): Pod[] {
  if (count >= active.length) return [...active];
  const perNode = new Map<string, number>();
  for (const pod of related) {
    const node = pod.spec?.nodeName;
    if (node) perNode.set(node, (perNode.get(node) ?? 0) + 1);
  }
  const neighbours = ({ spec }: Pod): number => perNode.get(spec?.nodeName ?? '') ?? 0;
  // Ages that round down to the same power of two share a rank, so that deletions are spread over pods of similar age.
  const byRoughHistory = byHistory((ms) => (nowMs > ms ? Math.floor(Math.log2((nowMs - ms) * 1e6)) : -1));
  const compare: Comparison = (a, b) =>
    byState(a, b) || deletionCost(a) - deletionCost(b) || neighbours(b) - neighbours(a) || byRoughHistory(a, b);
  return active.toSorted(compare).slice(0, count);
}
