import { invalid, required, type FieldError } from '../../meta/field-error.ts';
import type { ValidatingAdmissionPolicyBinding } from '../../types/admissionregistration-v1.ts';
import { each, oneOfIfSet, unique } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';
import { policyBindingColumns } from './policy-binding-columns.ts';
import { validateBinding } from './policy-validation.ts';
import { staticNameWarnings, validateNoStaticName } from './static-names.ts';

const actions = ['Audit', 'Deny', 'Warn'];

const validateActions = (path: string, list: readonly string[]): FieldError[] => {
  const seen = new Set<string>();
  const errors = each(list, path, (action, at) => [...oneOfIfSet(at, action, actions), ...unique(seen, at, action)]);
  if (seen.has('Deny') && seen.has('Warn')) {
    const why =
      'must not contain both Deny and Warn (repeating the same validation failure information in the API response ' +
      'and headers serves no purpose)';
    errors.push(invalid(path, list, why));
  }
  return seen.size === 0 ? [...errors, required(path)] : errors;
};

const validateValidatingBinding = (binding: ValidatingAdmissionPolicyBinding): FieldError[] => [
  ...validateBinding(binding),
  ...validateActions('spec.validationActions', binding.spec?.validationActions ?? []),
];

export const validatingAdmissionPolicyBinding = kind<ValidatingAdmissionPolicyBinding>({
  group: 'admissionregistration.k8s.io',
  version: 'v1',
  plural: 'validatingadmissionpolicybindings',
  generationOf: ['spec'],
  unconditionalUpdate: false,
  validate: (binding) => [...validateValidatingBinding(binding), ...validateNoStaticName(binding)],
  warnings: staticNameWarnings,
  validateUpdate: validateValidatingBinding,
  columns: policyBindingColumns,
});
