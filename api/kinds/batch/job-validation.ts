import { isConditionTrue } from '../../meta/conditions.ts';
import { clone } from '../../meta/clone.ts';
import { specEqual } from '../../meta/deep-equal.ts';
import { invalid, required, type FieldError } from '../../meta/field-error.ts';
import { matcherOfSelector, validateLabelSelector } from '../../meta/labels.ts';
import { isDns1123Label, nameIsDnsSubdomain } from '../../meta/names.ts';
import { fieldImmutable, validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type { Job, JobSpec } from '../../types/batch-v1.ts';
import type { PodSpec, PodTemplateSpec } from '../../types/core-v1.ts';
import { labelsDoNotMatch } from '../../validation/workload.ts';
import { validateSpecBody } from './job-spec-validation.ts';

/** Labels of a Job's pods: the legacy keys and the domain-prefixed ones. */
export const jobLabels = {
  uid: ['controller-uid', 'batch.kubernetes.io/controller-uid'],
  name: ['job-name', 'batch.kubernetes.io/job-name'],
} as const;

function validateSpec(spec: JobSpec, path: string): FieldError[] {
  const errors = validateSpecBody(spec, path);
  const at = `${path}.selector`;
  if (!spec.selector) errors.push(required(at));
  const wrong = validateLabelSelector(spec.selector, at);
  if (wrong.length > 0) return [...errors, ...wrong];
  const labels = spec.template?.metadata?.labels;
  if (matcherOfSelector(spec.selector).matches(labels)) return errors;
  return [...errors, labelsDoNotMatch(labels, `${path}.template`)];
}

function validateHasLabel(labels: Record<string, string>, key: string, expected: string): FieldError[] {
  const at = 'spec.template.metadata.labels';
  if (!Object.hasOwn(labels, key)) return [required(`${at}[${key}]`, `must be '${expected}'`)];
  return labels[key] === expected ? [] : [invalid(`${at}[${key}]`, labels, `must be '${expected}'`)];
}

/** Without `manualSelector`, the server generates the selector, so the template needs the Job's name and UID labels. */
function validateGeneratedSelector(job: Job): FieldError[] {
  const spec = specOf(job);
  if (spec.manualSelector || !spec.selector) return [];
  const { uid = '', name = '' } = job.metadata ?? {};
  const labels = spec.template?.metadata?.labels ?? {};
  const [oldUid, newUid] = jobLabels.uid;
  const [oldName, newName] = jobLabels.name;
  const errors = [
    ...(uid === '' ? [required('metadata.uid')] : []),
    ...validateHasLabel(labels, oldUid, uid),
    ...validateHasLabel(labels, oldName, name),
    ...validateHasLabel(labels, newUid, uid),
    ...validateHasLabel(labels, newName, name),
  ];
  if (validateLabelSelector(spec.selector, '').length > 0) return errors;
  const expected = { [oldUid]: uid, [newUid]: uid, [oldName]: name, [newName]: name };
  if (matcherOfSelector(spec.selector).matches(expected)) return errors;
  return [...errors, invalid('spec.selector', spec.selector, '`selector` not auto-generated')];
}

/** The pods of an indexed Job have the host name `<job name>-<index>`, which must be valid. */
function validateNameForIndexes(job: Job): FieldError[] {
  const { completionMode, completions = 0 } = specOf(job);
  const name = job.metadata?.name ?? '';
  if (completionMode !== 'Indexed' || completions <= 0) return [];
  const longest = `${name}-${completions - 1}`;
  if (isDns1123Label(longest).length === 0) return [];
  return [invalid('metadata.name', name, `will not able to create pod with invalid DNS label: ${longest}`)];
}

const specOf = (job: Job): JobSpec => job.spec ?? ({} as JobSpec);

export const validateJob = (job: Job): FieldError[] => [
  ...validateObjectMeta(job.metadata, true, nameIsDnsSubdomain),
  ...validateGeneratedSelector(job),
  ...validateSpec(specOf(job), 'spec'),
  ...validateNameForIndexes(job),
];

/** Clients may change the scheduling constraints and container resources of a suspended Job that has no active pods. */
const isTemplateMutable = (old: Job): boolean =>
  old.spec?.suspend === true &&
  (old.status?.startTime === undefined || isConditionTrue(old, 'Suspended')) &&
  (old.status?.active ?? 0) === 0;

function withPlacementOf(old: PodTemplateSpec, now: PodTemplateSpec): PodTemplateSpec {
  const same = clone(old);
  const spec = same.spec ?? ({} as PodSpec);
  const affinity = { ...spec.affinity, nodeAffinity: now.spec?.affinity?.nodeAffinity };
  const isEmpty = Object.values(affinity).every((value) => value === undefined);
  spec.affinity = now.spec?.affinity === undefined && isEmpty ? undefined : affinity;
  spec.nodeSelector = now.spec?.nodeSelector;
  spec.tolerations = now.spec?.tolerations;
  spec.schedulingGates = now.spec?.schedulingGates;
  same.spec = spec;
  same.metadata = { ...same.metadata, annotations: now.metadata?.annotations, labels: now.metadata?.labels };
  return same;
}

function validateTemplateUpdate(job: Job, old: Job): FieldError[] {
  const now = specOf(job).template ?? {};
  const before = specOf(old).template ?? {};
  if (!isTemplateMutable(old)) {
    return specEqual(now, before) ? [] : [invalid('spec.template', now, fieldImmutable)];
  }
  const same = withPlacementOf(before, now);
  for (const key of ['containers', 'initContainers'] as const) {
    const list = now.spec?.[key] ?? [];
    const others = same.spec?.[key] ?? [];
    if (list.length !== others.length) continue;
    for (const [i, container] of others.entries()) {
      if (container.name === list[i]?.name) container.resources = list[i]?.resources;
    }
  }
  return specEqual(now.spec, same.spec) ? [] : [invalid('spec.template.spec', now.spec, fieldImmutable)];
}

function validateCompletionsUpdate(spec: JobSpec, old: JobSpec): FieldError[] {
  const at = 'spec.completions';
  if (spec.completionMode !== 'Indexed')
    return validateImmutable(spec.completions, old.completions, at, spec.completions ?? null);
  const { completions, parallelism } = spec;
  if (completions === old.completions || completions === undefined || completions === parallelism) return [];
  return [invalid(at, completions, 'can only be modified in tandem with spec.parallelism')];
}

const fixed = ['completionMode', 'podFailurePolicy', 'backoffLimitPerIndex', 'managedBy', 'successPolicy'] as const;

export function validateJobUpdate(job: Job, oldJob: Job): FieldError[] {
  const spec = specOf(job);
  const old = specOf(oldJob);
  return [
    ...validateSpec(spec, 'spec'),
    ...validateCompletionsUpdate(spec, old),
    ...validateImmutable(spec.selector, old.selector, 'spec.selector'),
    ...validateTemplateUpdate(job, oldJob),
    ...fixed.flatMap((key) => validateImmutable(spec[key], old[key], `spec.${key}`, spec[key] ?? null)),
    ...validateNameForIndexes(job),
  ];
}
