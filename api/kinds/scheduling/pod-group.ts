import { age, nameOf, none } from '../../columns/cell-text.ts';
import type { FieldError } from '../../meta/field-error.ts';
import { keepMetadata } from '../../meta/keep-metadata.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { PodGroup, WorkloadReference } from '../../types/scheduling-v1beta1.ts';
import { validateConditions } from '../../validation/conditions.ts';
import { requiredLabel, requiredSubdomain } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';
import { validateFixed, validateGroup } from './pod-group-validation.ts';

const validateReference = ({ workloadName, templateName }: WorkloadReference, path: string): FieldError[] => [
  ...requiredSubdomain(`${path}.workloadName`, workloadName),
  ...requiredLabel(`${path}.templateName`, templateName),
];

const validateSpec = ({ spec }: PodGroup, old?: PodGroup): FieldError[] => [
  ...validateFixed(spec, old?.spec, 'workloadRef', 'spec', validateReference),
  ...validateGroup(spec, old?.spec, 'spec'),
];

function stateOf({ status }: PodGroup): string {
  const conditions = new Map(status?.conditions?.map((condition) => [condition.type, condition]));
  const scheduled = conditions.get('PodGroupInitiallyScheduled');
  const disrupted = conditions.get('DisruptionTarget');
  if (disrupted !== undefined) return disrupted.reason;
  if (scheduled === undefined) return 'Pending';
  return scheduled.status === 'True' ? 'Scheduled' : 'Unschedulable';
}

export const podGroup = kind<PodGroup>({
  group: 'scheduling.k8s.io',
  version: 'v1beta1',
  plural: 'podgroups',
  unconditionalUpdate: false,
  validate: (group) => [...validateObjectMeta(group.metadata, true, nameIsDnsSubdomain), ...validateSpec(group)],
  validateUpdate: validateSpec,
  validateStatusUpdate: (group) => validateConditions(group.status?.conditions, 'status.conditions'),
  prepareForCreate(object) {
    object.status = {};
  },
  prepareForStatusUpdate: keepMetadata,
  resetFields: { '': ['status'], status: ['metadata', 'spec'] },
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      object.spec?.schedulingPolicy?.gang === undefined ? 'Basic' : 'Gang',
      object.spec?.workloadRef?.workloadName ?? none,
      stateOf(object),
      age(object, nowMs),
    ],
    texts: {
      Policy: ['scheduling.v1beta1.PodGroupSpec', 'schedulingPolicy'],
      Workload: 'Name of the referenced Workload object',
      Status: 'Status of the PodGroup',
    },
  },
});
