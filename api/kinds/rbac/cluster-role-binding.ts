import type { ClusterRoleBinding } from '../../types/rbac-v1.ts';
import { kind } from '../kind.ts';
import { bindingColumns, bindingRules } from './binding-rules.ts';

export const clusterRoleBinding = kind<ClusterRoleBinding>({
  group: 'rbac.authorization.k8s.io',
  version: 'v1',
  plural: 'clusterrolebindings',
  createOnUpdate: true,
  ...bindingRules({ namespaced: false }),
  columns: bindingColumns('clusterRoleBinding'),
});
