import { nextTimeMs } from '../../../api/cron/next-time.ts';
import { parseCronSchedule } from '../../../api/cron/schedule.ts';
import { isTimeZone } from '../../../api/cron/time-zone.ts';
import type { CronJob, Job } from '../../../api/types/batch-v1.ts';
import { conditionOf, type AnyObject } from '../object.ts';
import { bad, guess, lastEvent, note, suspicion, warning, type Cause } from './cause.ts';
import { builtInOwner, namespaceOf, type ClusterView } from './cluster-view.ts';
import { refusalCause, templateCause } from './workload-causes.ts';

const suspended = note('is suspended', 'It starts no pods.', 'Set spec.suspend to false.', { field: 'spec.suspend' });
const repeatAdvice = 'To run the Job again, delete it and create it again.';

/** True for a failed Job, or a failed pod of a Job, if a later attempt has succeeded. */
export function isSuperseded(object: AnyObject, cluster: ClusterView): boolean {
  const name = builtInOwner(object, object.kind === 'Pod' ? 'Job' : 'CronJob')?.name;
  if (name === undefined) return false;
  if (object.kind === 'Pod') {
    const job = cluster.get('jobs.batch', namespaceOf(object), name);
    return job !== undefined && (conditionOf(job, 'Complete')?.status === 'True' || isSuperseded(job, cluster));
  }
  if (object.kind !== 'Job') return false;
  const failed = conditionOf(object, 'Failed');
  const success = cluster.get<CronJob>('cronjobs.batch', namespaceOf(object), name)?.status?.lastSuccessfulTime ?? '';
  return failed?.status === 'True' && success > (object.metadata?.creationTimestamp ?? '');
}

const otherFailures = new Map<string, [reason: string, field: string]>([
  ['PodFailurePolicy', ['a failed pod matches its podFailurePolicy', 'spec.podFailurePolicy']],
  ['FailedIndexes', ['some of its indexes have failed', 'spec.backoffLimitPerIndex']],
  ['MaxFailedIndexesExceeded', ['too many of its indexes have failed', 'spec.maxFailedIndexes']],
]);

export function jobCause(job: Job, cluster: ClusterView): Cause | undefined {
  const object = job as AnyObject;
  const { spec } = job;
  const failed = conditionOf(object, 'Failed');
  if (conditionOf(object, 'Complete')?.status === 'True') return undefined;
  if (failed?.status === 'True' && failed.reason === 'DeadlineExceeded') {
    return bad(
      `has failed: it took longer than ${spec?.activeDeadlineSeconds} s`,
      failed.message ?? '',
      `Raise activeDeadlineSeconds, or find out why the Job is slow. ${repeatAdvice}`,
      { field: 'spec.activeDeadlineSeconds' },
    );
  }
  if (failed?.status === 'True') {
    const keepsPods = spec?.template?.spec?.restartPolicy === 'Never';
    const advice = `${keepsPods ? '' : 'Set restartPolicy: Never to keep failed pods. '}${repeatAdvice}`;
    const [reason, field] = otherFailures.get(failed.reason ?? '') ?? [
      spec?.backoffLimit === 0 ? 'a pod failed and backoffLimit 0 allows no retry' : 'its pods kept failing',
      'spec.backoffLimit',
    ];
    return bad(`has failed, because ${reason}`, failed.message ?? '', advice, { field, follows: [] });
  }
  if (spec?.suspend === true) return suspended;
  if (spec?.parallelism === 0)
    return note('starts no pods: its parallelism is 0', 'The Job is paused.', 'Raise spec.parallelism.', {
      explainsState: true,
      field: 'spec.parallelism',
    });
  if (spec?.managedBy && spec.managedBy !== 'kubernetes.io/job-controller' && !job.status?.startTime) {
    return warning(
      `waits for the controller ${spec.managedBy}`,
      'Kubernetes leaves this Job to that controller.',
      guess('Install the controller, or create the Job without managedBy.'),
      { field: 'spec.managedBy' },
    );
  }
  return refusalCause(object, cluster);
}

export function cronJobCause(cronJob: CronJob, cluster: ClusterView): Cause | undefined {
  const { schedule = '', suspend, jobTemplate } = cronJob.spec ?? {};
  const template = 'spec.jobTemplate.spec.template';
  if (suspend === true) return suspended;
  const parsed = parseCronSchedule(schedule, isTimeZone);
  if (typeof parsed === 'string' || nextTimeMs(parsed, cluster.nowMs, 'UTC') === undefined) {
    return bad(
      'never runs: its schedule names no real date',
      `"${schedule}" is never due.`,
      'Correct the schedule: minute, hour, day of the month, month, weekday.',
      { field: 'spec.schedule' },
    );
  }
  const last = lastEvent(
    cluster.events(cronJob),
    'JobAlreadyActive',
    'MissSchedule',
    'UnknownTimeZone',
    'SuccessfulCreate',
    'SawCompletedJob',
  );
  if (last?.reason === 'JobAlreadyActive') {
    return suspicion(
      'skips runs, because its last Job has not ended',
      last.message,
      'Find out why the Job does not end, or limit it with activeDeadlineSeconds.',
      { field: 'spec.concurrencyPolicy' },
    );
  }
  if (last?.isWarning === true)
    return warning('misses its runs', last.message, guess('Check startingDeadlineSeconds and timeZone.'), {
      field: 'spec',
    });
  return (
    refusalCause(cronJob as AnyObject, cluster, template) ??
    templateCause(cronJob, jobTemplate?.spec?.template.spec, template, cluster)
  );
}
