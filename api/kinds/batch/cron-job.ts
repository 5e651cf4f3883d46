import { age, boolText, containerCells, nameOf, none, selectorText } from '../../columns/cell-text.ts';
import { since } from '../../columns/human-duration.ts';
import { parseCronSchedule } from '../../cron/schedule.ts';
import { isTimeZone } from '../../cron/time-zone.ts';
import { invalid, notSupported, required, type FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateNonnegative, validateObjectMeta } from '../../meta/object-meta.ts';
import type { CronJob, CronJobSpec, JobSpec, JobTemplateSpec } from '../../types/batch-v1.ts';
import { oneOf } from '../../validation/field-checks.ts';
import { isChanged, newPodNameWarnings } from '../../warnings/workload-warnings.ts';
import { kind } from '../kind.ts';
import { validateSpecBody } from './job-spec-validation.ts';
import { jobSpecWarnings } from './job-warnings.ts';

/** a Job's name limit of 63 characters, minus the suffix that the controller appends to the CronJob's name */
const nameLengthMax = 52;
const concurrencyPolicies = ['Allow', 'Forbid', 'Replace'];
const zonePart = /^[A-Za-z._0-9+-]{1,14}$/;

function validateSchedule(spec: CronJobSpec, old: CronJobSpec | undefined): FieldError[] {
  const { schedule, timeZone } = spec;
  const at = 'spec.schedule';
  if (!schedule) return [required(at)];
  const parsed = parseCronSchedule(schedule, isTimeZone);
  const errors = typeof parsed === 'string' ? [invalid(at, schedule, parsed)] : [];
  if (!schedule.includes('TZ')) return errors;
  if (old?.schedule?.includes('TZ')) {
    if (timeZone === undefined) return errors;
    return [...errors, invalid(at, schedule, 'cannot use both timeZone field and TZ or CRON_TZ in schedule')];
  }
  return [...errors, invalid(at, schedule, 'cannot use TZ or CRON_TZ in schedule, use timeZone field instead')];
}

function validateTimeZone(zone: string | undefined): FieldError[] {
  const at = 'spec.timeZone';
  if (zone === undefined) return [];
  if (zone === '') return [invalid(at, zone, 'timeZone must be nil or non-empty string')];
  const unknown = `unknown time zone ${zone}`;
  const bad = (part: string): boolean => part === '.' || part === '..' || part.startsWith('-') || !zonePart.test(part);
  if (zone.split('/').some(bad)) return [invalid(at, zone, unknown)];
  const errors: FieldError[] = [];
  if (zone.toLowerCase() === 'local') {
    const why = 'timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones';
    errors.push(invalid(at, zone, why));
    if (zone === 'Local') return errors;
  }
  return isTimeZone(zone) ? errors : [...errors, invalid(at, zone, unknown)];
}

function validateSpec(spec: CronJobSpec, old?: CronJobSpec): FieldError[] {
  return [
    ...validateSchedule(spec, old),
    ...validateNonnegative(spec.startingDeadlineSeconds, 'spec.startingDeadlineSeconds'),
    ...(old !== undefined && old.timeZone === spec.timeZone ? [] : validateTimeZone(spec.timeZone)),
    ...oneOf('spec.concurrencyPolicy', spec.concurrencyPolicy, concurrencyPolicies),
    ...validateJobTemplate(spec.jobTemplate, 'spec.jobTemplate'),
    ...validateNonnegative(spec.successfulJobsHistoryLimit, 'spec.successfulJobsHistoryLimit'),
    ...validateNonnegative(spec.failedJobsHistoryLimit, 'spec.failedJobsHistoryLimit'),
  ];
}

const specOf = (cronJob: CronJob): CronJobSpec => cronJob.spec ?? ({} as CronJobSpec);

function validateCronJob(cronJob: CronJob): FieldError[] {
  const name = cronJob.metadata?.name ?? '';
  return [
    ...validateObjectMeta(cronJob.metadata, true, nameIsDnsSubdomain),
    ...validateSpec(specOf(cronJob)),
    ...(name.length > nameLengthMax ? [invalid('metadata.name', name, 'must be no more than 52 characters')] : []),
  ];
}

const validateCronJobUpdate = (cronJob: CronJob, old: CronJob): FieldError[] =>
  validateSpec(specOf(cronJob), specOf(old));

/** A CronJob's template has no selector, because each Job gets its own. */
function validateJobTemplate(template: JobTemplateSpec | undefined, path: string): FieldError[] {
  const spec = template?.spec ?? ({} as JobSpec);
  const errors = validateSpecBody(spec, `${path}.spec`);
  if (spec.selector) {
    const why = '`selector` will be auto-generated';
    errors.push(invalid(`${path}.spec.selector`, spec.selector, why));
  }
  if (spec.manualSelector) errors.push(notSupported(`${path}.spec.manualSelector`, true, ['nil', 'false']));
  return errors;
}

function cronJobWarnings(cronJob: CronJob, old: CronJob | undefined): string[] {
  const { spec } = cronJob;
  const template = isChanged(cronJob, old) ? jobSpecWarnings(spec?.jobTemplate?.spec, 'spec.jobTemplate.spec') : [];
  const warnings = [...newPodNameWarnings(cronJob, old), ...template];
  if (old === undefined || !spec?.schedule.includes('TZ')) return warnings;
  const where = 'https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/';
  const why = `cannot use TZ or CRON_TZ in spec.spec.schedule, use timeZone instead, see ${where} for more details`;
  return [...warnings, why];
}

function cronJobDefaults(cronJob: CronJob): void {
  const spec = cronJob.spec;
  if (spec === undefined) return;
  spec.concurrencyPolicy ||= 'Allow';
  spec.suspend ??= false;
  spec.successfulJobsHistoryLimit ??= 3;
  spec.failedJobsHistoryLimit ??= 1;
}

export const cronJob = kind<CronJob>({
  group: 'batch',
  version: 'v1',
  plural: 'cronjobs',
  generationOf: ['spec'],
  validate: validateCronJob,
  validateUpdate: validateCronJobUpdate,
  warnings: cronJobWarnings,
  defaults: cronJobDefaults,
  prepareForCreate(object) {
    object.status = {};
  },
  podSpecOf: ({ spec }) => spec?.jobTemplate?.spec?.template?.spec,
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      object.spec?.schedule ?? '',
      object.spec?.timeZone ?? none,
      boolText(object.spec?.suspend),
      object.status?.active?.length ?? 0,
      object.status?.lastScheduleTime ? since(object.status.lastScheduleTime, nowMs) : none,
      age(object, nowMs),
      ...containerCells(object.spec?.jobTemplate?.spec?.template),
      selectorText(object.spec?.jobTemplate?.spec?.selector),
    ],
    texts: {
      Schedule: ['batch.v1.CronJobSpec', 'schedule'],
      Timezone: ['batch.v1.CronJobSpec', 'timeZone'],
      Suspend: ['batch.v1.CronJobSpec', 'suspend'],
      Active: ['batch.v1.CronJobStatus', 'active'],
      'Last Schedule': ['batch.v1.CronJobStatus', 'lastScheduleTime'],
      Selector: ['batch.v1.JobSpec', 'selector'],
    },
  },
});
