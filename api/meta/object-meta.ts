/** Validates metadata on create and update, with Kubernetes' field paths and messages. */
import type { ObjectMeta, OwnerReference } from '../types/meta-v1.ts';
import { semanticEqual } from './deep-equal.ts';
import { forbidden, invalid, required, tooLong, type FieldError } from './field-error.ts';
import { goQuote } from './go-text.ts';
import { validateLabels } from './labels.ts';
import { byteLength, isDns1123Label, isQualifiedName, mapBytes, type NameCheck } from './names.ts';

export const fieldImmutable = 'field is immutable';
/** the maximum total size of all keys and values */
export const annotationsBytesMax = 256 * 1024;
export const fieldManagerLengthMax = 128;

/** Refuses a changed value. `shown` is the value in the error message; pass null where Kubernetes shows `null`. */
export function validateImmutable(value: unknown, old: unknown, path: string, shown: unknown = value): FieldError[] {
  return semanticEqual(value, old) ? [] : [invalid(path, shown === undefined ? '' : shown, fieldImmutable)];
}

export const validateNonnegative = (value: number | undefined, path: string): FieldError[] =>
  (value ?? 0) < 0 ? [invalid(path, value, 'must be greater than or equal to 0')] : [];

export function validateAnnotations(annotations: Record<string, string> | undefined, path: string): FieldError[] {
  const errors: FieldError[] = [];
  for (const key of Object.keys(annotations ?? {})) {
    for (const message of isQualifiedName(key.toLowerCase())) errors.push(invalid(path, key, message));
  }
  if (mapBytes(annotations) > annotationsBytesMax) errors.push(tooLong(path, annotationsBytesMax));
  return errors;
}

function validateOwner(owner: OwnerReference, path: string): FieldError[] {
  const errors: FieldError[] = [];
  if (owner.apiVersion !== '' && !/^([^/]*\/)?[^/]+$/.test(owner.apiVersion)) {
    errors.push(invalid(`${path}.apiVersion`, owner.apiVersion, 'must be <group>/<version> or <version>'));
  }
  for (const key of ['apiVersion', 'kind', 'name', 'uid'] as const) {
    if (owner[key] === '') errors.push(required(`${path}.${key}`, 'must not be empty'));
  }
  if (owner.apiVersion === 'v1' && owner.kind === 'Event') {
    errors.push(invalid(path, owner, '/v1, Kind=Event is disallowed from being an owner'));
  }
  return errors;
}

function validateOwnerReferences(owners: OwnerReference[] | undefined, path: string): FieldError[] {
  const errors: FieldError[] = [];
  let controller = '';
  for (const [i, owner] of (owners ?? []).entries()) {
    errors.push(...validateOwner(owner, `${path}[${i}]`));
    if (!owner.controller) continue;
    const name = `${owner.kind}/${owner.name}`;
    if (controller === '') controller = name;
    else {
      const why = `Only one reference can have Controller set to true. Found "true" in references for ${controller} and ${name}`;
      errors.push(invalid(path, owners, why));
    }
  }
  return errors;
}

export function validateFinalizers(finalizers: string[] | undefined, path: string): FieldError[] {
  const errors: FieldError[] = [];
  for (const finalizer of finalizers ?? []) {
    for (const message of isQualifiedName(finalizer)) errors.push(invalid(path, finalizer, message));
    errors.push(...validateFinalizerDomain(finalizer, path));
  }
  return errors;
}

const standardFinalizers = new Set(['kubernetes', 'orphan', 'foregroundDeletion']);
const lacksDomain = (finalizer: string): boolean => !finalizer.includes('/') && !standardFinalizers.has(finalizer);

/** Most built-in kinds refuse finalizers without a domain prefix. Custom resources accept them with a warning. */
export const validateFinalizerDomain = (finalizer: string, path: string): FieldError[] =>
  lacksDomain(finalizer)
    ? [invalid(path, finalizer, 'name is neither a standard finalizer name nor is it fully qualified')]
    : [];

export function addedFinalizers(meta: ObjectMeta | undefined, old: ObjectMeta | undefined): string[] {
  const before = new Set(old?.finalizers);
  return [...new Set(meta?.finalizers)].filter((finalizer) => !before.has(finalizer)).sort();
}

/** Returns the finalizer warnings for a custom resource. `old` is absent on create. */
export const finalizerWarnings = (meta: ObjectMeta | undefined, old: ObjectMeta | undefined): string[] =>
  addedFinalizers(meta, old)
    .filter(lacksDomain)
    .map((finalizer) => {
      const name = `a domain-qualified finalizer name${finalizer.includes('.') ? ' including a path (/)' : ''}`;
      return `metadata.finalizers: ${goQuote(finalizer)}: prefer ${name} to avoid accidental conflicts with other finalizer writers`;
    });

