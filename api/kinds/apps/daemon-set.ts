import { age, containerCells, labelsText, nameOf, selectorText } from '../../columns/cell-text.ts';
import { specEqual } from '../../meta/deep-equal.ts';
import { invalid, notSupported, required, type FieldError } from '../../meta/field-error.ts';
import { matcherOfSelector, validateLabelSelector } from '../../meta/labels.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateNonnegative, validateObjectMeta } from '../../meta/object-meta.ts';
import { templateSpecOf } from '../../pods/template-spec.ts';
import type { DaemonSet, DaemonSetSpec } from '../../types/apps-v1.ts';
import { atMost100Percent, intOrPercent, isZeroIntOrPercent } from '../../validation/field-checks.ts';
import { validatePodTemplate } from '../../validation/pod-spec.ts';
import {
  labelsDoNotMatch,
  refuseEmptySelector,
  validateCollisionCount,
  validateCounts,
  validateRunsForever,
} from '../../validation/workload.ts';
import { workloadWarnings } from '../../warnings/workload-warnings.ts';
import { kind } from '../kind.ts';

const historyLimit = 10;

function validateRollingUpdate(spec: DaemonSetSpec): FieldError[] {
  const at = 'spec.updateStrategy.rollingUpdate';
  const rolling = spec.updateStrategy?.rollingUpdate;
  if (!rolling) return [required(at)];
  const keys = ['maxUnavailable', 'maxSurge'] as const;
  const errors = keys.flatMap((key) => intOrPercent(`${at}.${key}`, rolling[key]));
  for (const key of keys) errors.push(...atMost100Percent(`${at}.${key}`, rolling[key]));
  const { maxUnavailable, maxSurge } = rolling;
  const isUnavailableZero = isZeroIntOrPercent(maxUnavailable);
  const isSurgeZero = isZeroIntOrPercent(maxSurge);
  if (!isUnavailableZero && !isSurgeZero) {
    const why = 'may not be set when maxUnavailable is non-zero';
    errors.push(invalid(`${at}.maxSurge`, maxSurge ?? 0, why));
  } else if (isUnavailableZero && isSurgeZero)
    errors.push(required(`${at}.maxUnavailable`, 'cannot be 0 when maxSurge is 0'));
  return errors;
}

function validateStrategy(spec: DaemonSetSpec): FieldError[] {
  const type = spec.updateStrategy?.type;
  if (type === 'OnDelete') return [];
  if (type === 'RollingUpdate') return validateRollingUpdate(spec);
  return [notSupported('spec.updateStrategy', spec.updateStrategy ?? {}, ['RollingUpdate', 'OnDelete'])];
}

function validateSelector({ selector, template }: DaemonSetSpec): FieldError[] {
  const errors = validateLabelSelector(selector, 'spec.selector');
  const labels = template?.metadata?.labels;
  if (errors.length === 0 && !matcherOfSelector(selector).matches(labels)) {
    errors.push(labelsDoNotMatch(labels, 'spec.template'));
  }
  return selector ? [...errors, ...refuseEmptySelector(selector, 'spec.selector', 'daemonset')] : errors;
}

const validateSpec = (spec: DaemonSetSpec): FieldError[] => [
  ...validateSelector(spec),
  ...validatePodTemplate(spec.template ?? {}, 'spec.template'),
  ...validateRunsForever(spec.template, 'spec.template', 'DaemonSet'),
  ...validateNonnegative(spec.minReadySeconds, 'spec.minReadySeconds'),
  ...validateStrategy(spec),
  ...validateNonnegative(spec.revisionHistoryLimit, 'spec.revisionHistoryLimit'),
];

const specOf = (set: DaemonSet): DaemonSetSpec => set.spec ?? ({} as DaemonSetSpec);

const validateDaemonSet = (set: DaemonSet): FieldError[] => [
  ...validateObjectMeta(set.metadata, true, nameIsDnsSubdomain),
  ...validateSpec(specOf(set)),
];

function validateDaemonSetUpdate(set: DaemonSet, old: DaemonSet): FieldError[] {
  const now = specOf(set).selector;
  const before = specOf(old).selector;
  return [...validateImmutable(now, before, 'spec.selector'), ...validateSpec(specOf(set))];
}

