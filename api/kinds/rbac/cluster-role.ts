import { invalid, required, type FieldError } from '../../meta/field-error.ts';
import { validateLabelSelector } from '../../meta/labels.ts';
import { nameIsPathSegment } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { ClusterRole } from '../../types/rbac-v1.ts';
import { kind } from '../kind.ts';
import { validateRules } from './policy-rules.ts';

function validateAggregation({ aggregationRule }: ClusterRole): FieldError[] {
  if (aggregationRule === undefined) return [];
  const path = 'aggregationRule.clusterRoleSelectors';
  const selectors = aggregationRule.clusterRoleSelectors ?? [];
  if (selectors.length === 0) {
    return [required(path, 'at least one clusterRoleSelector required if aggregationRule is non-nil')];
  }
  return selectors.flatMap((selector, index) => {
    const at = `${path}[${index}]`;
    const errors = validateLabelSelector(selector, at);
    // kube-apiserver reports an invalid selector twice: the detailed errors, and this general one
    return errors.length === 0 ? [] : [...errors, invalid(at, null, 'invalid label selector.')];
  });
}

const validateClusterRole = (role: ClusterRole): FieldError[] => [
  ...validateObjectMeta(role.metadata, false, nameIsPathSegment),
  ...validateRules(role.rules, false),
  ...validateAggregation(role),
];

export const clusterRole = kind<ClusterRole>({
  group: 'rbac.authorization.k8s.io',
  version: 'v1',
  plural: 'clusterroles',
  createOnUpdate: true,
  validate: validateClusterRole,
  validateUpdate: validateClusterRole,
});
