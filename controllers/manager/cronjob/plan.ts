import { nextTimeMs } from '../../../api/cron/next-time.ts';
import { parseCronSchedule, type CronSchedule } from '../../../api/cron/schedule.ts';
import { isTimeZone, zonedRfc3339 } from '../../../api/cron/time-zone.ts';
import { clone } from '../../../api/meta/clone.ts';
import type { CronJob, CronJobStatus, Job } from '../../../api/types/batch-v1.ts';
import { cronJobs } from '../../../client/resources.ts';
import { controllerRef } from '../claim.ts';
import { finalCondition } from '../job/view.ts';
import { normal, warning, type PlannedEvent } from '../planned-event.ts';

/** Beyond this many missed start times, a warning suggests checking the clock. */
const missedTimesMax = 100;
/** the controller wakes up this long after a due time, in case the clock was set back slightly */
const clockSkewMs = 100;
const scheduledAnnotation = 'batch.kubernetes.io/cronjob-scheduled-timestamp';

/** Returns the oldest successful Jobs and the oldest failed Jobs, as many as exceed each history limit. */
export function surplusHistory({ spec }: CronJob, jobs: readonly Job[]): Job[] {
  const startedMs = (job: Job): number => Date.parse(job.status?.startTime ?? '') || Infinity;
  const nameOf = (job: Job): string => job.metadata?.name ?? '';
  const surplus = (ending: 'Complete' | 'Failed', limit = Infinity): Job[] => {
    const ended = jobs.filter((job) => finalCondition(job)?.type === ending);
    ended.sort((a, b) => startedMs(a) - startedMs(b) || (nameOf(a) < nameOf(b) ? -1 : 1));
    return ended.slice(0, Math.max(0, ended.length - limit));
  };
  return [...surplus('Complete', spec?.successfulJobsHistoryLimit), ...surplus('Failed', spec?.failedJobsHistoryLimit)];
}

/**
 * Computes the status from the Jobs. For an active Job that is missing from `jobs`, `isGone` says if it was deleted.
 */
export function observedStatus(
  cronJob: CronJob,
  jobs: readonly Job[],
  isGone: (uid: string) => boolean,
): { status: CronJobStatus; notes: PlannedEvent[] } {
  const notes: PlannedEvent[] = [];
  const { active = [], lastSuccessfulTime, ...rest } = cronJob.status ?? {};
  const byUid = new Map(jobs.map((job) => [job.metadata?.uid, job]));
  const remaining = active.filter(({ uid = '', name = '' }) => {
    const job = byUid.get(uid);
    const ending = job && finalCondition(job)?.type;
    if (ending) notes.push(normal('SawCompletedJob', `Saw completed job: ${name}, condition: ${ending}`));
    const isMissing = !job && isGone(uid);
    if (isMissing) notes.push(normal('MissingJob', `Active job went missing: ${name}`));
    return !ending && !isMissing;
  });
  for (const job of jobs) {
    const { uid, name = '', deletionTimestamp } = job.metadata ?? {};
    if (finalCondition(job) || deletionTimestamp || active.some((reference) => reference.uid === uid)) continue;
    notes.push(warning('UnexpectedJob', `Saw a job that the controller did not create or forgot: ${name}`));
  }
  const successes = jobs
    .filter((job) => finalCondition(job)?.type === 'Complete')
    .map((job) => job.status?.completionTime ?? '');
  const latest = [lastSuccessfulTime ?? '', ...successes].sort().at(-1) || undefined;
  return { status: { ...rest, active: remaining, lastSuccessfulTime: latest }, notes };
}

/** Returns the last due time, and the approximate number of due times since `fromMs`. */
function lastDue(
  schedule: CronSchedule,
  fromMs: number,
  nowMs: number,
  zone: string,
): { dueMs?: number; count: number } {
  const next = (ms: number): number => nextTimeMs(schedule, ms, zone) ?? Infinity;
  const first = next(fromMs);
  if (first > nowMs) return { count: 0 };
  const second = next(first);
  if (second > nowMs) return { dueMs: first, count: 1 };
  // After years of suspension there may be many due times, so skip ahead to near the present, in multiples of the
  // interval between the first two.
  const intervalMs = second - first;
  const count = Math.floor((nowMs - first) / intervalMs) + 1;
  let dueMs: number | undefined;
  for (let ms = next(first + (count - 2) * intervalMs); ms <= nowMs; ms = next(ms)) dueMs = ms;
  return { dueMs, count };
}

