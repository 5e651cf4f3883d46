import { isConditionTrue } from '../../meta/conditions.ts';
import { nameOf } from '../../columns/cell-text.ts';
import { invalid, required, type FieldError } from '../../meta/field-error.ts';
import { keepMetadata } from '../../meta/keep-metadata.ts';
import { isDns1035Label, isDns1123Subdomain, nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type { StorageVersionMigration } from '../../types/storagemigration-v1.ts';
import { validateConditions } from '../../validation/conditions.ts';
import { joinedMessages } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';

function validateMigration({ metadata, spec }: StorageVersionMigration): FieldError[] {
  const { group = '', resource = '' } = spec?.resource ?? {};
  const at = 'spec.resource';
  const errors = validateObjectMeta(metadata, false, nameIsDnsSubdomain);
  if (resource === '') errors.push(required(`${at}.resource`, 'resource is required to be set'));
  else errors.push(...joinedMessages(`${at}.resource`, resource, isDns1035Label(resource)));
  if (group !== '') errors.push(...joinedMessages(`${at}.group`, group, isDns1123Subdomain(group)));
  return errors;
}

function validateStatus(migration: StorageVersionMigration, old: StorageVersionMigration): FieldError[] {
  const { resourceVersion = '', conditions } = migration.status ?? {};
  const at = 'status.conditions';
  const errors: FieldError[] = [];
  if (resourceVersion !== '' && !/^[1-9]\d*$/.test(resourceVersion)) {
    const why = 'resource version is not well formed: ';
    errors.push(invalid('status.resourceVersion', resourceVersion, why + resourceVersion));
  }
  errors.push(...validateConditions(conditions, at));
  const before = old.status?.resourceVersion ?? '';
  if (before !== '' && before !== resourceVersion) {
    errors.push(invalid('status.resourceVersion', resourceVersion, 'field is immutable'));
  }
  if (isConditionTrue(migration, 'Succeeded') && isConditionTrue(migration, 'Failed')) {
    errors.push(invalid(at, conditions, 'Both success and failed conditions cannot be true at the same time'));
  }
  for (const [type, word] of [
    ['Succeeded', 'Success'],
    ['Failed', 'Failed'],
  ] as const) {
    if (!isConditionTrue(old, type) || isConditionTrue(migration, type)) continue;
    errors.push(invalid(at, conditions, `${word} condition cannot be set to false once it is true`));
  }
  return errors;
}

function stateOf({ status }: StorageVersionMigration): string {
  const known = ['Running', 'Failed', 'Succeeded'];
  const holds = (status?.conditions ?? []).filter(({ type, status: is }) => is === 'True' && known.includes(type));
  return holds.at(-1)?.type ?? 'Unknown';
}

export const storageVersionMigration = kind<StorageVersionMigration>({
  group: 'storagemigration.k8s.io',
  version: 'v1',
  plural: 'storageversionmigrations',
  storageVersion: 'storagemigration.k8s.io/v1beta1',
  unconditionalUpdate: false,
  validate: validateMigration,
  validateUpdate: (migration, old) => [
    ...validateMigration(migration),
    ...validateImmutable(migration.spec, old.spec, 'spec'),
  ],
  validateStatusUpdate: validateStatus,
  prepareForCreate(object) {
    object.status = {};
  },
  prepareForStatusUpdate: keepMetadata,
  resetFields: { status: ['metadata', 'spec'] },
  columns: {
    cells(object) {
      const { group = '', resource = '' } = object.spec?.resource ?? {};
      return [nameOf(object), group === '' ? resource : `${resource}.${group}`, stateOf(object)];
    },
  },
});
