import { isControlledBy } from '../../../api/meta/kube-object.ts';
import { ownTimeZone } from '../../../api/cron/time-zone.ts';
import type { CronJob, CronJobStatus, Job } from '../../../api/types/batch-v1.ts';
import type { ObjectReference } from '../../../api/types/core-v1.ts';
import { rfc3339, type Clock } from '../../../base/clock.ts';
import { ifFound, isAlreadyExists, isNotFound, messageOf } from '../../../client/api-errors.ts';
import { overwriteStatus } from '../../../client/conflicts.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { apiVersionOf, cronJobs, jobs } from '../../../client/resources.ts';
import { type Lister, type ResourceClient } from '../../../client/types.ts';
import type { Requeue } from '../../../client/work-queue.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { isJobFinished } from '../job/view.ts';
import { normal, warning, type PlannedEvent } from '../planned-event.ts';
import { reconciler } from '../reconciler.ts';
import { sameStatus } from '../same-status.ts';
import { keyBeforeNumber, watch } from '../watch.ts';
import { WrittenVersions } from '../written-versions.ts';
import { observedStatus, planStart, scheduledJob, surplusHistory } from './plan.ts';

/** Creates a Job whenever a CronJob's schedule is due. */
export function cronJobController(context: ControllerContext): Controller {
  const schedules = new Schedules(context);
  return reconciler(context, {
    name: 'cronjob',
    for: cronJobs,
    owns: [jobs],
    watches: [watch(jobs, { on: ['deleted'], wakes: keyBeforeNumber })],
    reconcile: (cronJob) => schedules.sync(cronJob),
    forget: (key) => schedules.forget(key),
  });
}

class Schedules {
  readonly #clock: Clock;
  readonly #jobs: Lister<Job>;
  readonly #cronJobClient: ResourceClient<CronJob>;
  readonly #jobClient: ResourceClient<Job>;
  readonly #recorder: EventRecorder;
  readonly #written = new WrittenVersions();
  #knownZone: string | undefined;

  constructor({ client, clock, informers, recorder }: ControllerContext) {
    this.#clock = clock;
    this.#jobs = informers.informer(jobs).lister;
    this.#cronJobClient = client.resource(cronJobs);
    this.#jobClient = client.resource(jobs);
    this.#recorder = recorder('cronjob-controller');
  }

  /**
   * this process's time zone. As in kube-controller-manager, it applies to CronJobs that set no time zone.
   * It is read on first use, because loading the locale data would slow down each start of a cluster
   */
  get #zone(): string {
    return (this.#knownZone ??= ownTimeZone());
  }

  forget(key: string): void {
    this.#written.forget(key);
  }

  async sync(cronJob: CronJob): Promise<Requeue> {
    if (this.#written.isStale(cronJob)) return undefined;
    const owned = this.#jobs.ownedBy(cronJob.metadata?.uid ?? '');
    const surplus = surplusHistory(cronJob, owned).filter((job) => !job.metadata?.deletionTimestamp);
    // A failed deletion must not hold up the schedule. An event reports it, and the next sync tries again.
    await Promise.allSettled(surplus.map(({ metadata }) => this.#delete(cronJob, metadata ?? {})));
    const gone = await this.#goneOf(cronJob, owned);
    const { status: observed, notes } = observedStatus(cronJob, owned, (uid) => gone.has(uid));
    this.#recordEvents(cronJob, ...notes);
    const plan = planStart(cronJob, observed, this.#clock.nowMs(), this.#zone);
    this.#recordEvents(cronJob, ...plan.notes);
    let status = observed;
    try {
      if (plan.dueMs !== undefined) status = await this.#startJob(cronJob, observed, plan.dueMs);
    } finally {
      if (!sameStatus(cronJob.status, status))
        this.#written.wrote(await overwriteStatus(this.#cronJobClient, cronJob, status));
    }
    return plan.waitMs === undefined ? undefined : { requeueAfterMs: plan.waitMs };
  }

  /** Returns the uids in `status.active` whose Jobs are gone. Asks the server, because the cache may lack a new Job. */
  async #goneOf(cronJob: CronJob, owned: readonly Job[]): Promise<Set<string>> {
    const known = new Set(owned.map(({ metadata }) => metadata?.uid));
    const gone = new Set<string>();
    for (const { uid = '', name = '', namespace } of cronJob.status?.active ?? []) {
      if (known.has(uid)) continue;
      const found = await this.#find(name, namespace);
      if (found?.metadata?.uid !== uid) gone.add(uid);
    }
    return gone;
  }

  async #find(name: string, namespace: string | undefined): Promise<Job | undefined> {
    return ifFound(this.#jobClient.get(name, namespace));
  }

  async #startJob(cronJob: CronJob, status: CronJobStatus, dueMs: number): Promise<CronJobStatus> {
    const isReplacing = cronJob.spec?.concurrencyPolicy === 'Replace';
    const replaced = isReplacing ? (status.active ?? []) : [];
    for (const reference of replaced) await this.#delete(cronJob, reference);
    const active = isReplacing ? [] : (status.active ?? []);
    const job = await this.#createJob(cronJob, scheduledJob(cronJob, dueMs, this.#zone));
    // Another owner's Job has the name. The run stays due, and starts if that Job is deleted in time.
    if (job === undefined) return { ...status, active };
    const isKnown = isJobFinished(job) || active.some(({ uid }) => uid === job.metadata?.uid);
    return {
      ...status,
      active: isKnown ? active : [...active, referenceTo(job)],
      lastScheduleTime: rfc3339(dueMs),
    };
  }

  /** Creates the Job, or returns it if it exists. Returns undefined if a Job with another owner has that name. */
  async #createJob(cronJob: CronJob, wanted: Job): Promise<Job | undefined> {
    try {
      const job = await this.#jobClient.create(wanted);
      this.#recordEvents(cronJob, normal('SuccessfulCreate', `Created job ${job.metadata?.name ?? ''}`));
      return job;
    } catch (error) {
      if (!isAlreadyExists(error)) {
        const message = `Error creating job: ${messageOf(error)}`;
        this.#recordEvents(cronJob, warning('FailedCreate', message));
        throw error;
      }
      // We may have created this Job before a restart, or for an earlier scheduled time in the same minute.
      const existing = await this.#find(wanted.metadata?.name ?? '', wanted.metadata?.namespace);
      return existing && isControlledBy(existing, cronJob) ? existing : undefined;
    }
  }

  async #delete(cronJob: CronJob, { name = '', namespace, uid }: ObjectReference): Promise<void> {
    try {
      await this.#jobClient.delete(name, namespace, { propagationPolicy: 'Background', preconditions: { uid } });
      this.#recordEvents(cronJob, normal('SuccessfulDelete', `Deleted job ${name}`));
    } catch (error) {
      if (isNotFound(error)) return;
      this.#recordEvents(cronJob, warning('FailedDelete', `Deleted job: ${messageOf(error)}`));
      throw error;
    }
  }

  #recordEvents(cronJob: CronJob, ...notes: PlannedEvent[]): void {
    for (const { type, reason, message } of notes) this.#recorder.event(cronJobs, cronJob, type, reason, message);
  }
}

const referenceTo = ({ metadata }: Job): ObjectReference => ({
  apiVersion: apiVersionOf(jobs),
  kind: jobs.kind,
  name: metadata?.name,
  namespace: metadata?.namespace,
  uid: metadata?.uid,
  resourceVersion: metadata?.resourceVersion,
});
