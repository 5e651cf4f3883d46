import { accessModesText, age, nameOf, unset } from '../../columns/cell-text.ts';
import { phaseOf } from '../../columns/volume-text.ts';
import { clone } from '../../meta/clone.ts';
import { specEqual } from '../../meta/deep-equal.ts';
import { forbidden, invalid, notSupported, required, type FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import { compareQuantities, parseQuantity, unitsOf } from '../../meta/quantity.ts';
import type { PersistentVolumeClaim, PersistentVolumeClaimSpec } from '../../types/core-v1.ts';
import { validateClaimSpec } from '../../validation/claim-spec.ts';
import { qualifiedName } from '../../validation/field-checks.ts';
import { isNativeResource } from '../../validation/resource-names.ts';
import { storageClassOf, betaClass } from '../../volumes/binding.ts';
import { claimWarnings } from '../../warnings/claim-warnings.ts';
import { kind } from '../kind.ts';

const resizeStates = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
  'NodeResizePending',
];

const validateClaim = (claim: PersistentVolumeClaim): FieldError[] => [
  ...validateObjectMeta(claim.metadata, true, nameIsDnsSubdomain),
  ...validateClaimSpec(claim.spec ?? {}, 'spec'),
];

/** Returns the new and old specs with all mutable fields made equal. Any remaining difference is forbidden. */
function withoutAllowedChanges(
  claim: PersistentVolumeClaim,
  old: PersistentVolumeClaim,
): [now: PersistentVolumeClaimSpec, before: PersistentVolumeClaimSpec] {
  const now = clone(claim.spec ?? {});
  const before = clone(old.spec ?? {});
  if (!before.volumeName) before.volumeName = now.volumeName;
  const annotated = old.metadata?.annotations?.[betaClass];
  const named = now.storageClassName;
  if (named !== undefined && before.storageClassName === undefined && (annotated ?? named) === named) {
    before.storageClassName = named;
  }
  if (claim.status?.phase === 'Bound') {
    if (now.resources?.requests) {
      now.resources.requests = { ...now.resources.requests };
      const size = before.resources?.requests?.['storage'];
      if (size !== undefined) now.resources.requests['storage'] = size;
    }
    now.volumeAttributesClassName = before.volumeAttributesClassName;
  }
  return [now, before];
}

function validateSize(claim: PersistentVolumeClaim, old: PersistentVolumeClaim): FieldError[] {
  const size = (of: PersistentVolumeClaim): ReturnType<typeof parseQuantity> =>
    parseQuantity(of.spec?.resources?.requests?.['storage'] ?? '0');
  if (compareQuantities(size(claim), size(old)) >= 0) return [];
  // to recover from a failed expansion, the client may lower the request to any size above the current capacity
  const held = parseQuantity(old.status?.capacity?.['storage'] ?? '0');
  if (compareQuantities(size(claim), held) > 0) return [];
  return [forbidden('spec.resources.requests.storage', 'field can not be less than status.capacity')];
}

function validateAttributesClass(claim: PersistentVolumeClaim, old: PersistentVolumeClaim): FieldError[] {
  const at = 'spec.volumeAttributesClassName';
  const name = claim.spec?.volumeAttributesClassName;
  if (name === old.spec?.volumeAttributesClassName) return [];
  if (old.status?.currentVolumeAttributesClassName === undefined || name) return [];
  const what = name === undefined ? 'nil' : 'empty string';
  const why = `update to ${what} is forbidden when status.currentVolumeAttributesClassName is not nil`;
  return [forbidden(at, why)];
}

function validateClaimUpdate(claim: PersistentVolumeClaim, old: PersistentVolumeClaim): FieldError[] {
  const [now, before] = withoutAllowedChanges(claim, old);
  const annotation = (of: PersistentVolumeClaim): string => of.metadata?.annotations?.[betaClass] ?? '';
  const moved = old.spec?.storageClassName === undefined && claim.spec?.storageClassName === annotation(old);
  const errors = validateClaim(claim);
  if (annotation(claim) !== annotation(old) && !(moved && annotation(claim) === '')) {
    errors.push(...validateImmutable(annotation(claim), annotation(old), `metadata.annotations[${betaClass}]`));
  }
  if (!specEqual(now, before)) {
    const why =
      'spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims';
    errors.push(forbidden('spec', why));
  }
  const mode = claim.spec?.volumeMode;
  const modeBefore = old.spec?.volumeMode;
  return [
    ...errors,
    ...validateSize(claim, old),
    ...validateImmutable(mode, modeBefore, 'volumeMode', mode ?? null),
    ...validateAttributesClass(claim, old),
  ];
}

