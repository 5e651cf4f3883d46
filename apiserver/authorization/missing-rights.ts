/** Pure functions that check if a user holds all the permissions that they want to grant. */
import type { PolicyRule } from '../../api/types/rbac-v1.ts';
import { pathMatches } from '../request/request-info.ts';
import { hasOrWildcard } from './rbac-rules.ts';

/** A single permission: one verb on a resource, on a named object, or on a non-resource URL. */
type Right =
  | { readonly verb: string; readonly group: string; readonly resource: string; readonly name: string | undefined }
  | { readonly verb: string; readonly url: string };

function* rightsOf(rule: PolicyRule): Generator<Right> {
  for (const verb of rule.verbs ?? []) {
    for (const group of rule.apiGroups ?? []) {
      for (const resource of rule.resources ?? []) {
        if (!rule.resourceNames?.length) yield { verb, group, resource, name: undefined };
        else for (const name of rule.resourceNames) yield { verb, group, resource, name };
      }
    }
    for (const url of rule.nonResourceURLs ?? []) yield { verb, url };
  }
}

function holdsResource(rule: PolicyRule, resource: string): boolean {
  if (hasOrWildcard(rule.resources, resource)) return true;
  const slash = resource.indexOf('/');
  return slash >= 0 && (rule.resources?.includes(`*${resource.slice(slash)}`) ?? false);
}

const holdsUrl = (rule: PolicyRule, url: string): boolean =>
  rule.nonResourceURLs?.some((own) => pathMatches(own, url)) ?? false;

function includes(rule: PolicyRule, right: Right): boolean {
  if (!hasOrWildcard(rule.verbs, right.verb)) return false;
  if ('url' in right) return holdsUrl(rule, right.url);
  if (!hasOrWildcard(rule.apiGroups, right.group) || !holdsResource(rule, right.resource)) return false;
  if (!rule.resourceNames?.length) return true;
  return right.name !== undefined && rule.resourceNames.includes(right.name);
}

const asRule = (right: Right): PolicyRule =>
  'url' in right
    ? { verbs: [right.verb], nonResourceURLs: [right.url] }
    : {
        verbs: [right.verb],
        apiGroups: [right.group],
        resources: [right.resource],
        ...(right.name === undefined ? {} : { resourceNames: [right.name] }),
      };

/** The maximum number of missing permissions that the error message lists. */
const missingMax = 16;
const checkedMax = 10_000;

/**
 * Groups the values (such as verbs) by which rules in `held` match them, and returns one value per group. Checking that
 * value is enough, because the others in its group get the same result.
 */
function representatives(values: readonly string[], held: readonly PolicyRule[], ruleMatches: RuleMatcher): string[] {
  const found = new Map<string, string>();
  for (const value of new Set(values)) {
    const by = held.map((rule) => (ruleMatches(rule, value) ? 1 : 0)).join('');
    if (!found.has(by)) found.set(by, value);
  }
  return [...found.values()];
}
type RuleMatcher = (rule: PolicyRule, value: string) => boolean;

/**
 * Reduces a rule to representative values. A rule with 1,000 verbs, 1,000 API groups and 1,000 resources has a billion
 * permissions, and checking each would block the server.
 */
const condensed = (rule: PolicyRule, held: readonly PolicyRule[]): PolicyRule => ({
  verbs: representatives(rule.verbs, held, (own, verb) => hasOrWildcard(own.verbs, verb)),
  apiGroups: representatives(rule.apiGroups ?? [], held, (own, group) => hasOrWildcard(own.apiGroups, group)),
  resources: representatives(rule.resources ?? [], held, holdsResource),
  resourceNames: representatives(
    rule.resourceNames ?? [],
    held,
    (own, name) => own.resourceNames?.includes(name) ?? false,
  ),
  nonResourceURLs: representatives(rule.nonResourceURLs ?? [], held, holdsUrl),
});

const isCovered = (rule: PolicyRule, held: readonly PolicyRule[]): boolean => {
  for (const right of rightsOf(condensed(rule, held))) if (!held.some((own) => includes(own, right))) return false;
  return true;
};

/** Returns up to `missingMax` permissions of `wanted` that `held` does not include, each as a separate rule. */
export function missingRights(held: readonly PolicyRule[], wanted: readonly PolicyRule[]): PolicyRule[] {
  const missing: PolicyRule[] = [];
  for (const rule of wanted) {
    if (isCovered(rule, held)) continue;
    let checked = 0;
    for (const right of rightsOf(rule)) {
      // Stop after `checkedMax` checks. If no missing permission has turned up yet, report the whole rule.
      if (++checked > checkedMax) return missing.length > 0 ? missing : [rule];
      if (held.some((own) => includes(own, right))) continue;
      missing.push(asRule(right));
      if (missing.length === missingMax) return missing;
    }
  }
  return missing;
}
