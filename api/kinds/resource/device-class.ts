import { age, nameOf } from '../../columns/cell-text.ts';
import { invalid, type FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { DeviceClass } from '../../types/resource-v1.ts';
import { isExtended } from '../../validation/resource-names.ts';
import { kind } from '../kind.ts';
import { listOf, requestsMax, validateOpaque, validateSelectors } from './device-claim-validation.ts';

const extendedName = /^[^/]+\/[^/]+$/;

function validateClass({ metadata, spec }: DeviceClass, old?: DeviceClass): FieldError[] {
  const errors = [
    ...validateObjectMeta(metadata, false, nameIsDnsSubdomain),
    ...validateSelectors(spec?.selectors, 'spec.selectors'),
    ...listOf(spec?.config, 'spec.config', requestsMax, ({ opaque }, at) => validateOpaque(opaque, `${at}.opaque`)),
  ];
  const name = spec?.extendedResourceName;
  if (name === undefined || name === old?.spec?.extendedResourceName) return errors;
  const at = 'spec.extendedResourceName';
  if (!extendedName.test(name)) {
    return [...errors, invalid(at, name, "a name must be a domain-prefixed path, such as 'example.com/my-prop'")];
  }
  return isExtended(name) ? errors : [...errors, invalid(at, name, 'must be a valid extended resource name')];
}

export const deviceClass = kind<DeviceClass>({
  group: 'resource.k8s.io',
  version: 'v1',
  plural: 'deviceclasses',
  generationOf: ['spec'],
  returnsDeleted: true,
  validate: (object) => validateClass(object),
  validateUpdate: validateClass,
  columns: { cells: (object, nowMs) => [nameOf(object), age(object, nowMs)] },
});
