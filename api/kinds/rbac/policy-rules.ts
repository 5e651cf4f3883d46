import { invalid, required, type FieldError } from '../../meta/field-error.ts';
import type { PolicyRule } from '../../types/rbac-v1.ts';

const filled = (list: readonly string[] | undefined): boolean => (list?.length ?? 0) > 0;

function validateRule(rule: PolicyRule, namespaced: boolean, path: string): FieldError[] {
  const errors: FieldError[] = [];
  if (!filled(rule.verbs)) errors.push(required(`${path}.verbs`, 'verbs must contain at least one value'));
  if (filled(rule.nonResourceURLs)) {
    const at = `${path}.nonResourceURLs`;
    if (namespaced) {
      errors.push(invalid(at, rule.nonResourceURLs, 'namespaced rules cannot apply to non-resource URLs'));
    }
    if (filled(rule.apiGroups) || filled(rule.resources) || filled(rule.resourceNames)) {
      const why = 'rules cannot apply to both regular resources and non-resource URLs';
      errors.push(invalid(at, rule.nonResourceURLs, why));
    }
    return errors;
  }
  if (!filled(rule.apiGroups)) {
    errors.push(required(`${path}.apiGroups`, 'resource rules must supply at least one api group'));
  }
  if (!filled(rule.resources)) {
    errors.push(required(`${path}.resources`, 'resource rules must supply at least one resource'));
  }
  return errors;
}

export const validateRules = (rules: readonly PolicyRule[] | undefined, namespaced: boolean): FieldError[] =>
  (rules ?? []).flatMap((rule, index) => validateRule(rule, namespaced, `rules[${index}]`));
