/** Reads a Policy (audit.k8s.io/v1), which says in how much detail each request is logged. */
import { auditPolicyShape } from '../../api/meta/configuration-shapes.ts';
import { decodeShape } from '../../base/json-shape.ts';
import { aggregateText, invalid, required, type FieldError } from '../../api/meta/field-error.ts';
import { pathMatches, type RequestInfo } from '../request/request-info.ts';
import type { User } from '../../api/meta/user.ts';

const auditLevels = ['None', 'Metadata', 'Request', 'RequestResponse'] as const;
export type AuditLevel = (typeof auditLevels)[number];
const auditStages = ['RequestReceived', 'ResponseStarted', 'ResponseComplete', 'Panic'] as const;
export type AuditStage = (typeof auditStages)[number];

interface GroupResources {
  readonly group?: string;
  readonly resources?: readonly string[];
  readonly resourceNames?: readonly string[];
}

interface Rule {
  readonly level: AuditLevel;
  readonly users?: readonly string[];
  readonly userGroups?: readonly string[];
  readonly verbs?: readonly string[];
  readonly resources?: readonly GroupResources[];
  readonly namespaces?: readonly string[];
  readonly nonResourceURLs?: readonly string[];
  readonly omitStages?: readonly AuditStage[];
  readonly omitManagedFields?: boolean;
}

/** In how much detail one request is logged. */
export interface AuditDecision {
  readonly level: AuditLevel;
  readonly omitStages: ReadonlySet<AuditStage>;
  readonly omitManagedFields: boolean;
}

/** The user is undefined if authentication failed. */
export type AuditPolicy = (user: User | undefined, info: RequestInfo) => AuditDecision;

const has = (list: readonly string[] | undefined, value: string): boolean => list?.includes(value) ?? false;
const isEmpty = (list: readonly unknown[] | undefined): boolean => (list?.length ?? 0) === 0;

/** Patterns are `pods`, `pods/log` or `*`. A star may also replace the part before or after the slash. */
function matchesResource(pattern: string, { resource, subresource }: RequestInfo): boolean {
  const combined = subresource === '' ? resource : `${resource}/${subresource}`;
  if (pattern === '*' || pattern === combined) return true;
  if (subresource !== '' && pattern.startsWith('*/') && pattern.slice(2) === subresource) return true;
  return pattern.endsWith('/*') && pattern.slice(0, -2) === resource;
}

function matchesGroup(of: GroupResources, info: RequestInfo): boolean {
  if (of.group !== '*' && (of.group ?? '') !== info.group) return false;
  if (isEmpty(of.resources)) return true;
  if (!isEmpty(of.resourceNames) && !has(of.resourceNames, info.name)) return false;
  return of.resources?.some((pattern) => matchesResource(pattern, info)) ?? false;
}

function matchesRule(rule: Rule, user: User | undefined, info: RequestInfo): boolean {
  if (!isEmpty(rule.users) && !has(rule.users, user?.name ?? '')) return false;
  if (!isEmpty(rule.userGroups) && !user?.groups.some((group) => has(rule.userGroups, group))) return false;
  if (!isEmpty(rule.verbs) && !has(rule.verbs, info.verb)) return false;
  if (!isEmpty(rule.namespaces) || !isEmpty(rule.resources)) {
    if (!info.isResourceRequest) return false;
    if (!isEmpty(rule.namespaces) && !has(rule.namespaces, info.namespace)) return false;
    return isEmpty(rule.resources) || (rule.resources?.some((of) => matchesGroup(of, info)) ?? false);
  }
  if (isEmpty(rule.nonResourceURLs)) return true;
  return !info.isResourceRequest && (rule.nonResourceURLs?.some((url) => pathMatches(url, info.path)) ?? false);
}

function stageErrors(stages: readonly string[], at: string): FieldError[] {
  return stages.flatMap((stage, i) =>
    auditStages.some((known) => known === stage)
      ? []
      : [invalid(`${at}[${i}]`, stage, `allowed stages are ${auditStages.join(',')}`)],
  );
}

function ruleErrors(rule: Rule, at: string): FieldError[] {
  const errors: FieldError[] = [];
  if (!rule.level) errors.push(required(`${at}.level`));
  else if (!auditLevels.includes(rule.level)) {
    const supported = auditLevels.map((level) => `"${level}"`).join(', ');
    errors.push({
      type: 'FieldValueNotSupported',
      field: `${at}.level`,
      badValue: rule.level,
      detail: `supported values: ${supported}`,
    });
  }
  for (const [i, url] of (rule.nonResourceURLs ?? []).entries()) {
    const path = `${at}.nonResourceURLs[${i}]`;
    if (url === '*') continue;
    if (!url.startsWith('/')) errors.push(invalid(path, url, "non-resource URL rules must begin with a '/' character"));
    if (url.slice(0, -1).includes('*')) {
      errors.push(invalid(path, url, "non-resource URL wildcards '*' must be the final character of the rule"));
    }
  }
  for (const of of rule.resources ?? []) {
    if (!isEmpty(of.resourceNames) && isEmpty(of.resources)) {
      const detail = 'using resourceNames requires at least one resource';
      errors.push(invalid(`${at}.resources.resourceNames`, of.resourceNames, detail));
    }
  }
  errors.push(...stageErrors(rule.omitStages ?? [], `${at}.omitStages`));
  if (!isEmpty(rule.nonResourceURLs) && (!isEmpty(rule.resources) || !isEmpty(rule.namespaces))) {
    const detail = 'rules cannot apply to both regular resources and non-resource URLs';
    errors.push(invalid(`${at}.nonResourceURLs`, rule.nonResourceURLs, detail));
  }
  return errors;
}

interface Document {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly rules?: readonly Rule[];
  readonly omitStages?: readonly AuditStage[];
  readonly omitManagedFields?: boolean;
}

/** Throws an error with Kubernetes' message if the policy is invalid. */
export function readAuditPolicy(document: unknown): AuditPolicy {
  const policy = decodeShape(document, auditPolicyShape) as Document;
  if (policy.kind !== 'Policy' || policy.apiVersion !== 'audit.k8s.io/v1') {
    throw new Error('unknown group version field in policy: kind Policy of audit.k8s.io/v1 is expected');
  }
  const rules = policy.rules ?? [];
  const omitStages = policy.omitStages ?? [];
  const omitManagedFields = policy.omitManagedFields ?? false;
  if (rules.length === 0) throw new Error('loaded illegal policy with 0 rules');
  const errors = [
    ...stageErrors(omitStages, 'omitStages'),
    ...rules.flatMap((rule, i) => ruleErrors(rule, `rules[${i}]`)),
  ];
  if (errors.length > 0) throw new Error(aggregateText(errors));
  const decisions = rules.map((rule) => ({
    rule,
    decision: {
      level: rule.level,
      omitStages: new Set([...omitStages, ...(rule.omitStages ?? [])]),
      omitManagedFields: rule.omitManagedFields ?? omitManagedFields,
    },
  }));
  const otherwise: AuditDecision = { level: 'None', omitStages: new Set(omitStages), omitManagedFields };
  return (user, info) => decisions.find(({ rule }) => matchesRule(rule, user, info))?.decision ?? otherwise;
}
