import { conditionOf } from '../../../api/meta/conditions.ts';
import { sidecarStatuses } from '../../../api/pods/containers.ts';
import type { ContainerStatus, Pod } from '../../../api/types/core-v1.ts';
import { asStored } from '../../../base/time/stored-times.ts';
import { backoffMs } from '../../../base/time/backoff-ms.ts';

/** The delay starts at 10 s and doubles with each failure, up to 10 minutes, as in kube-controller-manager. */
const baseMs = 10_000;
const maxMs = 600_000;

/**
 * The failures of a Job since its last success.
 * They are only in memory, so a new leader starts from zero, as in Kubernetes.
 */
export interface Backoff {
  readonly failures: number;
  readonly lastFailureMs: number;
}

export const noBackoff: Backoff = { failures: 0, lastFailureMs: 0 };

/** The remaining delay before the next pod, after a failure. */
export function backoffRemainingMs({ failures, lastFailureMs }: Backoff, nowMs: number, correct = asStored): number {
  if (failures === 0) return 0;
  const failedMs = correct('failure', lastFailureMs);
  return Math.max(0, failedMs + backoffMs(failures, baseMs, maxMs) - nowMs);
}

/** Updates the backoff with pods that have just finished. Only failures after the last success count. */
export function nextBackoff(before: Backoff, succeeded: readonly Pod[], failed: readonly Pod[]): Backoff {
  const lastSuccessMs = Math.max(...succeeded.map(finishedMs));
  const since = failed.map(finishedMs).filter((ms) => ms > lastSuccessMs);
  const start = succeeded.length > 0 ? noBackoff : before;
  // New failures replace the earlier time, which lies in the future if the clock was set back.
  const lastFailureMs = since.length > 0 ? Math.max(...since) : start.lastFailureMs;
  return { failures: start.failures + since.length, lastFailureMs };
}

const parsed = (time: string | undefined): number | undefined => Date.parse(time ?? '') || undefined;

/** Returns when the pod's last container exited; if unknown, when it became unready, was deleted, or was created. */
export function finishedMs(pod: Pod): number {
  const { creationTimestamp, deletionTimestamp, deletionGracePeriodSeconds = 0 } = pod.metadata ?? {};
  const ready = conditionOf(pod, 'Ready');
  const deletedMs = parsed(deletionTimestamp);
  return (
    lastContainerEndMs(pod) ??
    (ready?.status === 'False' ? parsed(ready.lastTransitionTime) : undefined) ??
    (deletedMs === undefined ? undefined : deletedMs - deletionGracePeriodSeconds * 1000) ??
    parsed(creationTimestamp) ??
    0
  );
}

function lastContainerEndMs(pod: Pod): number | undefined {
  const relevant = [...(pod.status?.containerStatuses ?? []), ...sidecarStatuses(pod)];
  const ends = relevant.map(({ state }: ContainerStatus) => parsed(state?.terminated?.finishedAt));
  if (ends.length === 0 || ends.includes(undefined)) return undefined;
  return Math.max(...ends.map((ms) => ms ?? 0));
}
