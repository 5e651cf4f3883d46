/** Validates the rules that select requests for webhooks and admission policies. */
import { forbidden, invalid, notSupported, required, tooMany, type FieldError } from '../meta/field-error.ts';
import { validateLabelSelector } from '../meta/labels.ts';
import { nameIsPathSegment } from '../meta/names.ts';
import { compileExpression, environmentOf } from '../cel/admission-environment.ts';
import { boolType } from '../cel/types.ts';
import type {
  MatchCondition,
  MatchResources,
  NamedRuleWithOperations,
  ParamRef,
  RuleWithOperations,
} from '../types/admissionregistration-v1.ts';
import { each, named, oneOfIfSet, qualifiedName, unique } from './field-checks.ts';

export const failurePolicies = ['Fail', 'Ignore'];
export const matchPolicies = ['Equivalent', 'Exact'];
export const reinvocationPolicies = ['IfNeeded', 'Never'];
const operations = ['*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE'];
/** excludes DELETE, which leaves no object to mutate */
const mutatingOperations = ['*', 'CONNECT', 'CREATE', 'UPDATE'];
const scopes = ['*', 'Cluster', 'Namespaced'];
const matchConditionsMax = 64;

const onlyWildcard = (path: string, items: readonly string[], what: string): FieldError[] =>
  items.length > 1 && items.includes('*')
    ? [invalid(path, items, `if '*' is present, must not specify other ${what}`)]
    : [];

/** Entries are `resource` or `resource/subresource`. Refuses entries that an earlier wildcard already covers. */
const validateResources = (path: string, resources: readonly string[]): FieldError[] => {
  if (resources.length === 0) return [required(path)];
  const errors: FieldError[] = [];
  const withAllSubresources = new Set<string>();
  const ofAllResources = new Set<string>();
  let isLastPlainNamed = false;
  for (const [index, resource] of resources.entries()) {
    const at = `${path}[${index}]`;
    if (resource === '') {
      errors.push(required(at));
      continue;
    }
    const slash = resource.indexOf('/');
    if (slash < 0) {
      isLastPlainNamed = resource !== '*'; // as in Kubernetes, so ['pods', '*'] is valid
      continue;
    }
    const name = resource.slice(0, slash);
    const sub = resource.slice(slash + 1);
    if (withAllSubresources.has(name))
      errors.push(invalid(at, resource, `if '${name}/*' is present, must not specify ${resource}`));
    if (ofAllResources.has(sub))
      errors.push(invalid(at, resource, `if '*/${sub}' is present, must not specify ${resource}`));
    if (sub === '*') withAllSubresources.add(name);
    if (name === '*') ofAllResources.add(sub);
  }
  if (resources.length > 1 && resources.includes('*/*')) {
    errors.push(invalid(path, resources, "if '*/*' is present, must not specify other resources"));
  }
  if (resources.includes('*') && isLastPlainNamed) {
    errors.push(invalid(path, resources, "if '*' is present, must not specify other resources without subresources"));
  }
  return errors;
};

export const validateRule = (rule: RuleWithOperations, path: string): FieldError[] => {
  const { apiGroups = [], apiVersions = [], resources = [], operations: asked = [], scope } = rule;
  return [
    ...(asked.length === 0 ? [required(`${path}.operations`)] : []),
    ...onlyWildcard(`${path}.operations`, asked, 'operations'),
    ...each(asked, `${path}.operations`, (one, at) => oneOfIfSet(at, one, operations)),
    ...(apiGroups.length === 0 ? [required(`${path}.apiGroups`)] : []),
    ...onlyWildcard(`${path}.apiGroups`, apiGroups, 'API groups'),
    ...(apiVersions.length === 0 ? [required(`${path}.apiVersions`)] : []),
    ...onlyWildcard(`${path}.apiVersions`, apiVersions, 'API versions'),
    ...each(apiVersions, `${path}.apiVersions`, (version, at) => (version === '' ? [required(at)] : [])),
    ...validateResources(`${path}.resources`, resources),
    ...oneOfIfSet(`${path}.scope`, scope, scopes),
  ];
};

