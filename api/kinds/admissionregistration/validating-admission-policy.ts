import { compileExpression, environmentOf } from '../../cel/admission-environment.ts';
import type { Environment } from '../../cel/environment.ts';
import { boolType, nullType, stringType } from '../../cel/types.ts';
import { age, nameOf } from '../../columns/cell-text.ts';
import { invalid, required, type FieldError } from '../../meta/field-error.ts';
import { keepMetadata } from '../../meta/keep-metadata.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { AuditAnnotation, ValidatingAdmissionPolicy, Validation } from '../../types/admissionregistration-v1.ts';
import { validateExpression } from '../../validation/admission-rules.ts';
import { each, oneOfIfSet, qualifiedName, unique } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';
import { paramKindText } from './policy-cells.ts';
import { registrationDefaults } from './part-defaults.ts';
import { blank, conditionsUnchanged, validateCommon, validateVariables } from './policy-validation.ts';
import { staticNameWarnings, validateNoStaticName } from './static-names.ts';

const auditAnnotationsMax = 20;
const auditExpressionBytesMax = 5 * 1024;
const reasons = ['Forbidden', 'Invalid', 'RequestEntityTooLarge'];

interface Environments {
  /** `full` declares the CEL variable `authorizer`; `plain` does not */
  readonly full: Environment;
  readonly plain: Environment;
}

const validateValidation = (validation: Validation, path: string, { full, plain }: Environments): FieldError[] => {
  const { expression, message = '', messageExpression = '', reason } = validation;
  const empty = 'must be non-empty if specified';
  const errors = blank(expression)
    ? [required(`${path}.expression`, 'expression is not specified')]
    : validateExpression(`${path}.expression`, expression, full, [boolType]);
  const at = `${path}.messageExpression`;
  if (messageExpression !== '' && blank(messageExpression)) errors.push(invalid(at, messageExpression, empty));
  else if (messageExpression !== '') errors.push(...validateExpression(at, messageExpression, plain, [stringType]));
  if (message !== '' && blank(message)) errors.push(invalid(`${path}.message`, message, empty));
  else if (/[\n\r]/.test(message.trim())) {
    errors.push(invalid(`${path}.message`, message, 'must not contain line breaks'));
  }
  return [...errors, ...oneOfIfSet(`${path}.reason`, reason, reasons)];
};

const validateAnnotation = (
  { key, valueExpression }: AuditAnnotation,
  path: string,
  name: string | undefined,
  env: Environment,
): FieldError[] => {
  const keyErrors = name
    ? qualifiedName(`${path}.key`, `${name}/${key}`)
    : [invalid(`${path}.key`, key, 'requires metadata.name be non-empty')];
  const at = `${path}.valueExpression`;
  const text = valueExpression.trim();
  if (text === '') return [...keyErrors, required(at, 'valueExpression is not specified')];
  if (new TextEncoder().encode(text).length > auditExpressionBytesMax) {
    return [...keyErrors, required(at, `must not exceed ${auditExpressionBytesMax} bytes in length`)];
  }
  const { error } = compileExpression(text, env, [stringType, nullType]);
  return error === '' ? keyErrors : [...keyErrors, invalid(at, valueExpression, error)];
};

const validateAnnotations = ({ metadata, spec }: ValidatingAdmissionPolicy, env: Environment): FieldError[] => {
  const annotations = spec?.auditAnnotations ?? [];
  const path = 'spec.auditAnnotations';
  const seen = new Set<string>();
  const errors = each(annotations, path, (annotation, at) => [
    ...validateAnnotation(annotation, at, metadata?.name, env),
    ...unique(seen, `${at}.key`, annotation.key),
  ]);
  if (annotations.length <= auditAnnotationsMax) return errors;
  return [invalid(path, annotations, `must not have more than ${auditAnnotationsMax} auditAnnotations`), ...errors];
};

const noItemsMessage = 'validations or auditAnnotations must contain at least one item';

const validateValidatingPolicy = (policy: ValidatingAdmissionPolicy, old?: ValidatingAdmissionPolicy): FieldError[] => {
  const { spec = {} } = policy;
  const params = spec.paramKind !== undefined;
  const { errors, types } = validateVariables(spec.variables, params, 'spec.variables');
  const variables = spec.variables?.length ? types : undefined;
  const environments: Environments = {
    full: environmentOf({ params, authorizer: true, variables }),
    plain: environmentOf({ params, authorizer: false, variables }),
  };
  const hasNone = !spec.validations?.length && !spec.auditAnnotations?.length;
  return [
    ...validateObjectMeta(policy.metadata, false, nameIsDnsSubdomain),
    ...validateCommon(policy, conditionsUnchanged(policy, old)),
    ...errors,
    ...(hasNone
      ? [required('spec.validations', noItemsMessage), required('spec.auditAnnotations', noItemsMessage)]
      : []),
    ...each(spec.validations, 'spec.validations', (one, at) => validateValidation(one, at, environments)),
    ...validateAnnotations(policy, environments.full),
  ];
};

export const validatingAdmissionPolicy = kind<ValidatingAdmissionPolicy>({
  group: 'admissionregistration.k8s.io',
  version: 'v1',
  plural: 'validatingadmissionpolicies',
  generationOf: ['spec'],
  unconditionalUpdate: false,
  validate: (policy) => [...validateValidatingPolicy(policy), ...validateNoStaticName(policy)],
  warnings: staticNameWarnings,
  validateUpdate: validateValidatingPolicy,
  defaults(policy) {
    (policy.spec ??= {}).failurePolicy ??= 'Fail';
  },
  partDefaults: registrationDefaults,
  prepareForCreate(object) {
    object.status = {};
  },
  prepareForStatusUpdate: keepMetadata,
  resetFields: { status: ['metadata', 'spec'] },
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      object.spec?.validations?.length ?? 0,
      paramKindText(object.spec?.paramKind),
      age(object, nowMs),
    ],
    texts: {
      Validations: 'Validations indicates the number of validation rules defined in this configuration',
      ParamKind: 'ParamKind specifies the kind of resources used to parameterize this policy',
    },
  },
});