const counts = [
  'currentNumberScheduled',
  'numberMisscheduled',
  'desiredNumberScheduled',
  'numberReady',
  'observedGeneration',
  'updatedNumberScheduled',
  'numberAvailable',
  'numberUnavailable',
  'collisionCount',
] as const;

const validateDaemonSetStatusUpdate = (set: DaemonSet, old: DaemonSet): FieldError[] => [
  ...validateCounts(set.status, counts),
  ...validateCollisionCount(set.status?.collisionCount, old.status?.collisionCount),
];

const generationOf = (object: DaemonSet): number =>
  Number(object.metadata?.annotations?.[templateGeneration] ?? '0') || 0;

function setGeneration(object: DaemonSet, generation: number): void {
  const annotations = { ...object.metadata?.annotations, [templateGeneration]: String(generation) };
  object.metadata = { ...object.metadata, annotations };
}

const templateOf = (object: DaemonSet): unknown => object.spec?.template;

/** This annotation counts the changes of the template. It replaces a field that apps/v1 no longer has. */
const templateGeneration = 'deprecated.daemonset.template.generation';

function daemonSetDefaults(set: DaemonSet): void {
  // add the annotation during defaulting, so that managedFields lists the creating client as its manager
  set.metadata = { ...set.metadata, annotations: { [templateGeneration]: '0', ...set.metadata?.annotations } };
  const spec = set.spec;
  if (spec === undefined) return;
  const strategy = (spec.updateStrategy ??= {});
  strategy.type ||= 'RollingUpdate';
  if (strategy.type === 'RollingUpdate') {
    const rolling = (strategy.rollingUpdate ??= {});
    rolling.maxUnavailable ??= 1;
    rolling.maxSurge ??= 0;
  }
  spec.revisionHistoryLimit ??= historyLimit;
}

export const daemonSet = kind<DaemonSet>({
  group: 'apps',
  version: 'v1',
  plural: 'daemonsets',
  generationOf: ['spec'],
  validate: validateDaemonSet,
  validateUpdate: validateDaemonSetUpdate,
  validateStatusUpdate: validateDaemonSetStatusUpdate,
  warnings: (object, old) => workloadWarnings(object, old),
  defaults: daemonSetDefaults,
  prepareForCreate(object) {
    object.status = { currentNumberScheduled: 0, numberMisscheduled: 0, desiredNumberScheduled: 0, numberReady: 0 };
    setGeneration(object, Math.max(1, generationOf(object)));
  },
  prepareForUpdate(object, old) {
    const changed = !specEqual(templateOf(object), templateOf(old));
    setGeneration(object, generationOf(old) + (changed ? 1 : 0));
  },
  /** A write to `/status` cannot change the template generation annotation, which counts as part of the spec. */
  prepareForStatusUpdate(object, old) {
    setGeneration(object, generationOf(old));
  },
  podSpecOf: templateSpecOf,
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      object.status?.desiredNumberScheduled ?? 0,
      object.status?.currentNumberScheduled ?? 0,
      object.status?.numberReady ?? 0,
      object.status?.updatedNumberScheduled ?? 0,
      object.status?.numberAvailable ?? 0,
      labelsText(object.spec?.template?.spec?.nodeSelector),
      age(object, nowMs),
      ...containerCells(object.spec?.template),
      selectorText(object.spec?.selector),
    ],
    texts: {
      Desired: ['apps.v1.DaemonSetStatus', 'desiredNumberScheduled'],
      Current: ['apps.v1.DaemonSetStatus', 'currentNumberScheduled'],
      Ready: ['apps.v1.DaemonSetStatus', 'numberReady'],
      'Up-to-date': ['apps.v1.DaemonSetStatus', 'updatedNumberScheduled'],
      Available: ['apps.v1.DaemonSetStatus', 'numberAvailable'],
      'Node Selector': ['core.v1.PodSpec', 'nodeSelector'],
      Selector: ['apps.v1.DaemonSetSpec', 'selector'],
    },
  },
});
