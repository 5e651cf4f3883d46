import { semanticEqual } from '../../meta/deep-equal.ts';
import { forbidden, invalid, notSupported, required, type FieldError } from '../../meta/field-error.ts';
import { isDns1123Label, nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type {
  FlowSchema,
  NonResourcePolicyRule,
  PolicyRulesWithSubjects,
  ResourcePolicyRule,
  Subject,
  FlowSchemaSpec,
} from '../../types/flowcontrol-v1.ts';
import { dnsLabel, dnsSubdomain, each } from '../../validation/field-checks.ts';
import { validateConditions } from './conditions.ts';

const precedenceMax = 10_000;

const distinguishers = ['ByNamespace', 'ByUser'];
const verbs = ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'proxy', 'update', 'watch'];

/** Checks that a list is not empty, and that `*` is its only item if present. Returns 'named' for a list of names. */
function wildcardList(
  list: readonly string[] | undefined,
  path: string,
  missing: string,
  others: string,
): FieldError[] | 'named' {
  if (!list?.length) return [required(path, missing)];
  if (!list.includes('*')) return 'named';
  if (list.length === 1) return [];
  return [invalid(path, list, `if '*' is present, must not specify other ${others}`)];
}

function validateVerbs(list: readonly string[] | undefined, path: string): FieldError[] {
  const errors = wildcardList(list, path, 'verbs must contain at least one value', 'verbs');
  if (errors !== 'named') return errors;
  return list?.every((verb) => verbs.includes(verb)) ? [] : [notSupported(path, list, verbs)];
}

function urlProblem(url: string): string | undefined {
  if (url === '') return 'must not be empty';
  if (url === '/') return undefined;
  if (!url.startsWith('/')) return 'must start with slash';
  if (url.includes(' ')) return 'must not contain white-space';
  if (url.includes('//')) return 'must not contain double slash';
  const stars = url.split('*').length - 1;
  return stars > 1 || (stars === 1 && !url.endsWith('/*')) ? 'wildcard can only do suffix matching' : undefined;
}

function validateNonResourceRule(rule: NonResourcePolicyRule, path: string): FieldError[] {
  const at = `${path}.nonResourceURLs`;
  const missing = 'nonResourceURLs must contain at least one value';
  const urls = wildcardList(rule.nonResourceURLs, at, missing, 'non-resource URLs');
  return [
    ...validateVerbs(rule.verbs, `${path}.verbs`),
    ...(urls !== 'named'
      ? urls
      : each(rule.nonResourceURLs, at, (url, urlAt) => {
          const problem = urlProblem(url);
          return problem === undefined ? [] : [invalid(urlAt, url, problem)];
        })),
  ];
}

function validateNamespaces({ namespaces, clusterScope }: ResourcePolicyRule, at: string): FieldError[] {
  if (!namespaces?.length && clusterScope) return [];
  const missing = 'resource rules that are not cluster scoped must supply at least one namespace';
  const errors = wildcardList(namespaces, at, missing, 'namespaces');
  if (errors !== 'named') return errors;
  const intro = "each member of this list must be '*' or a DNS-1123 label; ";
  return each(namespaces, at, (namespace, namespaceAt) =>
    isDns1123Label(namespace).map((message) => invalid(namespaceAt, namespace, intro + message)),
  );
}

function validateResourceRule(rule: ResourcePolicyRule, path: string): FieldError[] {
  const listed = (list: readonly string[] | undefined, field: string, one: string, others: string): FieldError[] => {
    const missing = `resource rules must supply at least one ${one}`;
    const errors = wildcardList(list, `${path}.${field}`, missing, others);
    return errors === 'named' ? [] : errors;
  };
  return [
    ...validateVerbs(rule.verbs, `${path}.verbs`),
    ...listed(rule.apiGroups, 'apiGroups', 'api group', 'api groups'),
    ...listed(rule.resources, 'resources', 'resource', 'resources'),
    ...validateNamespaces(rule, `${path}.namespaces`),
  ];
}

const subjectFields: Readonly<Record<string, 'user' | 'group' | 'serviceAccount'>> = {
  ServiceAccount: 'serviceAccount',
  Group: 'group',
  User: 'user',
};

function validateServiceAccount(name: string, namespace: string, at: string): FieldError[] {
  const errors = name === '' ? [required(`${at}.name`)] : name === '*' ? [] : dnsSubdomain(`${at}.name`, name);
  if (namespace !== '') return [...errors, ...dnsLabel(`${at}.namespace`, namespace)];
  return [...errors, required(`${at}.namespace`, 'must specify namespace for service account')];
}

