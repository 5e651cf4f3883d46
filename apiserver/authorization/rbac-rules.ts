/** Pure functions of role-based access control: they match subjects and rules. */
import type { PolicyRule, Subject } from '../../api/types/rbac-v1.ts';
import { pathMatches, type RequestInfo } from '../request/request-info.ts';
import { serviceAccountUser, type User } from '../../api/meta/user.ts';

/** True if the list has the value or `*`. */
export const hasOrWildcard = (list: readonly string[] | undefined, value: string): boolean =>
  list !== undefined && (list.includes(value) || list.includes('*'));

/**
 * Returns the first subject that matches the user.
 * The namespace of a ServiceAccount subject defaults to that of the binding.
 */
export function subjectOf(
  subjects: readonly Subject[] | undefined,
  user: User,
  bindingNamespace: string,
): Subject | undefined {
  return subjects?.find((subject) => {
    if (subject.kind === 'User') return subject.name === user.name;
    if (subject.kind === 'Group') return user.groups.includes(subject.name);
    if (subject.kind !== 'ServiceAccount') return false;
    const namespace = subject.namespace || bindingNamespace;
    return namespace !== '' && user.name === serviceAccountUser(namespace, subject.name);
  });
}

function resourceMatches(rule: PolicyRule, resource: string, subresource: string): boolean {
  const combined = subresource === '' ? resource : `${resource}/${subresource}`;
  return (
    rule.resources?.some(
      (pattern) => pattern === '*' || pattern === combined || (subresource !== '' && pattern === `*/${subresource}`),
    ) ?? false
  );
}

export function ruleAllows(rule: PolicyRule, info: RequestInfo): boolean {
  if (!hasOrWildcard(rule.verbs, info.verb)) return false;
  if (!info.isResourceRequest) return rule.nonResourceURLs?.some((pattern) => pathMatches(pattern, info.path)) ?? false;
  return (
    hasOrWildcard(rule.apiGroups, info.group) &&
    resourceMatches(rule, info.resource, info.subresource) &&
    (!rule.resourceNames?.length || rule.resourceNames.includes(info.name))
  );
}
