/** Finds the flow schema of a request: the first match by precedence. */
import { compareText } from '../../api/meta/go-text.ts';
import type {
  FlowSchema,
  PolicyRulesWithSubjects,
  ResourcePolicyRule,
  Subject,
} from '../../api/types/flowcontrol-v1.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { User } from '../../api/meta/user.ts';
import { hasOrWildcard } from '../authorization/rbac-rules.ts';

function matchesSubject(subject: Subject, user: User): boolean {
  if (subject.kind === 'User') return subject.user?.name === '*' || subject.user?.name === user.name;
  if (subject.kind === 'Group') {
    const wanted = subject.group?.name;
    return wanted === '*' || (wanted !== undefined && user.groups.includes(wanted));
  }
  const account = subject.serviceAccount;
  if (subject.kind !== 'ServiceAccount' || account === undefined) return false;
  const prefix = `system:serviceaccount:${account.namespace}:`;
  return account.name === '*' ? user.name.startsWith(prefix) : user.name === prefix + account.name;
}

function matchesResource(rule: ResourcePolicyRule, info: RequestInfo): boolean {
  if (!hasOrWildcard(rule.verbs, info.verb) || !hasOrWildcard(rule.apiGroups, info.group)) return false;
  const resource = info.subresource === '' ? info.resource : `${info.resource}/${info.subresource}`;
  if (!hasOrWildcard(rule.resources, resource)) return false;
  return info.namespace === '' ? rule.clusterScope === true : hasOrWildcard(rule.namespaces, info.namespace);
}

/** As in Kubernetes, a pattern also matches the paths below it, with or without a final star. */
const matchesPath = (patterns: readonly string[], path: string): boolean =>
  patterns.some((pattern) => pattern === '*' || pattern === path || path.startsWith(pattern.replace(/\/?\*?$/, '/')));

function matchesRule(rule: PolicyRulesWithSubjects, user: User, info: RequestInfo): boolean {
  if (!rule.subjects.some((subject) => matchesSubject(subject, user))) return false;
  if (info.isResourceRequest) return rule.resourceRules?.some((each) => matchesResource(each, info)) ?? false;
  return (
    rule.nonResourceRules?.some(
      (each) => hasOrWildcard(each.verbs, info.verb) && matchesPath(each.nonResourceURLs, info.path),
    ) ?? false
  );
}

const precedenceDefault = 1_000;

/** Sorts by precedence, then by name. */
export const sortedByPrecedence = (schemas: readonly FlowSchema[]): FlowSchema[] =>
  [...schemas].sort(
    (a, b) =>
      (a.spec?.matchingPrecedence ?? precedenceDefault) - (b.spec?.matchingPrecedence ?? precedenceDefault) ||
      compareText(a.metadata?.name ?? '', b.metadata?.name ?? ''),
  );

/** `ordered` must come from `sortedByPrecedence`. */
export const schemaFor = (ordered: readonly FlowSchema[], user: User, info: RequestInfo): FlowSchema | undefined =>
  ordered.find(({ spec }) => spec?.rules?.some((rule) => matchesRule(rule, user, info)));

/**
 * Returns the distinguisher of a request.
 * Requests with the same schema and distinguisher form a flow, and a priority level serves its flows equally.
 */
export function distinguisherOf({ spec }: FlowSchema, user: User, info: RequestInfo): string {
  const method = spec?.distinguisherMethod?.type;
  if (method === 'ByUser') return user.name;
  return method === 'ByNamespace' ? info.namespace : '';
}
