import { semanticEqual } from '../../meta/deep-equal.ts';
import { invalid, type FieldError } from '../../meta/field-error.ts';
import { validateLabelSelector } from '../../meta/labels.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { fieldImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import { parseQuantity } from '../../meta/quantity.ts';
import type { CSIStorageCapacity } from '../../types/storage-v1.ts';
import { dnsSubdomain } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';

function validateCapacity(capacity: CSIStorageCapacity, old: CSIStorageCapacity | undefined): FieldError[] {
  const { nodeTopology, storageClassName, capacity: size } = capacity;
  const errors = [
    ...validateLabelSelector(nodeTopology, 'nodeTopology'),
    ...dnsSubdomain('storageClassName', storageClassName ?? ''),
  ];
  if (size !== undefined && parseQuantity(size).nano < 0n) {
    errors.push(invalid('capacity', size, 'must be greater than or equal to 0'));
  }
  if (old === undefined) return errors;
  if (!nodeTopology !== !old.nodeTopology || !semanticEqual(nodeTopology, old.nodeTopology)) {
    errors.push(invalid('nodeTopology', nodeTopology, fieldImmutable));
  }
  if (storageClassName !== old.storageClassName) {
    errors.push(invalid('storageClassName', storageClassName, fieldImmutable));
  }
  return errors;
}

export const csiStorageCapacity = kind<CSIStorageCapacity>({
  group: 'storage.k8s.io',
  version: 'v1',
  plural: 'csistoragecapacities',
  unconditionalUpdate: false,
  validate: (object) => [
    ...validateObjectMeta(object.metadata, true, nameIsDnsSubdomain),
    ...validateCapacity(object, undefined),
  ],
  validateUpdate: validateCapacity,
});
