import { age, nameOf } from '../../columns/cell-text.ts';
import { forbidden, type FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type { PriorityClass } from '../../types/scheduling-v1.ts';
import { oneOf } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';

const userPriorityMax = 1_000_000_000;
const systemPrefix = 'system-';
const preemptionPolicies = ['PreemptLowerPriority', 'Never'];
const systemClasses: Readonly<Record<string, number>> = {
  'system-node-critical': 2_000_001_000,
  'system-cluster-critical': 2_000_000_000,
};

/** Returns the error message for a class with a reserved name; '' if it matches a built-in system class. */
function systemNameError(name: string, { value, globalDefault }: PriorityClass): string {
  const wanted = Object.hasOwn(systemClasses, name) ? systemClasses[name] : undefined;
  if (wanted === undefined) return `${name} is not a known system priority class`;
  if (value !== wanted) return `value of ${name} PriorityClass must be ${wanted}`;
  return globalDefault ? `globalDefault of ${name} PriorityClass must be false` : '';
}

function validatePriorityClass(priorityClass: PriorityClass): FieldError[] {
  const errors = validateObjectMeta(priorityClass.metadata, false, nameIsDnsSubdomain);
  const name = priorityClass.metadata?.name ?? '';
  if (name.startsWith(systemPrefix)) {
    const error = systemNameError(name, priorityClass);
    const why = `priority class names with '${systemPrefix}' prefix are reserved for system use only. error: ${error}`;
    if (error !== '') errors.push(forbidden('metadata.name', why));
  } else if ((priorityClass.value ?? 0) > userPriorityMax) {
    errors.push(forbidden('value', `maximum allowed value of a user defined priority is ${userPriorityMax}`));
  }
  const policy = priorityClass.preemptionPolicy;
  return policy === undefined ? errors : [...errors, ...oneOf('preemptionPolicy', policy, preemptionPolicies)];
}

const validatePriorityClassUpdate = (after: PriorityClass, old: PriorityClass): FieldError[] => [
  ...(after.value === old.value ? [] : [forbidden('value', 'may not be changed in an update.')]),
  ...validateImmutable(after.preemptionPolicy, old.preemptionPolicy, 'preemptionPolicy'),
];

function priorityClassDefaults(priorityClass: { preemptionPolicy?: string }): void {
  priorityClass.preemptionPolicy ??= 'PreemptLowerPriority';
}

export const priorityClass = kind<PriorityClass>({
  group: 'scheduling.k8s.io',
  version: 'v1',
  plural: 'priorityclasses',
  generationOf: [],
  validate: validatePriorityClass,
  validateUpdate: validatePriorityClassUpdate,
  defaults: priorityClassDefaults,
  whyUndeletable: (name) =>
    Object.hasOwn(systemClasses, name) ? 'this is a system priority class and cannot be deleted' : undefined,
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      object.value ?? 0,
      object.globalDefault ?? false,
      age(object, nowMs),
      object.preemptionPolicy ?? '',
    ],
    texts: {
      Value: ['scheduling.v1.PriorityClass', 'value'],
      'Global-Default': ['scheduling.v1.PriorityClass', 'globalDefault'],
      PreemptionPolicy: ['scheduling.v1.PriorityClass', 'preemptionPolicy'],
    },
  },
});
