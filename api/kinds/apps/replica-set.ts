import { age, containerCells, nameOf, selectorText } from '../../columns/cell-text.ts';
import type { FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateNonnegative, validateObjectMeta } from '../../meta/object-meta.ts';
import { templateSpecOf } from '../../pods/template-spec.ts';
import type { ReplicaSet, ReplicaSetSpec } from '../../types/apps-v1.ts';
import { validateReplicaCounts, validateSelectorAndTemplate } from '../../validation/workload.ts';
import { newPodNameWarnings, workloadWarnings } from '../../warnings/workload-warnings.ts';
import { kind } from '../kind.ts';
import { workloadScale } from './workload-scale.ts';

const validateSpec = (spec: ReplicaSetSpec): FieldError[] => [
  ...validateNonnegative(spec.replicas, 'spec.replicas'),
  ...validateNonnegative(spec.minReadySeconds, 'spec.minReadySeconds'),
  ...validateSelectorAndTemplate(spec.selector, spec.template, 'spec'),
];

const noSpec = {} as ReplicaSetSpec;
const specOf = (replicaSet: ReplicaSet): ReplicaSetSpec => replicaSet.spec ?? noSpec;

const validateReplicaSet = (replicaSet: ReplicaSet): FieldError[] => [
  ...validateObjectMeta(replicaSet.metadata, true, nameIsDnsSubdomain),
  ...validateSpec(specOf(replicaSet)),
];

function validateReplicaSetUpdate(replicaSet: ReplicaSet, old: ReplicaSet): FieldError[] {
  const now = specOf(replicaSet).selector;
  const before = specOf(old).selector;
  return [...validateSpec(specOf(replicaSet)), ...validateImmutable(now, before, 'spec.selector')];
}

const counts = [
  'replicas',
  'fullyLabeledReplicas',
  'readyReplicas',
  'availableReplicas',
  'observedGeneration',
  'terminatingReplicas',
] as const;

const validateReplicaSetStatusUpdate = ({ status }: ReplicaSet): FieldError[] =>
  validateReplicaCounts(status, counts, ['fullyLabeledReplicas', 'readyReplicas', 'availableReplicas']);

function replicaSetDefaults(replicaSet: { spec?: { replicas?: number } }): void {
  if (replicaSet.spec !== undefined) replicaSet.spec.replicas ??= 1;
}

export const replicaSet = kind<ReplicaSet>({
  group: 'apps',
  version: 'v1',
  plural: 'replicasets',
  generationOf: ['spec'],
  validate: validateReplicaSet,
  validateUpdate: validateReplicaSetUpdate,
  validateStatusUpdate: validateReplicaSetStatusUpdate,
  warnings: (object, old) => [...newPodNameWarnings(object, old), ...workloadWarnings(object, old)],
  defaults: replicaSetDefaults,
  prepareForCreate(object) {
    object.status = { replicas: 0 };
  },
  podSpecOf: templateSpecOf,
  scale: workloadScale,
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      object.spec?.replicas ?? 0,
      object.status?.replicas ?? 0,
      object.status?.readyReplicas ?? 0,
      age(object, nowMs),
      ...containerCells(object.spec?.template),
      selectorText(object.spec?.selector),
    ],
    texts: {
      Desired: ['apps.v1.ReplicaSetSpec', 'replicas'],
      Current: ['apps.v1.ReplicaSetStatus', 'replicas'],
      Ready: ['apps.v1.ReplicaSetStatus', 'readyReplicas'],
      Selector: ['apps.v1.ReplicaSetSpec', 'selector'],
    },
  },
});
