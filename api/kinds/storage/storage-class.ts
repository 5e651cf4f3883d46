import { age, nameOf, unset } from '../../columns/cell-text.ts';
import { duplicate, required, type FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type { TopologySelectorLabelRequirement, TopologySelectorTerm } from '../../types/core-v1.ts';
import type { StorageClass } from '../../types/storage-v1.ts';
import { each, oneOf, oneOfIfSet, qualifiedName, unique } from '../../validation/field-checks.ts';
import { defaultStorageClassOf } from '../../volumes/default-storage-class.ts';
import { nodeLabelWarning } from '../../warnings/node-labels.ts';
import { kind } from '../kind.ts';
import { validateParameters, validateProvisioner } from './class-parameters.ts';

function validateTopologyRequirement({ key, values }: TopologySelectorLabelRequirement, at: string): FieldError[] {
  const seen = new Set<string>();
  return [
    ...(values?.length ? [] : [required(`${at}.values`)]),
    ...each(values, `${at}.values`, (value, valueAt) => unique(seen, valueAt, value)),
    ...qualifiedName(`${at}.key`, key),
  ];
}

/** No two terms may have the same values, even in a different order. */
function validateTopologies(terms: TopologySelectorTerm[] | undefined, path: string): FieldError[] {
  const earlier = new Set<string>();
  return each(terms, path, (term, at) => {
    const list = term.matchLabelExpressions ?? [];
    const keys = new Set<string>();
    const errors = each(list, `${at}.matchLabelExpressions`, (requirement, requirementAt) => [
      ...validateTopologyRequirement(requirement, requirementAt),
      ...unique(keys, `${requirementAt}.key`, requirement.key),
    ]);
    const id = list
      .map(({ key, values }) => JSON.stringify([key, [...new Set(values)].sort()]))
      .sort()
      .join();
    // Kubernetes reports an empty term as a duplicate, even if it is the only term
    if (earlier.has(id) || list.length === 0) errors.push(duplicate(`${at}.matchLabelExpressions`, ''));
    earlier.add(id);
    return errors;
  });
}

const validateStorageClass = (storageClass: StorageClass): FieldError[] => [
  ...validateObjectMeta(storageClass.metadata, false, nameIsDnsSubdomain),
  ...validateProvisioner(storageClass.provisioner, 'provisioner'),
  ...validateParameters(storageClass.parameters, true),
  ...oneOfIfSet('reclaimPolicy', storageClass.reclaimPolicy || undefined, ['Delete', 'Retain']),
  ...oneOf('volumeBindingMode', storageClass.volumeBindingMode, ['Immediate', 'WaitForFirstConsumer']),
  ...validateTopologies(storageClass.allowedTopologies, 'allowedTopologies'),
];

const validateStorageClassUpdate = (storageClass: StorageClass, old: StorageClass): FieldError[] => [
  ...validateStorageClass(storageClass),
  ...validateImmutable(storageClass.parameters, old.parameters, 'parameters', null),
  ...validateImmutable(storageClass.provisioner, old.provisioner, 'provisioner', null),
  ...validateImmutable(storageClass.reclaimPolicy, old.reclaimPolicy, 'reclaimPolicy', null),
  ...validateImmutable(storageClass.volumeBindingMode, old.volumeBindingMode, 'volumeBindingMode', null),
];

function storageClassDefaults(storageClass: StorageClass): void {
  storageClass.reclaimPolicy ??= 'Delete';
  storageClass.volumeBindingMode ??= 'Immediate';
}

export const storageClass = kind<StorageClass>({
  group: 'storage.k8s.io',
  version: 'v1',
  plural: 'storageclasses',
  returnsDeleted: true,
  validate: validateStorageClass,
  validateUpdate: validateStorageClassUpdate,
  warnings: (object) =>
    (object.allowedTopologies ?? []).flatMap(({ matchLabelExpressions }, i) =>
      (matchLabelExpressions ?? []).flatMap(({ key }, j) => {
        const why = nodeLabelWarning(key);
        return why === undefined ? [] : [`allowedTopologies[${i}].matchLabelExpressions[${j}].key: ${why}`];
      }),
    ),
  defaults: storageClassDefaults,
  columns: {
    cells: (object, nowMs, listed = [object]) => {
      const isDefault = defaultStorageClassOf([object]) && defaultStorageClassOf(listed) === nameOf(object);
      return [
        isDefault ? `${nameOf(object)} (default)` : nameOf(object),
        object.provisioner,
        object.reclaimPolicy ?? 'Delete',
        object.volumeBindingMode ?? unset,
        object.allowVolumeExpansion ?? false,
        age(object, nowMs),
      ];
    },
    texts: {
      Provisioner: ['storage.v1.StorageClass', 'provisioner'],
      ReclaimPolicy: ['storage.v1.StorageClass', 'reclaimPolicy'],
      VolumeBindingMode: ['storage.v1.StorageClass', 'volumeBindingMode'],
      AllowVolumeExpansion: ['storage.v1.StorageClass', 'allowVolumeExpansion'],
    },
  },
});
