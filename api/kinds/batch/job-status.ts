import { isConditionTrue } from '../../meta/conditions.ts';
import { semanticEqual } from '../../meta/deep-equal.ts';
import { duplicate, invalid, omitValue, required, type FieldError } from '../../meta/field-error.ts';
import { validateNonnegative } from '../../meta/object-meta.ts';
import type { Job, JobStatus } from '../../types/batch-v1.ts';
import { countIndexes, overlapOf } from './job-indexes.ts';

const at = (key: string): string => `status.${key}`;
const isFinished = (job: Job): boolean => isConditionTrue(job, 'Complete') || isConditionTrue(job, 'Failed');
const wrongConditions = (why: string): FieldError => invalid(at('conditions'), omitValue, why);

/** The old and new Job, with helpers for the validation rules. */
interface Change {
  readonly job: Job;
  readonly old: Job;
  readonly status: JobStatus;
  readonly before: JobStatus;
  /** true if any of these conditions became True or stopped being True */
  readonly flipped: (...conditions: string[]) => boolean;
  /** true if the update changes any of these status fields */
  readonly wrote: (...keys: (keyof JobStatus)[]) => boolean;
  readonly finishedChanged: boolean;
}

function changeOf(job: Job, old: Job): Change {
  const status = job.status ?? {};
  const before = old.status ?? {};
  return {
    job,
    old,
    status,
    before,
    flipped: (...conditions) => conditions.some((type) => isConditionTrue(job, type) !== isConditionTrue(old, type)),
    wrote: (...keys) => keys.some((key) => !semanticEqual(status[key], before[key])),
    finishedChanged: isFinished(job) !== isFinished(old),
  };
}

function validateCounts(status: JobStatus): FieldError[] {
  const errors = (['active', 'succeeded', 'failed', 'ready', 'terminating'] as const).flatMap((key) =>
    validateNonnegative(status[key], at(key)),
  );
  const seen = new Set<string>();
  for (const key of ['succeeded', 'failed'] as const) {
    for (const [i, uid] of (status.uncountedTerminatedPods?.[key] ?? []).entries()) {
      const path = `${at('uncountedTerminatedPods')}.${key}[${i}]`;
      if (uid === '') errors.push(invalid(path, uid, 'must not be empty'));
      else if (seen.has(uid)) errors.push(duplicate(path, uid));
      seen.add(uid);
    }
  }
  return errors;
}

function validateTimes({ job, status, flipped, wrote }: Change): FieldError[] {
  const errors: FieldError[] = [];
  const { startTime, completionTime } = status;
  const complete = isConditionTrue(job, 'Complete');
  if (flipped('Complete') || wrote('completionTime')) {
    if (completionTime && !complete) {
      const why = 'cannot set completionTime when there is no Complete=True condition';
      errors.push(invalid(at('completionTime'), completionTime, why));
    }
    if (!completionTime && complete) {
      errors.push(required(at('completionTime'), 'completionTime is required for Complete jobs'));
    }
  }
  const backwards = startTime && completionTime && Date.parse(completionTime) < Date.parse(startTime);
  if (backwards && wrote('startTime', 'completionTime')) {
    errors.push(invalid(at('completionTime'), completionTime, 'must be equal to or after `startTime`'));
  }
  return errors;
}

function validateExclusiveConditions({ job, flipped }: Change): FieldError[] {
  const errors: FieldError[] = [];
  const complete = isConditionTrue(job, 'Complete');
  if (flipped('Complete', 'Failed') && complete && isConditionTrue(job, 'Failed')) {
    errors.push(wrongConditions('cannot set Complete=True and Failed=true conditions'));
  }
  if (flipped('Complete', 'FailureTarget') && complete && isConditionTrue(job, 'FailureTarget')) {
    errors.push(wrongConditions('cannot set Complete=True and FailureTarget=true conditions'));
  }
  return errors;
}

function validateInterimConditions({ job, flipped, wrote }: Change): FieldError[] {
  const errors: FieldError[] = [];
  if (
    (flipped('Failed') || wrote('failedIndexes')) &&
    isConditionTrue(job, 'Failed') &&
    !isConditionTrue(job, 'FailureTarget')
  ) {
    errors.push(wrongConditions('cannot set Failed=True condition without the FailureTarget=true condition'));
  }
  if (
    flipped('Complete', 'SuccessCriteriaMet') &&
    isConditionTrue(job, 'Complete') &&
    !isConditionTrue(job, 'SuccessCriteriaMet')
  ) {
    errors.push(wrongConditions('cannot set Complete=True condition without the SuccessCriteriaMet=true condition'));
  }
  return errors;
}

function validateFinished({ job, status, finishedChanged, wrote }: Change): FieldError[] {
  if (!isFinished(job)) return [];
  const errors: FieldError[] = [];
  if ((finishedChanged || wrote('active')) && (status.active ?? 0) > 0) {
    errors.push(invalid(at('active'), status.active, 'active>0 is invalid for finished job'));
  }
  const nothingToDo = job.spec?.suspend === true && job.spec.completions === 0;
  if ((finishedChanged || wrote('startTime')) && !nothingToDo && !status.startTime) {
    errors.push(required(at('startTime'), 'startTime is required for finished job'));
  }
  const uncounted = status.uncountedTerminatedPods;
  const some = (uncounted?.failed?.length ?? 0) + (uncounted?.succeeded?.length ?? 0) > 0;
  if ((finishedChanged || wrote('uncountedTerminatedPods')) && some) {
    errors.push(invalid(at('uncountedTerminatedPods'), uncounted, 'must be empty for finished job'));
  }
  return errors;
}

