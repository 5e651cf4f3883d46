import { semanticEqual } from '../../../api/meta/deep-equal.ts';
import { matcherOfSelector } from '../../../api/meta/labels.ts';
import type { ClusterRole, PolicyRule } from '../../../api/types/rbac-v1.ts';

const nameOf = ({ metadata }: ClusterRole): string => metadata?.name ?? '';

const keyOfRule = ({ verbs, apiGroups, resources, resourceNames, nonResourceURLs }: PolicyRule): string =>
  JSON.stringify([verbs, apiGroups, resources, resourceNames, nonResourceURLs].map((list) => list ?? []));

/** Returns the deduplicated rules of the ClusterRoles that `role` selects; undefined if `role` is up to date. */
export function aggregatedRules(role: ClusterRole, all: readonly ClusterRole[]): PolicyRule[] | undefined {
  if (role.aggregationRule === undefined) return undefined;
  const distinct = new Map<string, PolicyRule>();
  const others = all.filter((other) => nameOf(other) !== nameOf(role)).sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
  for (const selector of role.aggregationRule.clusterRoleSelectors ?? []) {
    const matcher = matcherOfSelector(selector);
    for (const { metadata, rules: own } of others) {
      if (!matcher.matches(metadata?.labels)) continue;
      // rules can be null in a role that never had any
      for (const rule of own ?? []) distinct.getOrInsert(keyOfRule(rule), rule);
    }
  }
  const rules = [...distinct.values()];
  return semanticEqual(rules, role.rules ?? []) ? undefined : rules;
}
