/** Validates the spec of Jobs and of job templates in CronJobs. */
import { invalid, notSupported, required, tooLong, type FieldError } from '../../meta/field-error.ts';
import { validateNonnegative } from '../../meta/object-meta.ts';
import type { JobSpec } from '../../types/batch-v1.ts';
import { domainPrefixedPath } from '../../validation/field-checks.ts';
import { validatePodTemplate } from '../../validation/pod-spec.ts';
import { validatePodFailurePolicy, validatePodReplacementPolicy, validateSuccessPolicy } from './job-policies.ts';

const indexedParallelismMax = 100_000;
const failedIndexesMax = 100_000;
/**
 * Above this many completions, a Job with `backoffLimitPerIndex` may set `parallelism` and `maxFailedIndexes` to at
 * most `limitForMany`.
 */
const manyCompletions = 100_000;
const limitForMany = 10_000;
const managedByLengthMax = 63;

const counts = [
  'parallelism',
  'completions',
  'activeDeadlineSeconds',
  'backoffLimit',
  'ttlSecondsAfterFinished',
  'backoffLimitPerIndex',
  'maxFailedIndexes',
] as const;

function validateCounts(spec: JobSpec, path: string): FieldError[] {
  const errors = counts.flatMap((key) => validateNonnegative(spec[key], `${path}.${key}`));
  if (spec.maxFailedIndexes !== undefined && spec.backoffLimitPerIndex === undefined) {
    errors.push(required(`${path}.backoffLimitPerIndex`, 'when maxFailedIndexes is specified'));
  }
  if (spec.managedBy !== undefined) {
    errors.push(...domainPrefixedPath(`${path}.managedBy`, spec.managedBy));
    if (spec.managedBy.length > managedByLengthMax) errors.push(tooLong(`${path}.managedBy`, managedByLengthMax));
  }
  return errors;
}

function validateIndexed(spec: JobSpec, path: string): FieldError[] {
  const errors: FieldError[] = [];
  const { completions, parallelism, maxFailedIndexes, backoffLimitPerIndex } = spec;
  const tooHigh = (key: 'parallelism' | 'maxFailedIndexes', why: string): void =>
    void errors.push(invalid(`${path}.${key}`, spec[key], `must be less than or equal to ${why}`));
  if (completions === undefined) errors.push(required(`${path}.completions`, 'when completion mode is Indexed'));
  if ((parallelism ?? 0) > indexedParallelismMax) {
    tooHigh('parallelism', `${indexedParallelismMax} when completion mode is Indexed`);
  }
  if (completions !== undefined && (maxFailedIndexes ?? 0) > completions) tooHigh('maxFailedIndexes', 'completions');
  if ((maxFailedIndexes ?? 0) > failedIndexesMax) tooHigh('maxFailedIndexes', `${failedIndexesMax}`);
  if ((completions ?? 0) <= manyCompletions || backoffLimitPerIndex === undefined) return errors;
  const why = `${limitForMany} when completions are above ${manyCompletions} and used with backoff limit per index`;
  if (maxFailedIndexes === undefined) {
    const needed = `must be specified when completions is above ${manyCompletions}`;
    errors.push(required(`${path}.maxFailedIndexes`, needed));
  }
  if ((parallelism ?? 0) > limitForMany) tooHigh('parallelism', why);
  if ((maxFailedIndexes ?? 0) > limitForMany) tooHigh('maxFailedIndexes', why);
  return errors;
}

function validateCompletionMode(spec: JobSpec, path: string): FieldError[] {
  const mode = spec.completionMode;
  if (mode === 'Indexed') return validateIndexed(spec, path);
  if (mode !== undefined && mode !== 'NonIndexed') {
    return [notSupported(`${path}.completionMode`, mode, ['NonIndexed', 'Indexed'])];
  }
  return (['backoffLimitPerIndex', 'maxFailedIndexes'] as const)
    .filter((key) => spec[key] !== undefined)
    .map((key) => invalid(`${path}.${key}`, spec[key], 'requires indexed completion mode'));
}

function validateRestartPolicy(spec: JobSpec, path: string): FieldError[] {
  const policy = spec.template?.spec?.restartPolicy ?? '';
  const at = `${path}.template.spec.restartPolicy`;
  if (policy === '' || policy === 'Always') return [required(at, 'valid values: "OnFailure", "Never"')];
  if (policy !== 'OnFailure' && policy !== 'Never') return [notSupported(at, policy, ['OnFailure', 'Never'])];
  if (!spec.podFailurePolicy || policy === 'Never') return [];
  return [invalid(at, policy, 'only "Never" is supported when podFailurePolicy is specified')];
}

/** Validates everything except the selector, which a CronJob's job template does not have yet. */
export function validateSpecBody(spec: JobSpec, path: string): FieldError[] {
  return [
    ...validateCounts(spec, path),
    ...validateCompletionMode(spec, path),
    ...(spec.podFailurePolicy ? validatePodFailurePolicy(spec, `${path}.podFailurePolicy`) : []),
    ...(spec.successPolicy ? validateSuccessPolicy(spec, `${path}.successPolicy`) : []),
    ...validatePodReplacementPolicy(spec, `${path}.podReplacementPolicy`),
    ...validatePodTemplate(spec.template ?? {}, `${path}.template`),
    ...validateRestartPolicy(spec, path),
  ];
}