function validateMetaFinalizers(finalizers: string[] | undefined, path: string): FieldError[] {
  const errors = (finalizers ?? []).flatMap((f) => isQualifiedName(f).map((message) => invalid(path, f, message)));
  if (finalizers?.includes('orphan') && finalizers.includes('foregroundDeletion')) {
    const why = 'finalizer orphan and foregroundDeletion cannot be both set';
    errors.push(invalid(path, finalizers, why));
  }
  return errors;
}

function validateManagedFields(meta: ObjectMeta, path: string): FieldError[] {
  const errors: FieldError[] = [];
  for (const [i, entry] of (meta.managedFields ?? []).entries()) {
    const at = `${path}[${i}]`;
    if (entry.operation !== 'Apply' && entry.operation !== 'Update') {
      errors.push(invalid(`${at}.operation`, entry.operation ?? '', 'must be `Apply` or `Update`'));
    }
    if (entry.fieldsType && entry.fieldsType !== 'FieldsV1') {
      errors.push(invalid(`${at}.fieldsType`, entry.fieldsType, 'must be `FieldsV1`'));
    }
    errors.push(...validateFieldManager(entry.manager, `${at}.manager`));
    if (byteLength(entry.subresource ?? '') > 256) errors.push(tooLong(`${at}.subresource`, 256));
  }
  return errors;
}

export function validateFieldManager(manager: string | undefined, path: string): FieldError[] {
  return byteLength(manager ?? '') > fieldManagerLengthMax ? [tooLong(path, fieldManagerLengthMax)] : [];
}

/** Validates the metadata of a new object, after generateName has created the name. */
export function validateObjectMeta(
  meta: ObjectMeta | undefined,
  namespaced: boolean,
  nameCheck: NameCheck,
  path = 'metadata',
): FieldError[] {
  const of = meta ?? {};
  const errors: FieldError[] = [];
  if (of.generateName) {
    for (const message of nameCheck(of.generateName, true)) {
      errors.push(invalid(`${path}.generateName`, of.generateName, message));
    }
  }
  if (!of.name) errors.push(required(`${path}.name`, 'name or generateName is required'));
  else for (const message of nameCheck(of.name, false)) errors.push(invalid(`${path}.name`, of.name, message));
  if (namespaced) {
    if (!of.namespace) errors.push(required(`${path}.namespace`));
    else {
      for (const message of isDns1123Label(of.namespace)) {
        errors.push(invalid(`${path}.namespace`, of.namespace, message));
      }
    }
  } else if (of.namespace) errors.push(forbidden(`${path}.namespace`, 'not allowed on this type'));
  errors.push(...validateNonnegative(of.generation, `${path}.generation`), ...validateMutableFields(of, path));
  return errors;
}

function validateMutableFields(of: ObjectMeta, path: string): FieldError[] {
  return [
    ...validateLabels(of.labels, `${path}.labels`),
    ...validateAnnotations(of.annotations, `${path}.annotations`),
    ...validateOwnerReferences(of.ownerReferences, `${path}.ownerReferences`),
    ...validateMetaFinalizers(of.finalizers, `${path}.finalizers`),
    ...validateManagedFields(of, `${path}.managedFields`),
  ];
}

const immutable = [
  'name',
  'namespace',
  'uid',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
] as const;

export function validateObjectMetaUpdate(
  meta: ObjectMeta | undefined,
  oldMeta: ObjectMeta | undefined,
  path = 'metadata',
): FieldError[] {
  const of = meta ?? {};
  const old = oldMeta ?? {};
  const errors: FieldError[] = [];
  if (old.deletionTimestamp) {
    const extra = addedFinalizers(of, old);
    if (extra.length > 0) {
      const why = `no new finalizers can be added if the object is being deleted, found new finalizers []string{${extra.map(goQuote).join(', ')}}`;
      errors.push(forbidden(`${path}.finalizers`, why));
    }
  }
  if (!of.resourceVersion) errors.push(invalid(`${path}.resourceVersion`, '', 'must be specified for an update'));
  if ((of.generation ?? 0) < (old.generation ?? 0)) {
    errors.push(invalid(`${path}.generation`, of.generation ?? 0, 'must not be decremented'));
  }
  for (const key of immutable) errors.push(...validateImmutable(of[key], old[key], `${path}.${key}`));
  errors.push(...validateMutableFields(of, path));
  return errors;
}

/** Validates the metadata in a template for claims, which may have only labels and annotations. */
export const validateTemplateMeta = ({ annotations, labels, ...others }: ObjectMeta, path: string): FieldError[] => [
  ...validateAnnotations(annotations, `${path}.annotations`),
  ...validateLabels(labels, `${path}.labels`),
  ...Object.keys(others).map((key) => forbidden(`${path}.${key}`, 'cannot be set')),
];
