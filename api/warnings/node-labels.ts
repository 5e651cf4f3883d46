import type { NodeSelectorTerm } from '../types/core-v1.ts';
import { isLabelValue } from '../meta/names.ts';
import { checkWarningsMax } from './path-overlaps.ts';

/** The GA label that replaces each beta label, and the version of Kubernetes that deprecated the beta label. */
export const betaNodeLabels: ReadonlyMap<string, { readonly stable: string; readonly since: string }> = new Map([
  ['beta.kubernetes.io/arch', { stable: 'kubernetes.io/arch', since: 'v1.14' }],
  ['beta.kubernetes.io/os', { stable: 'kubernetes.io/os', since: 'v1.14' }],
  ['failure-domain.beta.kubernetes.io/region', { stable: 'topology.kubernetes.io/region', since: 'v1.17' }],
  ['failure-domain.beta.kubernetes.io/zone', { stable: 'topology.kubernetes.io/zone', since: 'v1.17' }],
  ['beta.kubernetes.io/instance-type', { stable: 'node.kubernetes.io/instance-type', since: 'v1.17' }],
]);

const deprecated: Readonly<Record<string, string>> = {
  'app.kubernetes.io/created-by': 'deprecated since v1.9',
  'scheduler.alpha.kubernetes.io/preferAvoidPods': 'deprecated since v1.22; use Taints and Tolerations instead',
  'node-role.kubernetes.io/master': 'use "node-role.kubernetes.io/control-plane" instead',
};

/** Returns the warning for a deprecated label; undefined for other labels. */
export function nodeLabelWarning(label: string): string | undefined {
  const beta = betaNodeLabels.get(label);
  if (beta !== undefined) return `deprecated since ${beta.since}; use "${beta.stable}" instead`;
  return Object.hasOwn(deprecated, label) ? deprecated[label] : undefined;
}

/** With `checkValues`, also warns about invalid label values. Set it for terms whose values are not validated. */
export function nodeSelectorTermWarnings(term: NodeSelectorTerm, path: string, checkValues: boolean): string[] {
  const warnings: string[] = [];
  const warn = (text: string): unknown => warnings.length < checkWarningsMax && warnings.push(text);
  for (const [i, { key, values }] of (term.matchExpressions ?? []).entries()) {
    const at = `${path}.matchExpressions[${i}]`;
    const why = nodeLabelWarning(key);
    if (why !== undefined) warn(`${at}.key: ${key} is ${why}`);
    for (const [j, value] of (checkValues ? (values ?? []) : []).entries()) {
      for (const message of isLabelValue(value)) warn(`${at}.values[${j}]: ${value} is invalid, ${message}`);
    }
  }
  return warnings;
}
