import { age, nameOf } from '../../columns/cell-text.ts';
import { semanticEqual } from '../../meta/deep-equal.ts';
import { forbidden, type FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { VolumeAttributesClass } from '../../types/storage-v1.ts';
import { kind } from '../kind.ts';
import { validateParameters, validateProvisioner } from './class-parameters.ts';

const validateAttributesClass = (attributes: VolumeAttributesClass): FieldError[] => [
  ...validateObjectMeta(attributes.metadata, false, nameIsDnsSubdomain),
  ...validateProvisioner(attributes.driverName, 'driverName'),
  ...validateParameters(attributes.parameters, false),
];

const validateAttributesClassUpdate = (after: VolumeAttributesClass, old: VolumeAttributesClass): FieldError[] => [
  ...(after.driverName === old.driverName ? [] : [forbidden('driverName', 'updates to driverName are forbidden.')]),
  ...(semanticEqual(after.parameters, old.parameters)
    ? []
    : [forbidden('parameters', 'updates to parameters are forbidden.')]),
  ...validateAttributesClass(after),
];

export const volumeAttributesClass = kind<VolumeAttributesClass>({
  group: 'storage.k8s.io',
  version: 'v1',
  plural: 'volumeattributesclasses',
  returnsDeleted: true,
  validate: validateAttributesClass,
  validateUpdate: validateAttributesClassUpdate,
  columns: {
    cells: (object, nowMs) => [nameOf(object), object.driverName, age(object, nowMs)],
    texts: {
      DriverName: ['storage.v1.VolumeAttributesClass', 'driverName'],
    },
  },
});
