import { conditionOf, isReady } from '../../api/meta/conditions.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { asStored, type CorrectTime } from '../../base/time/stored-times.ts';

/** The time at which the pod became ready (ms since 1970); undefined if it is not ready or has no valid time. */
export function readySinceMs(pod: Pod, correct = asStored): number | undefined {
  const condition = conditionOf(pod, 'Ready');
  const ms = condition?.status === 'True' ? Date.parse(condition.lastTransitionTime ?? '') : NaN;
  return Number.isNaN(ms) ? undefined : correct(pod.metadata?.uid ?? '', ms);
}

/** True if the pod has been ready for at least `minReadySeconds`. */
export function isPodAvailable(pod: Pod, minReadySeconds: number, nowMs: number, correct?: CorrectTime): boolean {
  if (!isReady(pod)) return false;
  if (minReadySeconds === 0) return true;
  const since = readySinceMs(pod, correct);
  return since !== undefined && since + minReadySeconds * 1000 <= nowMs;
}

/** Returns the ms until the next pod has been ready for `minReadySeconds`; undefined if no pod is waiting for that. */
export function untilAvailableMs(
  pods: readonly Pod[],
  minReadySeconds: number | undefined,
  nowMs: number,
  correct?: CorrectTime,
): number | undefined {
  // without `minReadySeconds`, ready pods are available at once, so skip the slow parsing of their timestamps
  if (!minReadySeconds) return undefined;
  const waits = pods.map((pod) => (readySinceMs(pod, correct) ?? -Infinity) + minReadySeconds * 1000 - nowMs);
  const ahead = waits.filter((ms) => ms > 0);
  return ahead.length === 0 ? undefined : Math.min(...ahead);
}