function validateIndexes({ job, status, wrote }: Change): FieldError[] {
  const errors: FieldError[] = [];
  const { completions, backoffLimitPerIndex, completionMode } = job.spec ?? {};
  const { completedIndexes = '', failedIndexes } = status;
  const parsed = (key: 'completedIndexes' | 'failedIndexes', text: string): void => {
    const found = countIndexes(text, completions ?? 0);
    if (typeof found === 'string') errors.push(invalid(at(key), text, `error parsing ${key}: ${found}`));
  };
  const completedWritten = wrote('completedIndexes');
  const failedWritten = wrote('failedIndexes');
  if (completedWritten && completions !== undefined) parsed('completedIndexes', completedIndexes);
  if (failedWritten && completions !== undefined && backoffLimitPerIndex !== undefined && failedIndexes !== undefined) {
    parsed('failedIndexes', failedIndexes);
  }
  if (completedWritten && completedIndexes !== '' && completionMode !== 'Indexed') {
    const why = 'cannot set non-empty completedIndexes when non-indexed completion mode';
    errors.push(invalid(at('completedIndexes'), completedIndexes, why));
  }
  if (failedIndexes === undefined) return errors;
  if (failedWritten && backoffLimitPerIndex === undefined) {
    const why = 'cannot set non-null failedIndexes when backoffLimitPerIndex is null';
    errors.push(invalid(at('failedIndexes'), failedIndexes, why));
  }
  if ((completedWritten || failedWritten) && completions !== undefined) {
    const index = overlapOf(completedIndexes, failedIndexes, completions);
    const why = `failedIndexes and completedIndexes overlap at index: ${index}`;
    if (index !== undefined) errors.push(invalid(at('failedIndexes'), failedIndexes, why));
  }
  return errors;
}

function validatePods({ job, status, finishedChanged, wrote }: Change): FieldError[] {
  const errors: FieldError[] = [];
  const { terminating = 0, ready, active = 0 } = status;
  if ((finishedChanged || wrote('terminating')) && terminating > 0 && isFinished(job)) {
    errors.push(invalid(at('terminating'), terminating, 'terminating>0 is invalid for finished job'));
  }
  if (ready !== undefined && wrote('ready', 'active') && ready > active) {
    errors.push(invalid(at('ready'), ready, 'cannot set more ready pods than active'));
  }
  return errors;
}

function validateSuccess({ job }: Change): FieldError[] {
  const errors: FieldError[] = [];
  const met = isConditionTrue(job, 'SuccessCriteriaMet');
  if (met && isConditionTrue(job, 'Failed')) {
    errors.push(wrongConditions('cannot set SuccessCriteriaMet=True and Failed=true conditions'));
  }
  if (met && isConditionTrue(job, 'FailureTarget')) {
    errors.push(wrongConditions('cannot set SuccessCriteriaMet=True and FailureTarget=true conditions'));
  }
  if (job.spec?.successPolicy && !met && isConditionTrue(job, 'Complete')) {
    const why = 'cannot set Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True';
    errors.push(wrongConditions(why));
  }
  return errors;
}

function validateIrreversibleChanges({ job, old, status, before, wrote }: Change): FieldError[] {
  const errors: FieldError[] = [];
  for (const type of ['Failed', 'Complete', 'FailureTarget']) {
    if (!isConditionTrue(old, type) || isConditionTrue(job, type)) continue;
    errors.push(wrongConditions(`cannot disable the terminal ${type}=True condition`));
  }
  if ((status.failed ?? 0) < (before.failed ?? 0)) {
    errors.push(invalid(at('failed'), status.failed ?? 0, 'cannot decrease the failed counter'));
  }
  const spec = job.spec;
  const elastic = spec?.completionMode === 'Indexed' && spec.completions === spec.parallelism;
  if (!elastic && (status.succeeded ?? 0) < (before.succeeded ?? 0)) {
    errors.push(invalid(at('succeeded'), status.succeeded ?? 0, 'cannot decrease the succeeded counter'));
  }
  if (status.completionTime && before.completionTime && wrote('completionTime')) {
    errors.push(invalid(at('completionTime'), status.completionTime, 'field is immutable'));
  }
  const isFalse = status.conditions?.some((c) => c.type === 'Suspended' && c.status === 'False') ?? false;
  const resumes = isConditionTrue(old, 'Suspended') && isFalse;
  if (before.startTime && wrote('startTime') && !resumes && !spec?.suspend) {
    const why = 'field is immutable for unsuspended job once set';
    errors.push(invalid(at('startTime'), status.startTime ?? null, why));
  }
  const met = isConditionTrue(job, 'SuccessCriteriaMet');
  const metBefore = isConditionTrue(old, 'SuccessCriteriaMet');
  if (metBefore && !met) errors.push(wrongConditions('cannot disable the SuccessCriteriaMet=True condition'));
  if (isConditionTrue(old, 'Complete') && !metBefore && met) {
    errors.push(wrongConditions('cannot set SuccessCriteriaMet=True for Job already has Complete=true conditions'));
  }
  return errors;
}

export function validateJobStatusUpdate(job: Job, old: Job): FieldError[] {
  const change = changeOf(job, old);
  return [
    ...validateCounts(change.status),
    ...validateExclusiveConditions(change),
    ...validateTimes(change),
    ...validateInterimConditions(change),
    ...validateFinished(change),
    ...validateIndexes(change),
    ...validatePods(change),
    ...validateSuccess(change),
    ...validateIrreversibleChanges(change),
  ];
}
