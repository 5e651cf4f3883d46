import { isConditionTrue } from '../../../api/meta/conditions.ts';
import type { JobCondition, JobStatus, UncountedTerminatedPods } from '../../../api/types/batch-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { interimCondition, type PodCounts, type Verdict } from './plan.ts';
import { isCounted } from './policies.ts';
import { indexOf, isIndexed, isPodFailed, isSuspended, isTracked, type JobView } from './view.ts';

/**
 * Counts each ended pod exactly once, even if the controller dies between two steps:
 *
 *     1. a status write adds the uids of ended pods to status.uncountedTerminatedPods
 *     2. the tracking finalizer is removed from these pods, so they can be deleted
 *     3. the next status write counts these pods in status.succeeded or status.failed, and drops their uids
 *
 * Succeeded pods of an Indexed Job are not listed by uid, because completedIndexes already records them.
 */

/** the maximum number of uids in status.uncountedTerminatedPods */
const uncountedMax = 500;

export interface Accounting {
  readonly status: JobStatus;
  /** pods that lose their finalizer once the status is written */
  readonly release: readonly Pod[];
  /** true if more pods have ended than the status can list at once; then the Job must not finish yet */
  readonly isPartial: boolean;
}

const uidOf = (pod: Pod): string => pod.metadata?.uid ?? '';

export function accountFor(
  view: JobView,
  verdict: Verdict | undefined,
  counts: PodCounts,
  before: JobStatus,
  now: string,
): Accounting {
  const { released } = view;
  const tracked = view.pods.filter((pod) => isTracked(pod, released));
  const status = countReleased({ ...before, ...counts }, new Set(tracked.map(uidOf)));
  const uncounted = { succeeded: [...uidsIn(status, 'succeeded')], failed: [...uidsIn(status, 'failed')] };
  const ended = tracked.filter((pod) => mayRelease(view, verdict, pod));
  const release = ended.slice(0, uncountedMax);
  for (const pod of release) {
    const list = listOf(view, verdict, pod);
    if (list && !uncounted.succeeded.includes(uidOf(pod)) && !uncounted.failed.includes(uidOf(pod)))
      uncounted[list].push(uidOf(pod));
  }
  return {
    status: {
      ...status,
      ...indexCounts(view),
      conditions: withInterim(status.conditions ?? [], verdict, now),
      uncountedTerminatedPods: withoutEmpty(uncounted),
    },
    release,
    isPartial: ended.length > release.length,
  };
}

/**
 * True if the pod's finalizer may be removed.
 * With `backoffLimitPerIndex`, a failed pod keeps the finalizer until its replacement has copied the failure count.
 */
function mayRelease({ job, replaced }: JobView, verdict: Verdict | undefined, pod: Pod): boolean {
  if (job.metadata?.deletionTimestamp || verdict || pod.status?.phase === 'Succeeded') return true;
  return isPodFailed(job, pod) && replaced.get(indexOf(job, pod) ?? -1) !== pod;
}

function listOf(
  { job }: JobView,
  verdict: Verdict | undefined,
  pod: Pod,
): keyof Required<UncountedTerminatedPods> | undefined {
  if (pod.status?.phase === 'Succeeded') return isIndexed(job) ? undefined : 'succeeded';
  if (isIndexed(job) && indexOf(job, pod) === undefined) return undefined;
  // A failed Job's running pods count as failed too.
  const hasFailed = isPodFailed(job, pod) || verdict?.outcome === 'Failed';
  return hasFailed && isCounted(job.spec?.podFailurePolicy, pod) ? 'failed' : undefined;
}

function indexCounts({ job, succeededIndexes, failedIndexes }: JobView): Partial<JobStatus> {
  if (!isIndexed(job)) return {};
  return {
    succeeded: succeededIndexes.size,
    completedIndexes: succeededIndexes.toString() || undefined,
    failedIndexes: failedIndexes?.toString(),
  };
}

const uidsIn = (status: JobStatus, list: keyof UncountedTerminatedPods): readonly string[] =>
  status.uncountedTerminatedPods?.[list] ?? [];

const withoutEmpty = ({ succeeded, failed }: Required<UncountedTerminatedPods>): UncountedTerminatedPods => ({
  ...(succeeded.length > 0 ? { succeeded } : {}),
  ...(failed.length > 0 ? { failed } : {}),
});

/** Moves pods that have lost the finalizer from `uncountedTerminatedPods` to the counters (step 3 above). */
export function countReleased(status: JobStatus, tracked: ReadonlySet<string>): JobStatus {
  const remaining = (list: 'succeeded' | 'failed'): string[] => uidsIn(status, list).filter((uid) => tracked.has(uid));
  const succeeded = remaining('succeeded');
  const failed = remaining('failed');
  return {
    ...status,
    succeeded: (status.succeeded ?? 0) + uidsIn(status, 'succeeded').length - succeeded.length,
    failed: (status.failed ?? 0) + uidsIn(status, 'failed').length - failed.length,
    uncountedTerminatedPods: withoutEmpty({ succeeded, failed }),
  };
}

const condition = (type: string, status: 'True' | 'False', reason: string, message: string, now: string) => ({
  type,
  status,
  reason,
  message,
  lastProbeTime: now,
  lastTransitionTime: now,
});

function withInterim(conditions: readonly JobCondition[], verdict: Verdict | undefined, now: string): JobCondition[] {
  const type = verdict && interimCondition[verdict.outcome];
  if (!type || conditions.some((c) => c.type === type && c.status === 'True')) return [...conditions];
  return [...conditions, condition(type, 'True', verdict.reason, verdict.message, now)];
}

/** The final status of a Job; undefined while a pod is uncounted or terminating. */
export function finishedStatus(status: JobStatus, verdict: Verdict, now: string): JobStatus | undefined {
  const uncounted = uidsIn(status, 'succeeded').length + uidsIn(status, 'failed').length;
  if (uncounted > 0 || (status.terminating ?? 0) > 0) return undefined;
  const { outcome, reason, message } = verdict;
  return {
    ...status,
    ...(outcome === 'Complete' ? { completionTime: now } : {}),
    conditions: [...(status.conditions ?? []), condition(outcome, 'True', reason, message, now)],
  };
}

export interface Suspension {
  readonly event: 'Suspended' | 'Resumed';
  readonly status: JobStatus;
}

/**
 * The event and the status after a Job was suspended or resumed; undefined if neither happened. Resuming resets
 * `startTime`, so `activeDeadlineSeconds` counts from zero again.
 */
export function suspensionOf({ job }: JobView, now: string): Suspension | undefined {
  const { conditions = [], ...status } = job.status ?? {};
  const wasSuspended = isConditionTrue(job, 'Suspended');
  if (wasSuspended === isSuspended(job)) return undefined;
  const others = conditions.filter(({ type }) => type !== 'Suspended');
  const next = isSuspended(job)
    ? condition('Suspended', 'True', 'JobSuspended', 'Job suspended', now)
    : condition('Suspended', 'False', 'JobResumed', 'Job resumed', now);
  return {
    event: isSuspended(job) ? 'Suspended' : 'Resumed',
    status: { ...status, startTime: isSuspended(job) ? undefined : now, conditions: [...others, next] },
  };
}
