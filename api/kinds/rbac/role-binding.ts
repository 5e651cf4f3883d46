import type { FieldError } from '../../meta/field-error.ts';
import { nameIsPathSegment } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { RoleBinding } from '../../types/rbac-v1.ts';
import { kind } from '../kind.ts';
import {
  bindingColumns,
  bindingDefaults,
  subjectDefaults,
  validateRoleRef,
  validateSameRole,
  validateSubjects,
} from './binding-rules.ts';

const validateRoleBinding = (binding: RoleBinding): FieldError[] => [
  ...validateObjectMeta(binding.metadata, true, nameIsPathSegment),
  ...validateRoleRef(binding, ['Role', 'ClusterRole']),
  ...validateSubjects(binding.subjects, true),
];

const validateRoleBindingUpdate = (binding: RoleBinding, old: RoleBinding): FieldError[] => [
  ...validateRoleBinding(binding),
  ...validateSameRole(binding, old),
];

export const roleBinding = kind<RoleBinding>({
  group: 'rbac.authorization.k8s.io',
  version: 'v1',
  plural: 'rolebindings',
  createOnUpdate: true,
  validate: validateRoleBinding,
  validateUpdate: validateRoleBindingUpdate,
  defaults: bindingDefaults,
  partDefaults: { Subject: subjectDefaults },
  columns: bindingColumns('roleBinding'),
});