const validateNamedRule = (rule: NamedRuleWithOperations, path: string): FieldError[] => {
  const seen = new Set<string>();
  const names = each(rule.resourceNames, `${path}.resourceNames`, (name, at) => [
    ...named(at, name, nameIsPathSegment(name, false)),
    ...unique(seen, at, name),
  ]);
  return [...names, ...validateRule(rule, path)];
};

export const validateMatchResources = (match: MatchResources | undefined, path: string): FieldError[] => {
  if (match === undefined) return [];
  const { matchPolicy, namespaceSelector, objectSelector } = match;
  return [
    ...(matchPolicy === undefined ? [required(`${path}.matchPolicy`)] : []),
    ...oneOfIfSet(`${path}.matchPolicy`, matchPolicy, matchPolicies),
    ...validateLabelSelector(namespaceSelector, `${path}.namespaceSelector`),
    ...validateLabelSelector(objectSelector, `${path}.objectSelector`),
    ...each(match.resourceRules, `${path}.resourceRules`, validateNamedRule),
    ...each(match.excludeResourceRules, `${path}.excludeResourceRules`, validateNamedRule),
  ];
};

/** Mutating policies cannot match DELETE, which leaves no object to mutate. */
export const validateMutatingOperations = (match: MatchResources | undefined, path: string): FieldError[] =>
  (match?.resourceRules ?? [])
    .flatMap((rule) => rule.operations ?? [])
    .filter((operation) => !mutatingOperations.includes(operation))
    .map((operation) => notSupported(`${path}.resourceRules.operations`, operation, mutatingOperations));

/** Checks that an expression compiles and evaluates to one of the given types. */
export const validateExpression = (
  path: string,
  expression: string,
  ...rest: readonly [Parameters<typeof compileExpression>[1], Parameters<typeof compileExpression>[2]]
): FieldError[] => {
  const { error } = compileExpression(expression, ...rest);
  return error === '' ? [] : [invalid(path, expression, error)];
};

export const validateMatchConditions = (
  conditions: readonly MatchCondition[] | undefined,
  params: boolean,
  path: string,
): FieldError[] => {
  const list = conditions ?? [];
  const env = environmentOf({ params, authorizer: true });
  const seen = new Set<string>();
  const errors = each(list, path, ({ name, expression }, at) => {
    const text = expression?.trim() ?? '';
    return [
      ...(text === '' ? [required(`${at}.expression`)] : validateExpression(`${at}.expression`, text, env, [boolType])),
      ...(name ? qualifiedName(`${at}.name`, name) : [required(`${at}.name`)]),
      ...(name ? unique(seen, `${at}.name`, name) : []),
    ];
  });
  return [...(list.length > matchConditionsMax ? [tooMany(path, list.length, matchConditionsMax)] : []), ...errors];
};

const exclusive = 'name and selector are mutually exclusive';

export const validateParamRef = (ref: ParamRef | undefined, path: string): FieldError[] => {
  if (ref === undefined) return [];
  const { name = '', selector, parameterNotFoundAction } = ref;
  const action = `${path}.parameterNotFoundAction`;
  return [
    ...(name === '' ? [] : named(`${path}.name`, name, nameIsPathSegment(name, false))),
    ...(name !== '' && selector !== undefined ? [forbidden(`${path}.name`, exclusive)] : []),
    ...validateLabelSelector(selector, `${path}.selector`),
    ...(name !== '' && selector !== undefined ? [forbidden(`${path}.selector`, exclusive)] : []),
    ...(name === '' && selector === undefined ? [required(path, 'one of name or selector must be specified')] : []),
    ...(parameterNotFoundAction ? [] : [required(action)]),
    ...oneOfIfSet(action, parameterNotFoundAction, ['Deny', 'Allow']),
  ];
};
