import { age, nameOf } from '../../columns/cell-text.ts';
import { duplicate, forbidden, invalid, tooMany, type FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { PodGroupTemplate, TypedLocalObjectReference, Workload } from '../../types/scheduling-v1beta1.ts';
import { dnsSubdomain, each, pathSegment, requiredLabel } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';
import { validateFixed, validateGroup, validateUnion } from './pod-group-validation.ts';

const templatesMax = 8;

const validateController = ({ apiGroup, kind: of, name }: TypedLocalObjectReference, path: string): FieldError[] => [
  ...(apiGroup ? dnsSubdomain(`${path}.apiGroup`, apiGroup) : []),
  ...pathSegment(`${path}.kind`, of),
  ...pathSegment(`${path}.name`, name),
];

const templateNamed = (templates: readonly PodGroupTemplate[], name: string): PodGroupTemplate | undefined =>
  templates.find((template) => template.name === name);

/** An update may not add or remove templates. */
function validateMembers(
  templates: readonly PodGroupTemplate[],
  old: readonly PodGroupTemplate[],
  path: string,
): FieldError[] {
  const added = each(templates, path, ({ name }, at) =>
    templateNamed(old, name) === undefined ? [forbidden(at, 'item may not be added')] : [],
  );
  const removed = old.filter(({ name }) => templateNamed(templates, name) === undefined);
  return [...added, ...removed.map(() => forbidden(path, 'item may not be removed'))];
}

function validateTemplates({ spec }: Workload, old: Workload | undefined): FieldError[] {
  const path = 'spec.podGroupTemplates';
  const templates = spec.podGroupTemplates ?? [];
  const before = old?.spec.podGroupTemplates ?? [];
  if (templates.length > templatesMax) return [tooMany(path, templates.length, templatesMax)];
  const moved = old === undefined ? [] : validateMembers(templates, before, path);
  if (moved.length > 0) return moved;
  const twice = each(templates, path, (template, at, i) =>
    templates.findIndex(({ name }) => name === template.name) < i ? [duplicate(at, template)] : [],
  );
  const own = each(templates, path, (template, at) => {
    const { name } = template;
    return [...requiredLabel(`${at}.name`, name), ...validateGroup(template, templateNamed(before, name), at)];
  });
  return [...twice, ...own];
}

function validatePriorities({ spec }: Workload): FieldError[] {
  const priorities = new Set(
    spec.podGroupTemplates?.map(({ priorityClassName = '', priority }) => `${priorityClassName} ${priority}`),
  );
  return priorities.size > 1 ? [invalid('spec', null, 'detected multiple priority configurations')] : [];
}

const validateSpec = (workload: Workload, old?: Workload): FieldError[] => [
  ...validatePriorities(workload),
  ...(old === undefined
    ? validateUnion(workload.spec, ['podGroupTemplates', 'compositePodGroupTemplates'], 'spec')
    : []),
  ...validateFixed(workload.spec, old?.spec, 'controllerRef', 'spec', validateController),
  ...validateTemplates(workload, old),
];

export const workload = kind<Workload>({
  group: 'scheduling.k8s.io',
  version: 'v1beta1',
  plural: 'workloads',
  unconditionalUpdate: false,
  validate: (object) => [...validateObjectMeta(object.metadata, true, nameIsDnsSubdomain), ...validateSpec(object)],
  validateUpdate: validateSpec,
  columns: { cells: (object, nowMs) => [nameOf(object), age(object, nowMs)] },
});
