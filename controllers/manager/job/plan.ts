import { isReady } from '../../../api/meta/conditions.ts';
import type { Job } from '../../../api/types/batch-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { asStored } from '../../../base/time/stored-times.ts';
import { leastAdvancedPods } from '../replicaset/ranking.ts';
import { backoffRemainingMs, finishedMs } from './backoff.ts';
import { judgeFailure, metSuccessRule } from './policies.ts';
import {
  allFailuresBefore,
  conditionOf,
  indexOf,
  indexesOf,
  isIndexed,
  isPodFailed,
  isSuspended,
  waitsForFailure,
} from './view.ts';
import type { JobView } from './view.ts';

/** The limit of pods that one sync creates or deletes. */
const podsPerSyncMax = 500;

/**
 * How and why a Job ends.
 * The verdict is derived from the Job's pods, so it is saved as an `interimCondition` before the pods are deleted.
 */
export interface Verdict {
  readonly outcome: 'Complete' | 'Failed';
  readonly reason: string;
  readonly message: string;
}

export const interimCondition = { Complete: 'SuccessCriteriaMet', Failed: 'FailureTarget' } as const;

const failure = (reason: string, message: string): Verdict => ({ outcome: 'Failed', reason, message });

/** Returns a verdict if the Job must end. Its pods may still be running. A verdict from an earlier sync is final. */
export function verdictOf(view: JobView): Verdict | undefined {
  const { job, pods, succeededIndexes } = view;
  for (const outcome of ['Complete', 'Failed'] as const) {
    const { reason = '', message = '', type } = conditionOf(job, interimCondition[outcome]) ?? {};
    if (type) return { outcome, reason, message };
  }
  const { podFailurePolicy, successPolicy, completions = 0, backoffLimit = 6 } = job.spec ?? {};
  const fatal = pods
    .filter((pod) => isPodFailed(job, pod))
    .map((pod) => judgeFailure(podFailurePolicy, pod).message)
    .find((message) => message !== undefined);
  if (fatal !== undefined) return failure('PodFailurePolicy', fatal);
  if (view.failed > backoffLimit || restartsExceed(job, pods, backoffLimit))
    return failure('BackoffLimitExceeded', 'Job has reached the specified backoff limit');
  if ((untilDeadlineMs(job, view.nowMs, view.correct) ?? 1) <= 0)
    return failure('DeadlineExceeded', 'Job was active longer than specified deadline');
  if (!isIndexed(job)) return undefined;
  const failedIndexes = failedIndexesVerdict(view);
  if (failedIndexes) return failedIndexes;
  const message = metSuccessRule(successPolicy, completions, succeededIndexes);
  return message === undefined ? undefined : { outcome: 'Complete', reason: 'SuccessPolicy', message };
}

function failedIndexesVerdict({ job, failedIndexes, succeededIndexes }: JobView): Verdict | undefined {
  if (!failedIndexes || failedIndexes.size === 0) return undefined;
  const { maxFailedIndexes = Infinity, completions = 0 } = job.spec ?? {};
  if (failedIndexes.size > maxFailedIndexes)
    return failure('MaxFailedIndexesExceeded', 'Job has exceeded the specified maximal number of failed indexes');
  const isDone = failedIndexes.size + succeededIndexes.size >= completions;
  return isDone ? failure('FailedIndexes', 'Job has failed indexes') : undefined;
}

/** With restartPolicy OnFailure, containers fail within a running pod, so `backoffLimit` counts container restarts. */
function restartsExceed(job: Job, pods: readonly Pod[], backoffLimit: number): boolean {
  if (job.spec?.template.spec?.restartPolicy !== 'OnFailure') return false;
  const restarts = pods
    .filter(({ status }) => status?.phase === 'Running' || status?.phase === 'Pending')
    .flatMap(({ status }) => [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])])
    .reduce((sum, { restartCount }) => sum + restartCount, 0);
  return restarts >= Math.max(1, backoffLimit);
}

/** Returns the time left of `activeDeadlineSeconds`; undefined if the Job has no deadline or is suspended. */
export function untilDeadlineMs(job: Job, nowMs: number, correct = asStored): number | undefined {
  const { activeDeadlineSeconds } = job.spec ?? {};
  if (activeDeadlineSeconds === undefined || isSuspended(job)) return undefined;
  const startMs = Date.parse(job.status?.startTime ?? '');
  // a Job without `startTime` starts in this sync
  if (Number.isNaN(startMs)) return activeDeadlineSeconds * 1000;
  return correct(job.metadata?.uid ?? '', startMs) + activeDeadlineSeconds * 1000 - nowMs;
}

