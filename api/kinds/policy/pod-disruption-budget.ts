import { age, nameOf } from '../../columns/cell-text.ts';
import { invalid, type FieldError } from '../../meta/field-error.ts';
import { validateLabelSelector } from '../../meta/labels.ts';
import { nameIsPathSegment } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { PodDisruptionBudget, PodDisruptionBudgetSpec } from '../../types/policy-v1.ts';
import { validateConditions } from '../../validation/conditions.ts';
import { atMost100Percent, intOrPercent, oneOfIfSet } from '../../validation/field-checks.ts';
import { validateCounts } from '../../validation/workload.ts';
import { kind } from '../kind.ts';

const unhealthyPolicies = ['AlwaysAllow', 'IfHealthyBudget'];

const validateIntOrPercent = (path: string, value: number | string | undefined): FieldError[] => [
  ...intOrPercent(path, value),
  ...atMost100Percent(path, value),
];

const shown = (spec: PodDisruptionBudgetSpec): object => ({
  MinAvailable: spec.minAvailable,
  Selector: spec.selector ?? null,
  MaxUnavailable: spec.maxUnavailable,
  UnhealthyPodEvictionPolicy: spec.unhealthyPodEvictionPolicy ?? null,
});

function validateSpec(spec: PodDisruptionBudgetSpec): FieldError[] {
  const { minAvailable, maxUnavailable, unhealthyPodEvictionPolicy: policy } = spec;
  const both = minAvailable !== undefined && maxUnavailable !== undefined;
  return [
    ...(both ? [invalid('spec', shown(spec), 'minAvailable and maxUnavailable cannot be both set')] : []),
    ...validateIntOrPercent('spec.minAvailable', minAvailable),
    ...validateIntOrPercent('spec.maxUnavailable', maxUnavailable),
    ...validateLabelSelector(spec.selector, 'spec.selector'),
    ...oneOfIfSet('spec.unhealthyPodEvictionPolicy', policy, unhealthyPolicies),
  ];
}

const counts = ['disruptionsAllowed', 'currentHealthy', 'desiredHealthy', 'expectedPods'] as const;

const validateStatus = ({ status }: PodDisruptionBudget): FieldError[] => [
  ...validateConditions(status?.conditions, 'status.conditions'),
  ...validateCounts(status, counts),
];

export const podDisruptionBudget = kind<PodDisruptionBudget>({
  group: 'policy',
  version: 'v1',
  plural: 'poddisruptionbudgets',
  generationOf: ['spec'],
  unconditionalUpdate: false,
  validate(budget) {
    const errors = validateSpec(budget.spec ?? {});
    // kube-apiserver checks the metadata only if the spec is valid, and accepts any name that is a path segment
    return errors.length > 0 ? errors : validateObjectMeta(budget.metadata, true, nameIsPathSegment);
  },
  validateUpdate: (budget) => validateSpec(budget.spec ?? {}),
  validateStatusUpdate: validateStatus,
  prepareForCreate(object) {
    object.status = { disruptionsAllowed: 0, currentHealthy: 0, desiredHealthy: 0, expectedPods: 0 };
  },
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      String(object.spec?.minAvailable ?? 'N/A'),
      String(object.spec?.maxUnavailable ?? 'N/A'),
      object.status?.disruptionsAllowed ?? 0,
      age(object, nowMs),
    ],
  },
});
