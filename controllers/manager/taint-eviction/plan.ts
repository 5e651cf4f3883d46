import type { Node, Pod, Taint, Toleration } from '../../../api/types/core-v1.ts';
import { asStored } from '../../../base/time/stored-times.ts';
import { podCondition } from '../pod-state.ts';

/**
 * True if the toleration matches the taint.
 * The operator Exists without a key matches every key, and an empty effect matches every effect.
 */
export function tolerates(toleration: Toleration, taint: Taint): boolean {
  if (toleration.effect && toleration.effect !== taint.effect) return false;
  if (toleration.key && toleration.key !== taint.key) return false;
  if (toleration.operator === 'Exists') return true;
  return Boolean(toleration.key) && (toleration.value ?? '') === (taint.value ?? '');
}

export const noExecuteTaints = (node: Node | undefined): Taint[] =>
  (node?.spec?.taints ?? []).filter((taint) => taint.effect === 'NoExecute');

/**
 * The time (ms since 1970) at which the pod must be evicted; undefined if it may stay. `seenMs` replaces a missing
 * `timeAdded`. A pod without a toleration is evicted now. Otherwise it stays for its shortest `tolerationSeconds`. That
 * time starts when the taint was added or when the pod was scheduled, whichever is later, so that replacements are not
 * evicted at once.
 */
export function evictionTimeMs(
  pod: Pod,
  taints: readonly Taint[],
  seenMs: number,
  correct = asStored,
): number | undefined {
  const arrival = podCondition(pod, 'PodScheduled')?.lastTransitionTime ?? pod.metadata?.creationTimestamp;
  const uid = pod.metadata?.uid ?? '';
  const arrivedMs = correct(uid, Date.parse(arrival ?? '') || 0);
  let earliest: number | undefined;
  for (const taint of taints) {
    const matching = (pod.spec?.tolerations ?? []).filter((toleration) => tolerates(toleration, taint));
    const addedMs = correct(uid, Date.parse(taint.timeAdded ?? '') || seenMs);
    const limits = matching.flatMap((t) =>
      t.tolerationSeconds === undefined ? [] : [Math.max(0, t.tolerationSeconds)],
    );
    if (matching.length > 0 && limits.length === 0) continue;
    const dueMs = matching.length === 0 ? addedMs : Math.max(addedMs, arrivedMs) + Math.min(...limits) * 1000;
    earliest = Math.min(earliest ?? Infinity, dueMs);
  }
  return earliest;
}