/** A pod to create. In an Indexed Job it has an index, and may replace a failed pod. */
export interface NewPod {
  readonly index?: number;
  readonly replaces?: Pod;
}

export type PodsPlan =
  | { readonly action: 'none' }
  | { readonly action: 'wait'; readonly delayMs: number }
  | { readonly action: 'delete'; readonly pods: readonly Pod[] }
  | { readonly action: 'create'; readonly pods: readonly NewPod[] };

/** Plans the pods to create or delete for a Job that has no verdict yet. */
export function planPods(view: JobView): PodsPlan {
  const { job, active } = view;
  if (isSuspended(job)) return active.length === 0 ? { action: 'none' } : { action: 'delete', pods: active };
  const wanted = wantedActive(view);
  const surplus = surplusPods(view, Math.max(0, active.length - wanted));
  if (surplus.length > 0) return { action: 'delete', pods: surplus.slice(0, podsPerSyncMax) };
  const held = waitsForFailure(job) ? view.terminating.length : 0;
  const count = Math.min(wanted - held - active.length, podsPerSyncMax);
  return count > 0 ? planCreation(view, count) : { action: 'none' };
}

function wantedActive({ job, active, succeeded }: JobView): number {
  const { parallelism = 1, completions } = job.spec ?? {};
  // Without `completions`, the first success ends the work: let running pods finish, but create no more.
  if (completions === undefined) return succeeded > 0 ? active.length : parallelism;
  return Math.max(0, Math.min(completions - succeeded, parallelism));
}

/**
 * Chooses at least `count` pods to delete, preferring those with the least progress. In an Indexed Job, these include
 * all pods without a valid index, and all but one of the pods that share an index.
 */
function surplusPods({ job, active }: JobView, count: number): Pod[] {
  if (!isIndexed(job)) return count === 0 ? [] : leastAdvancedPods(active, count);
  const byIndex = Map.groupBy(active, (pod) => indexOf(job, pod));
  const surplus = [...byIndex].flatMap(([index, pods]) =>
    index === undefined ? pods : leastAdvancedPods(pods, pods.length - 1),
  );
  if (surplus.length >= count) return surplus;
  const others = active.filter((pod) => !surplus.includes(pod));
  return [...surplus, ...leastAdvancedPods(others, count - surplus.length)];
}

function planCreation(view: JobView, count: number): PodsPlan {
  const { job, nowMs, active, terminating, succeededIndexes, failedIndexes, replaced } = view;
  // `failedIndexes` is set only with `backoffLimitPerIndex`. Then each index has its own backoff.
  const delayMs = failedIndexes ? 0 : backoffRemainingMs(view.backoff, nowMs, view.correct);
  if (delayMs > 0) return { action: 'wait', delayMs };
  if (!isIndexed(job)) return { action: 'create', pods: Array.from({ length: count }, () => ({})) };
  const taken = indexesOf(job, waitsForFailure(job) ? [...active, ...terminating] : active);
  const settled = succeededIndexes.union(taken).union(failedIndexes ?? taken);
  const pending = settled.missing(count, job.spec?.completions ?? 0).map((index) => {
    const replaces = replaced.get(index);
    return { index, replaces, delayMs: replaces ? indexDelayMs(replaces, view) : 0 };
  });
  if (pending.length === 0) return { action: 'none' };
  const due = pending.filter((pod) => pod.delayMs === 0);
  if (due.length === 0) return { action: 'wait', delayMs: Math.min(...pending.map((pod) => pod.delayMs)) };
  return { action: 'create', pods: due.map(({ index, replaces }) => ({ index, replaces })) };
}

const indexDelayMs = (last: Pod, { nowMs, correct }: JobView): number =>
  backoffRemainingMs({ failures: allFailuresBefore(last) + 1, lastFailureMs: finishedMs(last) }, nowMs, correct);

/** The numbers of active, ready and terminating pods, for the Job's status. */
export interface PodCounts {
  readonly active: number;
  readonly ready: number;
  readonly terminating: number;
}

export const countsOf = ({ active, terminating }: JobView): PodCounts => ({
  active: active.length,
  ready: active.filter(isReady).length,
  terminating: terminating.length,
});

/** True if the Job has all the successes that it needs, and no active pods. */
export function isComplete({ job, succeeded }: JobView, active: number): boolean {
  return active === 0 && succeeded >= (job.spec?.completions ?? 1);
}
