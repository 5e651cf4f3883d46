import { age, containerCells, nameOf } from '../../columns/cell-text.ts';
import { specEqual } from '../../meta/deep-equal.ts';
import { invalid, notSupported, required, type FieldError } from '../../meta/field-error.ts';
import { validateLabelSelector } from '../../meta/labels.ts';
import { nameIsDnsLabel } from '../../meta/names.ts';
import { fieldImmutable, validateImmutable, validateNonnegative, validateObjectMeta } from '../../meta/object-meta.ts';
import { templateSpecOf } from '../../pods/template-spec.ts';
import type { StatefulSet, StatefulSetSpec } from '../../types/apps-v1.ts';
import type { PodTemplateSpec, Volume } from '../../types/core-v1.ts';
import { validateClaimSpec } from '../../validation/claim-spec.ts';
import { atMost100Percent, dnsLabel, intOrPercent, isZeroIntOrPercent } from '../../validation/field-checks.ts';
import { validatePodTemplate } from '../../validation/pod-spec.ts';
import {
  refuseEmptySelector,
  validateCollisionCount,
  validateReplicaCounts,
  validateRunsForever,
  validateTemplateLabels,
} from '../../validation/workload.ts';
import { claimSpecWarnings } from '../../warnings/claim-warnings.ts';
import { workloadWarnings } from '../../warnings/workload-warnings.ts';
import { kind } from '../kind.ts';
import { workloadScale } from './workload-scale.ts';

const historyLimit = 10;

const retentions = ['Retain', 'Delete'];

function validateRollingUpdate(spec: StatefulSetSpec): FieldError[] {
  const at = 'spec.updateStrategy.rollingUpdate';
  const rolling = spec.updateStrategy?.rollingUpdate;
  const errors = validateNonnegative(rolling?.partition, `${at}.partition`);
  const maxUnavailable = rolling?.maxUnavailable;
  if (maxUnavailable === undefined) return errors;
  const maxUnavailablePath = `${at}.maxUnavailable`;
  errors.push(...intOrPercent(maxUnavailablePath, maxUnavailable));
  if (isZeroIntOrPercent(maxUnavailable)) errors.push(invalid(maxUnavailablePath, maxUnavailable, 'cannot be 0'));
  return [...errors, ...atMost100Percent(maxUnavailablePath, maxUnavailable)];
}

function validateStrategy(spec: StatefulSetSpec): FieldError[] {
  const at = 'spec.updateStrategy';
  const { type = '', rollingUpdate } = spec.updateStrategy ?? {};
  if (type === '') return [required(at)];
  if (type === 'RollingUpdate') return validateRollingUpdate(spec);
  if (type !== 'OnDelete') return [invalid(at, spec.updateStrategy, "must be 'RollingUpdate' or 'OnDelete'")];
  if (!rollingUpdate) return [];
  return [invalid(`${at}.rollingUpdate`, rollingUpdate, "only allowed for updateStrategy 'RollingUpdate'")];
}

function validatePolicies(spec: StatefulSetSpec): FieldError[] {
  const errors: FieldError[] = [];
  const management = spec.podManagementPolicy ?? '';
  if (management === '') errors.push(required('spec.podManagementPolicy'));
  else if (management !== 'OrderedReady' && management !== 'Parallel') {
    errors.push(invalid('spec.podManagementPolicy', management, "must be 'OrderedReady' or 'Parallel'"));
  }
  errors.push(...validateStrategy(spec));
  const retention = spec.persistentVolumeClaimRetentionPolicy;
  for (const key of ['whenDeleted', 'whenScaled'] as const) {
    const value = retention?.[key] ?? '';
    if (retention === undefined || retentions.includes(value)) continue;
    errors.push(notSupported(`spec.persistentVolumeClaimRetentionPolicy.${key}`, value, retentions));
  }
  return errors;
}

/** Returns the template to validate: with a volume for each claim template, and no `hostname` or `subdomain`. */
function templateOf(spec: StatefulSetSpec): PodTemplateSpec {
  const claims = [...new Set(spec.volumeClaimTemplates?.map((claim) => claim.metadata?.name ?? ''))];
  const template = spec.template ?? {};
  if (template.spec === undefined) return template;
  const volumes: Volume[] = [
    ...claims.map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
    ...(template.spec.volumes ?? []).filter(({ name }) => !claims.includes(name)),
  ];
  return { ...template, spec: { ...template.spec, volumes, subdomain: undefined, hostname: undefined } };
}

function validateTemplate(spec: StatefulSetSpec): FieldError[] {
  const { selector } = spec;
  const at = 'spec.template';
  if (validateLabelSelector(selector, '').length > 0) return [invalid('spec.selector', selector, '')];
  return [...validateTemplateLabels(selector, spec.template, at), ...validatePodTemplate(templateOf(spec), at)];
}

