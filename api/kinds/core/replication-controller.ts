import { age, containerCells, labelsText, nameOf } from '../../columns/cell-text.ts';
import { required, type FieldError } from '../../meta/field-error.ts';
import { fieldPaths, metadataLabels } from '../../meta/fields.ts';
import { matcherOfSet } from '../../meta/labels.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateNonnegative, validateObjectMeta } from '../../meta/object-meta.ts';
import { templateSpecOf } from '../../pods/template-spec.ts';
import type { ReplicationController, ReplicationControllerSpec } from '../../types/core-v1.ts';
import { validatePodTemplate } from '../../validation/pod-spec.ts';
import { labelsDoNotMatch, validateReplicaCounts, validateRunsForever } from '../../validation/workload.ts';
import { newPodNameWarnings, workloadWarnings } from '../../warnings/workload-warnings.ts';
import { workloadScale } from '../apps/workload-scale.ts';
import { kind } from '../kind.ts';

function validateTemplate({ template, selector = {} }: ReplicationControllerSpec): FieldError[] {
  const at = 'spec.template';
  if (!template) return [required(at)];
  const labels = template.metadata?.labels;
  return [
    ...(matcherOfSet(selector).matches(labels) ? [] : [labelsDoNotMatch(labels, at)]),
    ...validatePodTemplate(template, at),
    ...validateRunsForever(template, at, 'ReplicationController'),
  ];
}

function validateSpec(spec: ReplicationControllerSpec): FieldError[] {
  const isEmpty = Object.keys(spec.selector ?? {}).length === 0;
  return [
    ...validateNonnegative(spec.minReadySeconds, 'spec.minReadySeconds'),
    ...(isEmpty ? [required('spec.selector')] : []),
    ...(spec.replicas === undefined
      ? [required('spec.replicas')]
      : validateNonnegative(spec.replicas, 'spec.replicas')),
    ...validateTemplate(spec),
  ];
}

const validateReplicationController = (controller: ReplicationController): FieldError[] => [
  ...validateObjectMeta(controller.metadata, true, nameIsDnsSubdomain),
  ...validateSpec(controller.spec ?? {}),
];

const validateReplicationControllerUpdate = (controller: ReplicationController): FieldError[] =>
  validateSpec(controller.spec ?? {});

const parts = ['fullyLabeledReplicas', 'readyReplicas', 'availableReplicas'] as const;

const validateReplicationControllerStatusUpdate = ({ status }: ReplicationController): FieldError[] =>
  validateReplicaCounts(status, ['replicas', ...parts, 'observedGeneration'], parts);

/** Selector and labels default to the labels of the template. */
function replicationControllerDefaults(controller: ReplicationController): void {
  const spec = controller.spec;
  if (spec === undefined) return;
  const labels = spec.template?.metadata?.labels;
  if (labels !== undefined) {
    if (Object.keys(spec.selector ?? {}).length === 0) spec.selector = { ...labels };
    if (Object.keys(controller.metadata?.labels ?? {}).length === 0) {
      controller.metadata = { ...controller.metadata, labels: { ...labels } };
    }
  }
  spec.replicas ??= 1;
}

export const replicationController = kind<ReplicationController>({
  group: '',
  version: 'v1',
  plural: 'replicationcontrollers',
  storage: 'controllers',
  generationOf: ['spec'],
  orphansByDefault: true,
  validate: validateReplicationController,
  validateUpdate: validateReplicationControllerUpdate,
  validateStatusUpdate: validateReplicationControllerStatusUpdate,
  warnings: (object, old) => [...newPodNameWarnings(object, old), ...workloadWarnings(object, old)],
  defaults: replicationControllerDefaults,
  prepareForCreate(object) {
    object.status = { replicas: 0 };
  },
  podSpecOf: templateSpecOf,
  scale: {
    ...workloadScale,
    selector: (object) => matcherOfSet(object.spec?.selector ?? {}).toString(),
  },
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      object.spec?.replicas ?? 0,
      object.status?.replicas ?? 0,
      object.status?.readyReplicas ?? 0,
      age(object, nowMs),
      ...containerCells(object.spec?.template),
      labelsText(object.spec?.selector),
    ],
    texts: {
      Desired: ['core.v1.ReplicationControllerSpec', 'replicas'],
      Current: ['core.v1.ReplicationControllerStatus', 'replicas'],
      Ready: ['core.v1.ReplicationControllerStatus', 'readyReplicas'],
      Selector: ['core.v1.ReplicationControllerSpec', 'selector'],
    },
  },
  fieldLabels: { ...metadataLabels, ...fieldPaths('status.replicas') },
});
