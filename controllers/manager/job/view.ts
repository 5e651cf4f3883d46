import { isPodActive, isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { Job, JobCondition } from '../../../api/types/batch-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { CorrectTime } from '../../../base/time/stored-times.ts';
import { finishedMs, nextBackoff, type Backoff } from './backoff.ts';
import { IndexSet } from './index-set.ts';
import { isCounted, judgeFailure } from './policies.ts';

/**
 * A pod has this finalizer from its creation until the Job's status has counted it. A deleted pod stays visible until
 * then, so no pod is missed. A pod without the finalizer was already counted, so no pod is counted twice.
 */
export const trackingFinalizer = 'batch.kubernetes.io/job-tracking';
export const indexAnnotation = 'batch.kubernetes.io/job-completion-index';
export const failureCountAnnotation = 'batch.kubernetes.io/job-index-failure-count';
export const ignoredCountAnnotation = 'batch.kubernetes.io/job-index-ignored-failure-count';

export interface JobFacts {
  readonly job: Job;
  readonly pods: readonly Pod[];
  /** the UIDs of pods whose finalizer we removed; the cache may still show the finalizer */
  readonly released: ReadonlySet<string>;
  readonly backoff: Backoff;
  readonly nowMs: number;
  readonly correct?: CorrectTime;
}

/** A Job during a sync, with the state derived from its pods. */
export interface JobView extends JobFacts {
  readonly active: readonly Pod[];
  readonly terminating: readonly Pod[];
  /** the number of successes, including those that the Job's status has not counted yet */
  readonly succeeded: number;
  readonly failed: number;
  /** `status.completedIndexes` of an Indexed Job, plus the successes that are not in the status yet */
  readonly succeededIndexes: IndexSet;
  /** undefined unless the Job has a backoffLimitPerIndex */
  readonly failedIndexes: IndexSet | undefined;
  /**
   * failed pods that need a replacement, by index. They keep their finalizer until the replacement exists, because
   * their annotations hold the failure count
   */
  readonly replaced: ReadonlyMap<number, Pod>;
}

const ownName = 'kubernetes.io/job-controller';

export const isManagedHere = (job: Job): boolean => (job.spec?.managedBy ?? ownName) === ownName;
export const isIndexed = (job: Job): boolean => job.spec?.completionMode === 'Indexed';
export const isSuspended = (job: Job): boolean => job.spec?.suspend === true;
/** With podReplacementPolicy Failed, a terminating pod is replaced only after it has failed. */
export const waitsForFailure = (job: Job): boolean => job.spec?.podReplacementPolicy === 'Failed';

export const conditionOf = (job: Job, type: string): JobCondition | undefined =>
  job.status?.conditions?.find((condition) => condition.type === type && condition.status === 'True');

/** The condition `Complete` or `Failed` of a finished Job. */
export const finalCondition = (job: Job): JobCondition | undefined =>
  conditionOf(job, 'Complete') ?? conditionOf(job, 'Failed');
export const isJobFinished = (job: Job): boolean => finalCondition(job) !== undefined;

export const isTracked = ({ metadata }: Pod, released: ReadonlySet<string> = new Set()): boolean =>
  (metadata?.finalizers ?? []).includes(trackingFinalizer) && !released.has(metadata?.uid ?? '');

const numberIn = (pod: Pod, annotation: string): number | undefined => {
  const text = pod.metadata?.annotations?.[annotation] ?? '';
  return /^\d{1,10}$/.test(text) ? Number(text) : undefined;
};

/** The pod's completion index; undefined if it has none, or if the index is not below `spec.completions`. */
export function indexOf(job: Job, pod: Pod): number | undefined {
  const index = numberIn(pod, indexAnnotation);
  return index !== undefined && index < (job.spec?.completions ?? 0) ? index : undefined;
}

export const indexesOf = (job: Job, pods: readonly Pod[]): IndexSet =>
  IndexSet.of(pods.flatMap((pod) => indexOf(job, pod) ?? []));

/**
 * A deleted pod that has not succeeded counts as failed too, because its kubelet may never report that it terminated.
 * With podReplacementPolicy Failed, only the phase counts.
 */
export const isPodFailed = (job: Job, { status, metadata }: Pod): boolean =>
  status?.phase === 'Failed' ||
  (!waitsForFailure(job) && metadata?.deletionTimestamp !== undefined && status?.phase !== 'Succeeded');

/** Reads from annotations how often earlier pods of this index failed. `ignored` means ignored by podFailurePolicy. */
export const failuresBefore = (pod: Pod): { counted: number; ignored: number } => ({
  counted: numberIn(pod, failureCountAnnotation) ?? 0,
  ignored: numberIn(pod, ignoredCountAnnotation) ?? 0,
});
export const allFailuresBefore = (pod: Pod): number => {
  const { counted, ignored } = failuresBefore(pod);
  return counted + ignored;
};

export function observeJob(facts: JobFacts): JobView {
  const { job, pods, released } = facts;
  const { spec, status } = job;
  const uncounted = status?.uncountedTerminatedPods ?? {};
  const isNew = (pod: Pod, counted: readonly string[] = []): boolean =>
    isTracked(pod, released) &&
    !counted.includes(pod.metadata?.uid ?? '') &&
    (!isIndexed(job) || indexOf(job, pod) !== undefined);
  const succeeded = pods.filter((pod) => pod.status?.phase === 'Succeeded' && isNew(pod, uncounted.succeeded));
  const failed = pods.filter((pod) => isPodFailed(job, pod) && isNew(pod, uncounted.failed));
  const active = pods.filter(isPodActive);
  const countedIndexes = IndexSet.parse(status?.completedIndexes, spec?.completions ?? 0);
  const ended = pods.filter((pod) => pod.status?.phase === 'Succeeded' && isTracked(pod));
  const succeededIndexes = isIndexed(job) ? countedIndexes.union(indexesOf(job, ended)) : IndexSet.empty;
  const failedIndexes = spec?.backoffLimitPerIndex === undefined ? undefined : failedIndexesOf(facts);
  return {
    ...facts,
    active,
    terminating: pods.filter((pod) => pod.metadata?.deletionTimestamp !== undefined && !isPodFinished(pod)),
    succeeded: isIndexed(job)
      ? succeededIndexes.size
      : (status?.succeeded ?? 0) + succeeded.length + (uncounted.succeeded?.length ?? 0),
    failed:
      (status?.failed ?? 0) +
      failed.filter((pod) => isCounted(spec?.podFailurePolicy, pod)).length +
      (uncounted.failed?.length ?? 0),
    succeededIndexes,
    failedIndexes,
    replaced: failedIndexes
      ? replacedPods(facts, [succeededIndexes, failedIndexes, indexesOf(job, active)])
      : new Map<number, Pod>(),
    backoff: nextBackoff(facts.backoff, succeeded, failed),
  };
}

function failedIndexesOf({ job, pods }: JobFacts): IndexSet {
  const { spec, status } = job;
  const hasFailed = (pod: Pod): boolean => {
    if (!isTracked(pod) || !isPodFailed(job, pod)) return false;
    const { action } = judgeFailure(spec?.podFailurePolicy, pod);
    if (action === 'FailIndex') return true;
    return action !== 'Ignore' && failuresBefore(pod).counted >= (spec?.backoffLimitPerIndex ?? 0);
  };
  const before = IndexSet.parse(status?.failedIndexes, spec?.completions ?? 0);
  return before.union(indexesOf(job, pods.filter(hasFailed)));
}

/** The latest failed pod of each index that needs another try. */
function replacedPods({ job, pods, released }: JobFacts, settled: readonly IndexSet[]): Map<number, Pod> {
  const result = new Map<number, Pod>();
  for (const pod of pods) {
    const index = indexOf(job, pod);
    if (index === undefined || !isTracked(pod, released) || !isPodFailed(job, pod)) continue;
    if (settled.some((set) => set.has(index))) continue;
    const other = result.get(index);
    const isLater =
      !other || (allFailuresBefore(other) <= allFailuresBefore(pod) && finishedMs(other) <= finishedMs(pod));
    if (isLater) result.set(index, pod);
  }
  return result;
}
