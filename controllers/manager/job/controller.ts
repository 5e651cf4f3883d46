import { isReady } from '../../../api/meta/conditions.ts';
import { matcherOfSelector } from '../../../api/meta/labels.ts';
import type { Job, JobStatus } from '../../../api/types/batch-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { rfc3339, type Clock } from '../../../base/clock.ts';
import type { CorrectTime } from '../../../base/time/stored-times.ts';
import { overwriteStatus } from '../../../client/conflicts.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { jobs, pods } from '../../../client/resources.ts';
import { keyOf, type ResourceClient } from '../../../client/types.ts';
import type { Requeue } from '../../../client/work-queue.ts';
import { combinedController } from '../combined.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { OwnedPods } from '../owned-pods.ts';
import { reconciler } from '../reconciler.ts';
import { sameStatus } from '../same-status.ts';
import { WrittenVersions } from '../written-versions.ts';
import { accountFor, countReleased, finishedStatus, suspensionOf } from './accounting.ts';
import { noBackoff, type Backoff } from './backoff.ts';
import { jobPod } from './job-pod.ts';
import { leftoverPodController, releasePod } from './leftover-pods.ts';
import { countsOf, isComplete, planPods, untilDeadlineMs, verdictOf, type PodCounts, type Verdict } from './plan.ts';
import { isJobFinished, isManagedHere, isSuspended, isTracked, observeJob, trackingFinalizer } from './view.ts';
import type { JobView } from './view.ts';

/** Pod events within this time share one sync and one write of the status. */
const batchMs = 100;

const completed: Verdict = {
  outcome: 'Complete',
  reason: 'CompletionsReached',
  message: 'Reached expected number of succeeded pods',
};

/** The result of creating and deleting a Job's pods in one sync. */
interface Managed {
  readonly counts: PodCounts;
  readonly verdict?: Verdict;
  readonly status?: JobStatus;
  readonly waitMs?: number;
  readonly error?: unknown;
}

/** Runs the pods of Jobs until enough have succeeded, and counts each finished pod exactly once. */
export function jobController(context: ControllerContext): Controller {
  const runs = new JobRuns(context);
  const runner = reconciler(context, {
    name: 'job',
    for: jobs,
    owns: [runs.owned],
    delayMs: (job, before) => (before?.metadata?.generation === job.metadata?.generation ? batchMs : 0),
    reconcile: (job, key, _, correct) => runs.sync(job, key, correct),
    forget: (key) => runs.forget(key),
  });
  return combinedController(runner, leftoverPodController(context, runs.owned));
}

class JobRuns {
  readonly owned: OwnedPods<Job>;
  readonly #clock: Clock;
  readonly #jobClient: ResourceClient<Job>;
  readonly #podClient: ResourceClient<Pod>;
  readonly #recorder: EventRecorder;
  readonly #written = new WrittenVersions();
  readonly #backoffs = new Map<string, Backoff>();
  readonly #released = new Map<string, ReadonlySet<string>>();

  constructor(context: ControllerContext) {
    this.#clock = context.clock;
    this.#jobClient = context.client.resource(jobs);
    this.#podClient = context.client.resource(pods);
    this.#recorder = context.recorder('job-controller');
    this.owned = new OwnedPods(context, {
      ref: jobs,
      recorder: this.#recorder,
      matcherOf: (job) => matcherOfSelector(job.spec?.selector),
      delayMs: batchMs,
      hasOwnBackoff: true,
      finalizer: trackingFinalizer,
    });
  }

  #now(): string {
    return rfc3339(this.#clock.nowMs());
  }

  forget(key: string): void {
    this.owned.forget(key);
    this.#written.forget(key);
    this.#backoffs.delete(key);
    this.#released.delete(key);
  }

