import type { FieldError } from '../../meta/field-error.ts';
import { nameIsPathSegment } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { ClusterRoleBinding } from '../../types/rbac-v1.ts';
import { kind } from '../kind.ts';
import {
  bindingColumns,
  bindingDefaults,
  subjectDefaults,
  validateRoleRef,
  validateSameRole,
  validateSubjects,
} from './binding-rules.ts';

const validateClusterRoleBinding = (binding: ClusterRoleBinding): FieldError[] => [
  ...validateObjectMeta(binding.metadata, false, nameIsPathSegment),
  ...validateRoleRef(binding, ['ClusterRole']),
  ...validateSubjects(binding.subjects, false),
];

const validateClusterRoleBindingUpdate = (binding: ClusterRoleBinding, old: ClusterRoleBinding): FieldError[] => [
  ...validateClusterRoleBinding(binding),
  ...validateSameRole(binding, old),
];

export const clusterRoleBinding = kind<ClusterRoleBinding>({
  group: 'rbac.authorization.k8s.io',
  version: 'v1',
  plural: 'clusterrolebindings',
  createOnUpdate: true,
  validate: validateClusterRoleBinding,
  validateUpdate: validateClusterRoleBindingUpdate,
  defaults: bindingDefaults,
  partDefaults: { Subject: subjectDefaults },
  columns: bindingColumns('clusterRoleBinding'),
});