function validateSubject(subject: Subject, path: string): FieldError[] {
  const own = Object.hasOwn(subjectFields, subject.kind) ? subjectFields[subject.kind] : undefined;
  if (own === undefined) return [notSupported(`${path}.kind`, subject.kind, ['Group', 'ServiceAccount', 'User'])];
  const at = `${path}.${own}`;
  const { name = '', namespace = '' } = (subject[own] ?? {}) as { name?: string; namespace?: string };
  const errors: FieldError[] = [];
  if (!subject[own]) errors.push(required(at, `${own} is required when subject kind is '${subject.kind}'`));
  else if (own === 'serviceAccount') errors.push(...validateServiceAccount(name, namespace, at));
  else if (name === '') errors.push(required(`${at}.name`));
  for (const [kind, field] of Object.entries({ ServiceAccount: 'serviceAccount', User: 'user', Group: 'group' })) {
    if (field === own || !subject[field as keyof Subject]) continue;
    errors.push(forbidden(`${path}.${field}`, `${field} is forbidden when subject kind is not '${kind}'`));
  }
  return errors;
}

function validateRule(rule: PolicyRulesWithSubjects, path: string): FieldError[] {
  const errors = rule.subjects?.length
    ? each(rule.subjects, `${path}.subjects`, validateSubject)
    : [required(`${path}.subjects`, 'subjects must contain at least one value')];
  if (!rule.resourceRules?.length && !rule.nonResourceRules?.length) {
    errors.push(required(path, 'at least one of resourceRules and nonResourceRules has to be non-empty'));
  }
  return [
    ...errors,
    ...each(rule.resourceRules, `${path}.resourceRules`, validateResourceRule),
    ...each(rule.nonResourceRules, `${path}.nonResourceRules`, validateNonResourceRule),
  ];
}

function validateSchemaSpec({ metadata, spec }: FlowSchema): FieldError[] {
  const at = 'spec.matchingPrecedence';
  const {
    matchingPrecedence: precedence = 0,
    distinguisherMethod: method,
    priorityLevelConfiguration: level,
  } = spec ?? {};
  const errors: FieldError[] = [];
  if (precedence <= 0) errors.push(invalid(at, precedence, 'must be a positive value'));
  if (precedence > precedenceMax) errors.push(invalid(at, precedence, `must not be greater than ${precedenceMax}`));
  if (precedence === 1 && metadata?.name !== 'exempt') {
    errors.push(invalid(at, precedence, "only the schema named 'exempt' may have matchingPrecedence 1"));
  }
  if (method && !distinguishers.includes(method.type)) {
    errors.push(notSupported('spec.distinguisherMethod.type', { Type: method.type }, distinguishers));
  }
  const levelAt = 'spec.priorityLevelConfiguration.name';
  if (level?.name) errors.push(...dnsSubdomain(levelAt, level.name));
  else errors.push(required(levelAt, 'must reference a priority level'));
  return [...errors, ...each(spec?.rules, 'spec.rules', validateRule)];
}

const schema = (level: string, matchingPrecedence: number, groups: readonly string[]): FlowSchemaSpec => ({
  matchingPrecedence,
  priorityLevelConfiguration: { name: level },
  ...(level === 'exempt' ? {} : { distinguisherMethod: { type: 'ByUser' } }),
  rules: [
    {
      subjects: groups.map((name): Subject => ({ kind: 'Group', group: { name } })),
      resourceRules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'], clusterScope: true, namespaces: ['*'] }],
      nonResourceRules: [{ verbs: ['*'], nonResourceURLs: ['*'] }],
    },
  ],
});

const mandatoryFlowSchemas: ReadonlyMap<string, FlowSchemaSpec> = new Map([
  ['exempt', schema('exempt', 1, ['system:masters'])],
  ['catch-all', schema('catch-all', 10_000, ['system:unauthenticated', 'system:authenticated'])],
]);

export function validateFlowSchema(schema: FlowSchema): FieldError[] {
  const errors = [...validateObjectMeta(schema.metadata, false, nameIsDnsSubdomain), ...validateSchemaSpec(schema)];
  const name = schema.metadata?.name ?? '';
  const fixed = mandatoryFlowSchemas.get(name);
  if (fixed !== undefined && !semanticEqual(schema.spec, fixed)) {
    errors.push(invalid('spec', schema.spec, `spec of '${name}' must equal the fixed value`));
  }
  return [...errors, ...validateConditions(schema.status)];
}
