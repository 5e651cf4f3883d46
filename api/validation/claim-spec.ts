import { forbidden, invalid, notSupported, required, type FieldError } from '../meta/field-error.ts';
import { validateLabelSelector } from '../meta/labels.ts';
import { parseQuantity } from '../meta/quantity.ts';
import type { PersistentVolumeClaimSpec, TypedObjectReference } from '../types/core-v1.ts';
import { dnsLabel, dnsSubdomain, oneOfIfSet, requiredText } from './field-checks.ts';
import { validateQuantityValue } from './resources.ts';

const accessModes = ['ReadOnlyMany', 'ReadWriteMany', 'ReadWriteOnce', 'ReadWriteOncePod'];
export const volumeModes = ['Block', 'Filesystem'];

export function validateAccessModes(modes: readonly string[] | undefined, path: string): FieldError[] {
  const list = modes ?? [];
  const errors = list
    .filter((mode) => !accessModes.includes(mode))
    .map((mode) => notSupported(path, mode, accessModes));
  const others = list.some((mode) => mode !== 'ReadWriteOncePod' && accessModes.includes(mode));
  if (!list.includes('ReadWriteOncePod') || !others) return errors;
  return [...errors, forbidden(path, 'may not use ReadWriteOncePod with other access modes')];
}

function validateSource(source: Partial<TypedObjectReference>, path: string): FieldError[] {
  const { kind = '', name, namespace } = source;
  // `apiGroup` is null for a source in the core group
  const apiGroup = source.apiGroup ?? '';
  const errors = [...requiredText(`${path}.name`, name), ...requiredText(`${path}.kind`, kind)];
  if (apiGroup !== '') errors.push(...dnsSubdomain(`${path}.apiGroup`, apiGroup));
  else if (kind !== 'PersistentVolumeClaim') {
    errors.push(invalid(path, kind, "must be 'PersistentVolumeClaim' when referencing the default apiGroup"));
  }
  if (namespace) errors.push(...dnsLabel(`${path}.namespace`, namespace));
  return errors;
}

function validateSources({ dataSource, dataSourceRef }: PersistentVolumeClaimSpec, path: string): FieldError[] {
  const errors: FieldError[] = [];
  if (dataSource) errors.push(...validateSource(dataSource, `${path}.dataSource`));
  if (dataSourceRef) errors.push(...validateSource(dataSourceRef, `${path}.dataSourceRef`));
  if (!dataSource || !dataSourceRef) return errors;
  // kube-apiserver shows `{}` as the invalid value here, because it passes a `field.Path` object as the value
  const shown = {};
  if (dataSourceRef.namespace) {
    return [...errors, invalid(path, shown, 'may not be specified when dataSourceRef.namespace is specified')];
  }
  const same = (['apiGroup', 'kind', 'name'] as const).every(
    (key) => (dataSource[key] ?? '') === (dataSourceRef[key] ?? ''),
  );
  return same ? errors : [...errors, invalid(path, shown, 'must match dataSourceRef')];
}

function validateRequest(spec: PersistentVolumeClaimSpec, path: string): FieldError[] {
  const at = `${path}.resources[storage]`;
  const text = spec.resources?.requests?.['storage'];
  if (text === undefined) return [required(at)];
  if (parseQuantity(text).nano <= 0n) return [invalid(at, text, 'must be greater than zero')];
  return validateQuantityValue('storage', text, at);
}

const className = (path: string, name: string | undefined): FieldError[] => (name ? dnsSubdomain(path, name) : []);

/** Validates the spec of a claim or a claim template. */
export const validateClaimSpec = (spec: PersistentVolumeClaimSpec, path: string): FieldError[] => [
  ...(spec.accessModes?.length ? [] : [required(`${path}.accessModes`, 'at least 1 access mode is required')]),
  ...(spec.selector ? validateLabelSelector(spec.selector, `${path}.selector`) : []),
  ...validateAccessModes(spec.accessModes, `${path}.accessModes`),
  ...validateRequest(spec, path),
  ...className(`${path}.storageClassName`, spec.storageClassName),
  ...oneOfIfSet(`${path}.volumeMode`, spec.volumeMode, volumeModes),
  ...validateSources(spec, path),
  ...className(`${path}.volumeAttributesClassName`, spec.volumeAttributesClassName),
];
