import { conditionOf } from '../../../api/meta/conditions.ts';
import { tolerates } from '../../../api/pods/tolerations.ts';
import type { Node, Pod, Taint } from '../../../api/types/core-v1.ts';
import { asStored } from '../../../base/time/stored-times.ts';

export const noExecuteTaints = (node: Node | undefined): Taint[] =>
  (node?.spec?.taints ?? []).filter((taint) => taint.effect === 'NoExecute');

/**
 * The time (ms since 1970) at which the pod must be evicted; undefined if it may stay. Each taint must have
 * a `timeAdded`. A pod without a toleration is evicted now. Otherwise the first toleration that matches a taint
 * decides. Its `tolerationSeconds` count from when the taint was added or when the pod was scheduled, whichever is
 * later, so that replacement pods are not evicted at once.
 */
export function evictionTimeMs(pod: Pod, taints: readonly Taint[], correct = asStored): number | undefined {
  const arrival = conditionOf(pod, 'PodScheduled')?.lastTransitionTime ?? pod.metadata?.creationTimestamp;
  const uid = pod.metadata?.uid ?? '';
  const arrivedMs = correct(uid, Date.parse(arrival ?? '') || 0);
  let earliest: number | undefined;
  for (const taint of taints) {
    const first = pod.spec?.tolerations?.find((toleration) => tolerates(toleration, taint));
    const seconds = first?.tolerationSeconds;
    if (first !== undefined && seconds === undefined) continue;
    const addedMs = correct(uid, Date.parse(taint.timeAdded ?? '') || 0);
    const dueMs = seconds === undefined ? addedMs : Math.max(addedMs, arrivedMs) + Math.max(0, seconds) * 1000;
    earliest = Math.min(earliest ?? Infinity, dueMs);
  }
  return earliest;
}
