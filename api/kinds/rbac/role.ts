import type { FieldError } from '../../meta/field-error.ts';
import { nameIsPathSegment } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { Role } from '../../types/rbac-v1.ts';
import { kind } from '../kind.ts';
import { validateRules } from './policy-rules.ts';

const validateRole = (role: Role): FieldError[] => [
  ...validateObjectMeta(role.metadata, true, nameIsPathSegment),
  ...validateRules(role.rules, true),
];

export const role = kind<Role>({
  group: 'rbac.authorization.k8s.io',
  version: 'v1',
  plural: 'roles',
  createOnUpdate: true,
  validate: validateRole,
  validateUpdate: validateRole,
});
