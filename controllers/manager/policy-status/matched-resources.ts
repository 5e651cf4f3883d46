import type { ValidatingAdmissionPolicy } from '../../../api/types/admissionregistration-v1.ts';

/**
 * The maximum number of kinds to type-check for each rule of a policy. More would be slow, and a policy that matches so
 * many kinds rarely uses kind-specific fields.
 */
const kindsMax = 10;

export interface MatchedResource {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
}

const isExact = (name: string): boolean => !name.includes('*');

/**
 * Returns the resources that a policy names, sorted within each rule. Leaves out subresources. Also leaves out
 * wildcards, because the kinds that they match are not known.
 */
export function matchedResources({ spec }: ValidatingAdmissionPolicy): MatchedResource[] {
  const found = new Map<string, MatchedResource>();
  for (const { apiGroups = [], apiVersions = [], resources = [] } of spec?.matchConstraints?.resourceRules ?? []) {
    if (![...apiGroups, ...apiVersions].every(isExact)) continue;
    const named = resources.filter((resource) => isExact(resource) && !resource.includes('/')).toSorted();
    const all = apiGroups
      .toSorted()
      .flatMap((group) =>
        apiVersions.toSorted().flatMap((version) => named.map((resource) => ({ group, version, resource }))),
      );
    for (const one of all.slice(0, kindsMax)) found.set(`${one.group}/${one.version}/${one.resource}`, one);
  }
  return [...found.values()];
}
