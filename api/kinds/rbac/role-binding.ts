import type { RoleBinding } from '../../types/rbac-v1.ts';
import { kind } from '../kind.ts';
import { bindingColumns, bindingRules } from './binding-rules.ts';

export const roleBinding = kind<RoleBinding>({
  group: 'rbac.authorization.k8s.io',
  version: 'v1',
  plural: 'rolebindings',
  createOnUpdate: true,
  ...bindingRules({ namespaced: true }),
  columns: bindingColumns('roleBinding'),
});