function validateResourceKey(name: string, path: string): FieldError[] {
  const errors = qualifiedName(path, name);
  if (errors.length > 0 || !isNativeResource(name) || name === 'storage') return errors;
  return [notSupported(path, name, ['storage'])];
}

const validateBasicQuantity = (text: string, path: string): FieldError[] => {
  const quantity = parseQuantity(text);
  return quantity.nano < 0n ? [invalid(path, unitsOf(quantity), 'must be a valid resource quantity')] : [];
};

function validateClaimStatusUpdate(claim: PersistentVolumeClaim): FieldError[] {
  const { status } = claim;
  const errors: FieldError[] = [];
  if (!claim.spec?.accessModes?.length) errors.push(required('Spec.accessModes'));
  for (const [name, value] of Object.entries(status?.capacity ?? {})) {
    errors.push(...validateBasicQuantity(value, `status.capacity[${name}]`));
  }
  for (const [name, state] of Object.entries(status?.allocatedResourceStatuses ?? {})) {
    const at = 'status.allocatedResourceStatuses';
    errors.push(...validateResourceKey(name, at));
    if (!resizeStates.includes(state)) errors.push(notSupported(at, name, resizeStates));
  }
  for (const [name, value] of Object.entries(status?.allocatedResources ?? {})) {
    const at = 'status.allocatedResources';
    const wrong = validateResourceKey(name, at);
    errors.push(...(wrong.length > 0 ? wrong : validateBasicQuantity(value, `${at}[${name}]`)));
  }
  return errors;
}

/**
 * Drops unsupported data sources that the old spec did not have: a `dataSourceRef` with a namespace (an alpha feature),
 * and, if there is no `dataSourceRef`, a `dataSource` that is neither a claim nor a snapshot. Then, if only one of the
 * two fields is set, copies it to the other.
 */
function normalizeDataSources(spec: PersistentVolumeClaimSpec | undefined, old?: PersistentVolumeClaimSpec): void {
  if (spec === undefined) return;
  if (spec.dataSourceRef?.namespace && !old?.dataSourceRef) delete spec.dataSourceRef;
  const hadSource = old?.dataSource !== undefined || old?.dataSourceRef !== undefined;
  const { apiGroup, kind } = spec.dataSource ?? {};
  const isKnown =
    (kind === 'PersistentVolumeClaim' && !apiGroup) ||
    (kind === 'VolumeSnapshot' && apiGroup === 'snapshot.storage.k8s.io');
  if (!hadSource && !spec.dataSourceRef && spec.dataSource && !isKnown) delete spec.dataSource;
  if (spec.dataSource && !spec.dataSourceRef) spec.dataSourceRef = { ...spec.dataSource };
  else if (spec.dataSourceRef && !spec.dataSource && !spec.dataSourceRef.namespace) {
    const { namespace: _, ...source } = spec.dataSourceRef;
    spec.dataSource = source;
  }
}

function claimDefaults(claim: PersistentVolumeClaim): void {
  const status = (claim.status ??= {});
  status.phase ||= 'Pending';
}

export const persistentVolumeClaim = kind<PersistentVolumeClaim>({
  group: '',
  version: 'v1',
  plural: 'persistentvolumeclaims',
  returnsDeleted: true,
  validate: validateClaim,
  validateUpdate: validateClaimUpdate,
  validateStatusUpdate: validateClaimStatusUpdate,
  warnings: (object) => claimWarnings(object),
  defaults: claimDefaults,
  prepareForCreate(object) {
    object.status = { phase: 'Pending' };
    normalizeDataSources(object.spec);
  },
  prepareForUpdate(object, old) {
    normalizeDataSources(object.spec, old.spec);
  },
  columns: {
    cells: (object, nowMs) => {
      const bound = Boolean(object.spec?.volumeName);
      return [
        nameOf(object),
        phaseOf(object, object.status?.phase),
        object.spec?.volumeName ?? '',
        bound ? (object.status?.capacity?.['storage'] ?? '0') : '',
        bound ? accessModesText(object.status?.accessModes) : '',
        storageClassOf(object),
        object.spec?.volumeAttributesClassName ?? unset,
        age(object, nowMs),
        object.spec?.volumeMode ?? unset,
      ];
    },
    texts: {
      Status: ['core.v1.PersistentVolumeClaimStatus', 'phase'],
      Volume: ['core.v1.PersistentVolumeClaimSpec', 'volumeName'],
      Capacity: ['core.v1.PersistentVolumeClaimStatus', 'capacity'],
      'Access Modes': ['core.v1.PersistentVolumeClaimStatus', 'accessModes'],
      StorageClass: 'StorageClass of the pvc',
      VolumeAttributesClass: 'VolumeAttributesClass of the pvc',
      VolumeMode: ['core.v1.PersistentVolumeClaimSpec', 'volumeMode'],
    },
  },
});