export interface StartPlan {
  readonly notes: readonly PlannedEvent[];
  /** the due time for which to start a Job now */
  readonly dueMs?: number;
  /** the delay until the next check; if absent, only a change triggers another check */
  readonly waitMs?: number;
}

export function planStart(cronJob: CronJob, status: CronJobStatus, nowMs: number, processZone: string): StartPlan {
  const { metadata, spec } = cronJob;
  if (!spec || metadata?.deletionTimestamp) return { notes: [] };
  const { timeZone, schedule: text, startingDeadlineSeconds = Infinity } = spec;
  if (timeZone !== undefined && !isTimeZone(timeZone)) {
    const message = `invalid timeZone: ${JSON.stringify(timeZone)}: unknown time zone ${timeZone}`;
    return { notes: [warning('UnknownTimeZone', message)] };
  }
  if (spec.suspend) return { notes: [] };
  const schedule = parseCronSchedule(text, isTimeZone);
  if (typeof schedule === 'string') {
    const message = `unparseable schedule: ${JSON.stringify(text)} : ${schedule}`;
    return { notes: [warning('UnparseableSchedule', message)] };
  }
  const zone = timeZone ?? processZone;
  const fromMs = Date.parse(status.lastScheduleTime ?? metadata?.creationTimestamp ?? '') || nowMs;
  if (nextTimeMs(schedule, fromMs, zone) === undefined) {
    // the schedule never fires. The message is misleading, but Kubernetes reports the same in this case
    const message = `invalid schedule: ${text} : time difference between two schedules is less than 1 second`;
    return { notes: [warning('InvalidSchedule', message)] };
  }
  const { dueMs: foundMs, count } = lastDue(schedule, fromMs, nowMs, zone);
  // `lastDue` may miss the last due time of an irregular schedule. In that case, search again within the last
  // `startingDeadlineSeconds`, as Kubernetes does
  const deadlineMs = Math.max(fromMs, nowMs - startingDeadlineSeconds * 1000);
  const dueMs = foundMs ?? (count > 0 ? lastDue(schedule, deadlineMs, nowMs, zone).dueMs : undefined);
  const nextMs = nextTimeMs(schedule, dueMs ?? (count > 0 ? nowMs : fromMs), zone);
  const waitMs = nextMs === undefined ? undefined : nextMs + clockSkewMs - nowMs;
  if (dueMs === undefined || dueMs + startingDeadlineSeconds * 1000 < nowMs) return { notes: [], waitMs };
  const notes: PlannedEvent[] = [];
  if (count > missedTimesMax && lastDue(schedule, deadlineMs, nowMs, zone).count > missedTimesMax) {
    const advice = 'Set or decrease .spec.startingDeadlineSeconds or check clock skew';
    notes.push(warning('TooManyMissedTimes', `too many missed start times. ${advice}`));
  }
  const isStarted = status.active?.some(({ name }) => name === jobName(cronJob, dueMs));
  if (isStarted) return { notes, waitMs };
  if (spec.concurrencyPolicy === 'Forbid' && (status.active ?? []).length > 0) {
    const message = 'Not starting job because prior execution is running and concurrency policy is Forbid';
    return { notes: [...notes, normal('JobAlreadyActive', message)], waitMs };
  }
  return { notes, dueMs, waitMs };
}

/** The name encodes the due minute, so a retry (after a restart, or by another replica) finds the existing Job. */
const jobName = (cronJob: CronJob, dueMs: number): string =>
  `${cronJob.metadata?.name ?? ''}-${Math.floor(dueMs / 60_000)}`;

export function scheduledJob(cronJob: CronJob, dueMs: number, processZone: string): Job {
  const { metadata, spec } = clone(cronJob.spec?.jobTemplate ?? {});
  const scheduled = zonedRfc3339(dueMs, cronJob.spec?.timeZone ?? processZone);
  return {
    metadata: {
      name: jobName(cronJob, dueMs),
      namespace: cronJob.metadata?.namespace,
      labels: metadata?.labels,
      annotations: { ...metadata?.annotations, [scheduledAnnotation]: scheduled },
      ownerReferences: [controllerRef(cronJobs, cronJob)],
    },
    spec,
  };
}