  async sync(job: Job, key: string, correct: CorrectTime): Promise<Requeue> {
    if (isJobFinished(job)) {
      this.forget(key);
      return undefined;
    }
    if (!isManagedHere(job)) return undefined;
    // Wait until the cache shows our last status write. A stale status does not count some finished pods, so we would
    // create replacements for them.
    if (this.#written.isStale(job)) return undefined;
    const mayManage = this.owned.mayManage(job);
    const isCurrent = this.owned.isCurrent(job);
    const claimed = await this.owned.claim(job);
    const released = new Set(
      claimed
        .filter((pod) => isTracked(pod) && this.#released.get(key)?.has(pod.metadata?.uid ?? ''))
        .map((pod) => pod.metadata?.uid ?? ''),
    );
    this.#released.set(key, released);
    const backoff = this.#backoffs.get(key) ?? noBackoff;
    const view = observeJob({ job, pods: claimed, released, backoff, nowMs: this.#clock.nowMs(), correct });
    const verdict = verdictOf(view);
    const deadlineMs = verdict ? undefined : untilDeadlineMs(job, view.nowMs, correct);
    if (deadlineMs !== undefined) this.owned.wakeAfter(job, Math.max(batchMs, deadlineMs));
    const managed = await (verdict ? this.#stopPods(view, verdict, isCurrent) : this.#manage(view, mayManage));
    await this.#account(view, managed);
    if (managed.error !== undefined) throw managed.error;
    return managed.waitMs === undefined ? undefined : { requeueAfterMs: Math.max(batchMs, managed.waitMs) };
  }

  async #manage(view: JobView, mayManage: boolean): Promise<Managed> {
    const { job } = view;
    if (!mayManage || job.metadata?.deletionTimestamp) {
      const counts = countsOf(view);
      return { counts, verdict: isComplete(view, counts.active) ? completed : undefined };
    }
    const managed = await this.#carryOut(view);
    if (isComplete(view, managed.counts.active)) return { ...managed, verdict: completed };
    const suspension = suspensionOf(view, this.#now());
    if (!suspension) return managed;
    this.#recorder.event(jobs, job, 'Normal', suspension.event, `Job ${suspension.event.toLowerCase()}`);
    return { ...managed, status: suspension.status };
  }

  /** Deletes the active pods of a Job whose outcome is decided. Their finalizer keeps them until they are counted. */
  async #stopPods(view: JobView, verdict: Verdict, isCurrent: boolean): Promise<Managed> {
    const { deleted, error } = await this.owned.delete(view.job, view.active);
    const isSure = isCurrent && deleted.length === view.active.length;
    return { counts: without(countsOf(view), deleted), verdict: isSure ? verdict : undefined, error };
  }

  async #carryOut(view: JobView): Promise<Managed> {
    const counts = countsOf(view);
    const plan = planPods(view);
    if (plan.action === 'wait') return { counts, waitMs: plan.delayMs };
    if (plan.action === 'create') {
      const wanted = plan.pods.map((pod) => jobPod(view.job, pod));
      const { succeeded, error } = await this.owned.create(view.job, wanted);
      return { counts: { ...counts, active: counts.active + succeeded }, error };
    }
    if (plan.action === 'none') return { counts };
    // Remove the finalizer first, so that a surplus pod does not count as a failure.
    const { deleted, error } = await this.owned.delete(view.job, plan.pods, (pod) => releasePod(this.#podClient, pod));
    return { counts: without(counts, deleted), error };
  }

  /** Counts finished pods in the Job's status, and removes their finalizers. accounting.ts explains the order. */
  async #account(view: JobView, { counts, verdict, status: noted }: Managed): Promise<void> {
    const key = keyOf(view.job);
    const now = this.#now();
    const before = noted ?? view.job.status ?? {};
    // a suspended Job has no start time, but needs one to finish unless it had nothing to do
    const hasStarted = !isSuspended(view.job) || (verdict !== undefined && view.job.spec?.completions !== 0);
    const started = before.startTime || !hasStarted ? before : { ...before, startTime: now };
    const { status, release, isPartial } = accountFor(view, verdict, counts, started, now);
    let job = await this.#write(view.job, status);
    this.#backoffs.set(key, view.backoff);
    const results = await Promise.allSettled(release.map((pod) => releasePod(this.#podClient, pod)));
    const uids = release.filter((_, i) => results[i]?.status === 'fulfilled').map((pod) => pod.metadata?.uid ?? '');
    const released = new Set([...view.released, ...uids]);
    this.#released.set(key, released);
    const tracked = view.pods.filter((pod) => isTracked(pod, released)).map((pod) => pod.metadata?.uid ?? '');
    const counted = countReleased(job.status ?? {}, new Set(tracked));
    const finished = verdict && !isPartial ? finishedStatus(counted, verdict, this.#now()) : undefined;
    job = await this.#write(job, finished ?? counted);
    const failure = results.find((result) => result.status === 'rejected');
    if (failure) throw failure.reason;
    if (finished && verdict) this.#announce(job, verdict);
  }

  async #write(job: Job, status: JobStatus): Promise<Job> {
    if (sameStatus(job.status, status)) return job;
    const written = await overwriteStatus(this.#jobClient, job, status, ['/spec']);
    this.#written.wrote(written);
    return written;
  }

  #announce(job: Job, { outcome, reason, message }: Verdict): void {
    const { completions = Infinity } = job.spec ?? {};
    if (outcome === 'Failed') this.#recorder.event(jobs, job, 'Warning', reason, message);
    else {
      const surplus = 'Too many succeeded pods running after completion count reached';
      if ((job.status?.succeeded ?? 0) > completions)
        this.#recorder.event(jobs, job, 'Warning', 'TooManySucceededPods', surplus);
      this.#recorder.event(jobs, job, 'Normal', 'Completed', 'Job completed');
    }
  }
}

const without = ({ active, ready, terminating }: PodCounts, deleted: readonly Pod[]): PodCounts => ({
  active: active - deleted.length,
  ready: ready - deleted.filter(isReady).length,
  terminating: terminating + deleted.length,
});
