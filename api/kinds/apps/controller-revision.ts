import { controllerOf } from '../../meta/kube-object.ts';
import { age, nameOf, none } from '../../columns/cell-text.ts';
import { isObject } from '../../../base/json-object.ts';
import { required, type FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateNonnegative, validateObjectMeta } from '../../meta/object-meta.ts';
import type { ControllerRevision } from '../../types/apps-v1.ts';
import { kind } from '../kind.ts';

const validateBoth = (revision: ControllerRevision): FieldError[] => [
  ...validateObjectMeta(revision.metadata, true, nameIsDnsSubdomain),
  ...validateNonnegative(revision.revision, 'revision'),
];

function validateData(data: unknown): FieldError[] {
  if (data === undefined || data === null) return [required('data', 'data is mandatory')];
  return isObject(data) ? [] : [required('data', 'data must be a valid JSON object')];
}

const validateControllerRevision = (revision: ControllerRevision): FieldError[] => [
  ...validateBoth(revision),
  ...validateData(revision.data),
];

const validateControllerRevisionUpdate = (revision: ControllerRevision, old: ControllerRevision): FieldError[] => [
  ...validateBoth(revision),
  ...validateImmutable(revision.data, old.data, 'data'),
];

export const controllerRevision = kind<ControllerRevision>({
  group: 'apps',
  version: 'v1',
  plural: 'controllerrevisions',
  validate: validateControllerRevision,
  validateUpdate: validateControllerRevisionUpdate,
  columns: {
    cells: (object, nowMs) => {
      const owner = controllerOf(object);
      const [group, version] = owner?.apiVersion.split('/') ?? [];
      const controller =
        owner === undefined
          ? none
          : `${owner.kind.toLowerCase()}${version === undefined ? '' : `.${group ?? ''}`}/${owner.name}`;
      return [nameOf(object), controller, object.revision ?? 0, age(object, nowMs)];
    },
    texts: { Controller: 'Controller of the object', Revision: ['apps.v1.ControllerRevision', 'revision'] },
  },
});
