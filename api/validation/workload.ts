/** Validation that workload kinds share: selector, pod template and replica counts. */
import { forbidden, invalid, notSupported, required, type FieldError } from '../meta/field-error.ts';
import { matcherOfSelector, validateLabelSelector } from '../meta/labels.ts';
import { validateNonnegative } from '../meta/object-meta.ts';
import type { PodTemplateSpec } from '../types/core-v1.ts';
import type { LabelSelector } from '../types/meta-v1.ts';
import { validatePodTemplate } from './pod-spec.ts';

/** Validates the selector and the pod template of a Deployment or ReplicaSet. */
export function validateSelectorAndTemplate(
  selector: LabelSelector | undefined,
  template: PodTemplateSpec | undefined,
  path: string,
): FieldError[] {
  const at = `${path}.selector`;
  const errors: FieldError[] = [];
  if (selector === undefined || selector === null) errors.push(required(at));
  else errors.push(...validateLabelSelector(selector, at), ...refuseEmptySelector(selector, at, 'deployment'));
  // do not validate the template if the selector is invalid
  if (validateLabelSelector(selector, at).length > 0) {
    return [...errors, invalid(at, selector, 'invalid label selector')];
  }
  return [
    ...errors,
    ...validateTemplateLabels(selector, template, `${path}.template`),
    ...validatePodTemplate(template ?? {}, `${path}.template`),
    ...validateRunsForever(template, `${path}.template`, 'ReplicaSet'),
  ];
}

export function refuseEmptySelector(selector: LabelSelector, path: string, kind: string): FieldError[] {
  const size = Object.keys(selector.matchLabels ?? {}).length + (selector.matchExpressions ?? []).length;
  return size > 0 ? [] : [invalid(path, selector, `empty selector is invalid for ${kind}`)];
}

/** The selector must match the template's labels. An empty selector matches everything. */
export function validateTemplateLabels(
  selector: LabelSelector | undefined,
  template: PodTemplateSpec | undefined,
  path: string,
): FieldError[] {
  const matcher = matcherOfSelector(selector ?? undefined);
  const labels = template?.metadata?.labels;
  if (matcher.empty || matcher.matches(labels)) return [];
  return [labelsDoNotMatch(labels, path)];
}

export const labelsDoNotMatch = (labels: Record<string, string> | undefined, path: string): FieldError =>
  invalid(`${path}.metadata.labels`, labels, '`selector` does not match template `labels`');

/** Pods of long-running workloads need the restart policy `Always`, and cannot have a deadline. */
export function validateRunsForever(template: PodTemplateSpec | undefined, path: string, kind: string): FieldError[] {
  const { restartPolicy = '', activeDeadlineSeconds } = template?.spec ?? {};
  return [
    ...(restartPolicy === 'Always' ? [] : [notSupported(`${path}.spec.restartPolicy`, restartPolicy, ['Always'])]),
    ...(activeDeadlineSeconds === undefined
      ? []
      : [forbidden(`${path}.spec.activeDeadlineSeconds`, `activeDeadlineSeconds in ${kind} is not Supported`)]),
  ];
}

type Counts<K extends string> = Partial<Record<K, number>> | undefined;

export const validateCounts = <K extends string>(status: Counts<K>, keys: readonly K[]): FieldError[] =>
  keys.flatMap((key) => validateNonnegative(status?.[key], `status.${key}`));

export const validateCollisionCount = (now: number | undefined, before: number | undefined): FieldError[] =>
  before !== undefined && (now ?? 0) < before
    ? [invalid('status.collisionCount', now ?? 0, 'cannot be decremented')]
    : [];

/**
 * Validates a workload's status. `counts` must not be negative, `parts` must not exceed `status.replicas`, and
 * `availableReplicas` must not exceed `readyReplicas`, which the error message calls `readyName`.
 */
export function validateReplicaCounts<K extends string>(
  status: (Counts<K> & { replicas?: number; readyReplicas?: number; availableReplicas?: number }) | undefined,
  counts: readonly K[],
  parts: readonly K[],
  readyName = 'readyReplicas',
): FieldError[] {
  const { replicas = 0, readyReplicas = 0, availableReplicas = 0 } = status ?? {};
  const errors = validateCounts(status, counts);
  for (const key of parts) {
    const count = (status as Counts<K>)?.[key] ?? 0;
    if (count > replicas) errors.push(invalid(`status.${key}`, count, 'cannot be greater than status.replicas'));
  }
  if (availableReplicas > readyReplicas) {
    errors.push(invalid('status.availableReplicas', availableReplicas, `cannot be greater than ${readyName}`));
  }
  return errors;
}
