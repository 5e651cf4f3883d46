import { VariableTypes } from '../../cel/admission-environment.ts';
import { isReserved } from '../../cel/escaping.ts';
import { deepEqual } from '../../meta/deep-equal.ts';
import { invalid, required, type FieldError } from '../../meta/field-error.ts';
import { isDns1035Label, isDns1123Subdomain, nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type {
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  ParamKind,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  Variable,
} from '../../types/admissionregistration-v1.ts';
import {
  failurePolicies,
  validateMatchConditions,
  validateMatchResources,
  validateParamRef,
} from '../../validation/admission-rules.ts';
import { each, joinedMessages, kindName, oneOfIfSet, requiredSubdomain } from '../../validation/field-checks.ts';

const identifier = /^[_a-zA-Z][_a-zA-Z0-9]*$/;

export const blank = (text: string | undefined): boolean => (text ?? '').trim() === '';

const validateVersion = (path: string, apiVersion: string): FieldError[] => {
  if (apiVersion.split('/').length > 2) {
    return [invalid(path, apiVersion, `unexpected GroupVersion string: ${apiVersion}`)];
  }
  const slash = apiVersion.indexOf('/');
  const group = apiVersion.slice(0, Math.max(slash, 0));
  const version = apiVersion.slice(slash + 1);

  return [
    ...(group === '' ? [] : joinedMessages(path, group, isDns1123Subdomain(group))),
    ...(version === ''
      ? [invalid(path, apiVersion, 'version must be specified')]
      : joinedMessages(path, version, isDns1035Label(version))),
  ];
};

const validateParamKind = ({ apiVersion = '', kind = '' }: ParamKind, path: string): FieldError[] => [
  ...(apiVersion === '' ? [required(`${path}.apiVersion`)] : validateVersion(`${path}.apiVersion`, apiVersion)),
  ...(kind === '' ? [required(`${path}.kind`)] : kindName(`${path}.kind`, kind)),
];

/** Validates the variables, and returns their types, which are needed to check the policy's other expressions. */
export const validateVariables = (
  variables: readonly Variable[] | undefined,
  params: boolean,
  path: string,
): { readonly errors: FieldError[]; readonly types: VariableTypes } => {
  const types = new VariableTypes();
  const errors = each(variables, path, ({ name, expression }, at) => {
    const own: FieldError[] = [];
    if (blank(name)) own.push(required(`${at}.name`, 'name is not specified'));
    else if (!identifier.test(name) || isReserved(name)) {
      own.push(invalid(`${at}.name`, name, 'must be a valid CEL identifier'));
    }
    if (blank(expression)) return [...own, required(`${at}.expression`, 'expression is not specified')];
    const { error } = types.declare(name, expression, params);
    if (error !== '') own.push(invalid(`${at}.expression`, expression, error));
    return own;
  });
  return { errors, types };
};

type AnyPolicy = ValidatingAdmissionPolicy | MutatingAdmissionPolicy;

/** Validates the fields that validating and mutating policies share. */
export const validateCommon = ({ spec = {} }: AnyPolicy, skipConditions: boolean): FieldError[] => {
  const { failurePolicy, paramKind, matchConstraints, matchConditions } = spec;
  const constraints = 'spec.matchConstraints';
  return [
    ...(failurePolicy === undefined ? [required('spec.failurePolicy')] : []),
    ...oneOfIfSet('spec.failurePolicy', failurePolicy, failurePolicies),
    ...(paramKind === undefined ? [] : validateParamKind(paramKind, 'spec.paramKind')),
    ...(matchConstraints === undefined ? [required(constraints)] : []),
    ...validateMatchResources(matchConstraints, constraints),
    ...(matchConstraints !== undefined && !matchConstraints.resourceRules?.length
      ? [required(`${constraints}.resourceRules`)]
      : []),
    ...(skipConditions
      ? []
      : validateMatchConditions(matchConditions, paramKind !== undefined, 'spec.matchConditions')),
  ];
};

export const conditionsUnchanged = ({ spec }: AnyPolicy, old: AnyPolicy | undefined): boolean =>
  old !== undefined &&
  deepEqual(spec?.paramKind ?? null, old.spec?.paramKind ?? null) &&
  deepEqual(spec?.matchConditions ?? [], old.spec?.matchConditions ?? []);

type AnyBinding = ValidatingAdmissionPolicyBinding | MutatingAdmissionPolicyBinding;

export const validateBinding = ({ metadata, spec = {} }: AnyBinding): FieldError[] => [
  ...validateObjectMeta(metadata, false, nameIsDnsSubdomain),
  ...requiredSubdomain('spec.policyName', spec.policyName),
  ...validateParamRef(spec.paramRef, 'spec.paramRef'),
  ...validateMatchResources(spec.matchResources, 'spec.matchResources'),
];