function validateSpec(spec: StatefulSetSpec, isNew: boolean): FieldError[] {
  const errors = validatePolicies(spec);
  for (const [i, claim] of (isNew ? (spec.volumeClaimTemplates ?? []) : []).entries()) {
    errors.push(...validateClaimSpec(claim.spec ?? {}, `spec.volumeClaimTemplates[${i}].spec`));
  }
  errors.push(
    ...validateNonnegative(spec.replicas, 'spec.replicas'),
    ...validateNonnegative(spec.minReadySeconds, 'spec.minReadySeconds'),
    ...validateNonnegative(spec.ordinals?.start, 'spec.ordinals.start'),
  );
  if (isNew && spec.serviceName) errors.push(...dnsLabel('spec.serviceName', spec.serviceName));
  const at = 'spec.selector';
  if (!spec.selector) errors.push(required(at));
  else
    errors.push(...validateLabelSelector(spec.selector, at), ...refuseEmptySelector(spec.selector, at, 'statefulset'));
  return [...errors, ...validateTemplate(spec), ...validateRunsForever(spec.template, 'spec.template', 'StatefulSet')];
}

const specOf = (set: StatefulSet): StatefulSetSpec => set.spec ?? ({} as StatefulSetSpec);

const validateStatefulSet = (set: StatefulSet): FieldError[] => [
  ...validateObjectMeta(set.metadata, true, nameIsDnsLabel),
  ...validateSpec(specOf(set), true),
];

const fixed = ['serviceName', 'podManagementPolicy'] as const;

/** Returns the claim templates without `kind` and `apiVersion`, which protobuf does not store. */
const claimsOf = ({ volumeClaimTemplates = [] }: StatefulSetSpec): object[] =>
  volumeClaimTemplates.map(({ metadata, spec, status }) => ({ metadata, spec, status }));

function validateStatefulSetUpdate(set: StatefulSet, oldSet: StatefulSet): FieldError[] {
  const spec = specOf(set);
  const old = specOf(oldSet);
  return [
    ...validateSpec(spec, false),
    ...validateImmutable(spec.selector, old.selector, 'spec.selector'),
    ...(specEqual(claimsOf(spec), claimsOf(old))
      ? []
      : [invalid('spec.volumeClaimTemplates', spec.volumeClaimTemplates ?? '', fieldImmutable)]),
    ...fixed.flatMap((key) => validateImmutable(spec[key], old[key], `spec.${key}`)),
  ];
}

const counts = [
  'replicas',
  'readyReplicas',
  'currentReplicas',
  'updatedReplicas',
  'availableReplicas',
  'observedGeneration',
  'collisionCount',
] as const;
const parts = ['readyReplicas', 'currentReplicas', 'updatedReplicas', 'availableReplicas'] as const;

const validateStatefulSetStatusUpdate = ({ status }: StatefulSet, old: StatefulSet): FieldError[] => [
  ...validateReplicaCounts(status, counts, parts, 'status.readyReplicas'),
  ...validateCollisionCount(status?.collisionCount, old.status?.collisionCount),
];

function statefulSetWarnings(set: StatefulSet, old: StatefulSet | undefined): string[] {
  const warnings = workloadWarnings(set, old);
  for (const [i, claim] of (set.spec?.volumeClaimTemplates ?? []).entries()) {
    warnings.push(...claimSpecWarnings(claim.spec, `spec.volumeClaimTemplates[${i}]`));
  }
  if ((set.spec?.revisionHistoryLimit ?? 0) < 0) {
    const why = 'a negative value retains all historical revisions; a value >= 0 is recommended';
    warnings.push(`spec.revisionHistoryLimit: ${why}`);
  }
  return warnings;
}

function statefulSetDefaults(set: StatefulSet): void {
  const spec = set.spec;
  if (spec === undefined) return;
  spec.podManagementPolicy ||= 'OrderedReady';
  const strategy = (spec.updateStrategy ??= {});
  if (!strategy.type) {
    strategy.type = 'RollingUpdate';
    strategy.rollingUpdate ??= {};
  }
  if (strategy.type === 'RollingUpdate' && strategy.rollingUpdate) {
    strategy.rollingUpdate.partition ??= 0;
    strategy.rollingUpdate.maxUnavailable ??= 1;
  }
  const retention = (spec.persistentVolumeClaimRetentionPolicy ??= {});
  retention.whenDeleted ||= 'Retain';
  retention.whenScaled ||= 'Retain';
  for (const claim of spec.volumeClaimTemplates ?? [])
    Object.assign(claim, { kind: 'PersistentVolumeClaim', apiVersion: 'v1' });
  spec.replicas ??= 1;
  spec.revisionHistoryLimit ??= historyLimit;
}

export const statefulSet = kind<StatefulSet>({
  group: 'apps',
  version: 'v1',
  plural: 'statefulsets',
  generationOf: ['spec'],
  validate: validateStatefulSet,
  validateUpdate: validateStatefulSetUpdate,
  validateStatusUpdate: validateStatefulSetStatusUpdate,
  warnings: statefulSetWarnings,
  defaults: statefulSetDefaults,
  prepareForCreate(object) {
    object.status = { replicas: 0 };
  },
  podSpecOf: templateSpecOf,
  scale: workloadScale,
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      `${object.status?.readyReplicas ?? 0}/${object.spec?.replicas ?? 0}`,
      age(object, nowMs),
      ...containerCells(object.spec?.template),
    ],
    texts: { Ready: 'Number of the pod with ready state' },
  },
});
