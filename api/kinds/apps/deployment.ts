import { age, containerCells, nameOf, selectorText } from '../../columns/cell-text.ts';
import { forbidden, invalid, notSupported, required, type FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateNonnegative, validateObjectMeta } from '../../meta/object-meta.ts';
import { templateSpecOf } from '../../pods/template-spec.ts';
import type { Deployment, DeploymentSpec, DeploymentStrategy } from '../../types/apps-v1.ts';
import { atMost100Percent, intOrPercent, isZeroIntOrPercent } from '../../validation/field-checks.ts';
import {
  validateCollisionCount,
  validateReplicaCounts,
  validateSelectorAndTemplate,
} from '../../validation/workload.ts';
import { newPodNameWarnings, workloadWarnings } from '../../warnings/workload-warnings.ts';
import { kind } from '../kind.ts';
import { workloadScale } from './workload-scale.ts';

function validateStrategy(strategy: DeploymentStrategy | undefined, path: string): FieldError[] {
  const type = strategy?.type ?? '';
  const rolling = strategy?.rollingUpdate;
  const at = `${path}.rollingUpdate`;
  if (type === 'Recreate') {
    return rolling ? [forbidden(at, "may not be specified when strategy `type` is 'Recreate'")] : [];
  }
  if (type !== 'RollingUpdate') return [notSupported(path, strategy ?? {}, ['Recreate', 'RollingUpdate'])];
  if (!rolling) return [required(at, 'this should be defaulted and never be nil')];
  const { maxUnavailable, maxSurge } = rolling;
  const errors = [...intOrPercent(`${at}.maxUnavailable`, maxUnavailable), ...intOrPercent(`${at}.maxSurge`, maxSurge)];
  if (isZeroIntOrPercent(maxUnavailable) && isZeroIntOrPercent(maxSurge)) {
    errors.push(invalid(`${at}.maxUnavailable`, maxUnavailable ?? 0, 'may not be 0 when `maxSurge` is 0'));
  }
  return [...errors, ...atMost100Percent(`${at}.maxUnavailable`, maxUnavailable)];
}

function validateSpec(spec: DeploymentSpec): FieldError[] {
  const errors = [
    ...validateNonnegative(spec.replicas, 'spec.replicas'),
    ...validateSelectorAndTemplate(spec.selector, spec.template, 'spec'),
    ...validateStrategy(spec.strategy, 'spec.strategy'),
    ...validateNonnegative(spec.minReadySeconds, 'spec.minReadySeconds'),
    ...validateNonnegative(spec.revisionHistoryLimit, 'spec.revisionHistoryLimit'),
  ];
  const deadline = spec.progressDeadlineSeconds;
  if (deadline !== undefined) {
    errors.push(...validateNonnegative(deadline, 'spec.progressDeadlineSeconds'));
    if (deadline <= (spec.minReadySeconds ?? 0)) {
      errors.push(invalid('spec.progressDeadlineSeconds', deadline, 'must be greater than minReadySeconds'));
    }
  }
  return errors;
}

const specOf = (deployment: Deployment): DeploymentSpec => deployment.spec ?? ({} as DeploymentSpec);

const validateDeployment = (deployment: Deployment): FieldError[] => [
  ...validateObjectMeta(deployment.metadata, true, nameIsDnsSubdomain),
  ...validateSpec(specOf(deployment)),
];

function validateDeploymentUpdate(deployment: Deployment, old: Deployment): FieldError[] {
  const now = specOf(deployment).selector;
  const before = specOf(old).selector;
  return [...validateSpec(specOf(deployment)), ...validateImmutable(now, before, 'spec.selector')];
}

const counts = [
  'observedGeneration',
  'replicas',
  'updatedReplicas',
  'readyReplicas',
  'availableReplicas',
  'unavailableReplicas',
  'terminatingReplicas',
  'collisionCount',
] as const;

const validateDeploymentStatusUpdate = ({ status }: Deployment, old: Deployment): FieldError[] => [
  ...validateReplicaCounts(status, counts, ['updatedReplicas', 'readyReplicas', 'availableReplicas']),
  ...validateCollisionCount(status?.collisionCount, old.status?.collisionCount),
];

function deploymentDefaults(deployment: Deployment): void {
  const spec = deployment.spec;
  if (spec === undefined) return;
  spec.replicas ??= 1;
  const strategy = (spec.strategy ??= {});
  strategy.type ||= 'RollingUpdate';
  if (strategy.type === 'RollingUpdate') {
    const rolling = (strategy.rollingUpdate ??= {});
    rolling.maxUnavailable ??= '25%';
    rolling.maxSurge ??= '25%';
  }
  spec.revisionHistoryLimit ??= 10;
  spec.progressDeadlineSeconds ??= 600;
}

export const deployment = kind<Deployment>({
  group: 'apps',
  version: 'v1',
  plural: 'deployments',
  generationOf: ['spec', 'metadata.annotations'],
  validate: validateDeployment,
  validateUpdate: validateDeploymentUpdate,
  validateStatusUpdate: validateDeploymentStatusUpdate,
  warnings: (object, old) => [...newPodNameWarnings(object, old), ...workloadWarnings(object, old)],
  defaults: deploymentDefaults,
  prepareForCreate(object) {
    object.status = {};
  },
  prepareForStatusUpdate(object, old) {
    object.metadata = { ...object.metadata, labels: old.metadata?.labels };
  },
  resetFields: { status: ['spec', 'metadata.labels'] },
  podSpecOf: templateSpecOf,
  scale: workloadScale,
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      `${object.status?.readyReplicas ?? 0}/${object.spec?.replicas ?? 0}`,
      object.status?.updatedReplicas ?? 0,
      object.status?.availableReplicas ?? 0,
      age(object, nowMs),
      ...containerCells(object.spec?.template),
      selectorText(object.spec?.selector, ''),
    ],
    texts: {
      Ready: 'Number of the pod with ready state',
      'Up-to-date': ['apps.v1.DeploymentStatus', 'updatedReplicas'],
      Available: ['apps.v1.DeploymentStatus', 'availableReplicas'],
      Selector: ['apps.v1.DeploymentSpec', 'selector'],
    },
  },
});
