import { matcherOfSelector, narrowed, type LabelMatcher, type Requirement } from '../../api/meta/labels.ts';
import type { Pod, PodAffinityTerm } from '../../api/types/core-v1.ts';
import { podQuery, type PodQuery, type PodSelection } from './pod-query.ts';

/** A pod's affinity or anti-affinity to other pods in the same topology domain. */
export interface AffinityTerm {
  /** equivalent terms have the same id */
  readonly id: string;
  /** the node label that defines the domains */
  readonly key: string;
  readonly query: PodQuery;
  readonly kind: 'needs' | 'refuses' | 'prefers';
  /** positive if the pod prefers the domain, negative if it avoids it, 0 for requirements */
  readonly weight: number;
}

function selectorOf(term: PodAffinityTerm, owner: Pod): LabelMatcher {
  const labels = owner.metadata?.labels ?? {};
  const selector = matcherOfSelector(term.labelSelector);
  // skip the matchLabelKeys that the API server has already merged into the selector, because the pod's labels may have
  // changed since
  const merged = new Set(selector.requirements.map(({ key }) => key));
  const extra = (keys: readonly string[] | undefined, operator: 'in' | 'notin'): Requirement[] =>
    (keys ?? [])
      .filter((key) => Object.hasOwn(labels, key) && !merged.has(key))
      .map((key) => ({ key, operator, values: [labels[key] ?? ''] }));
  return narrowed(selector, [...extra(term.matchLabelKeys, 'in'), ...extra(term.mismatchLabelKeys, 'notin')]);
}

function selectionOf(term: PodAffinityTerm, owner: Pod): PodSelection {
  const names = term.namespaces ?? [];
  const isOwn = names.length === 0 && !term.namespaceSelector;
  return {
    namespaces: isOwn ? [owner.metadata?.namespace ?? ''] : [...new Set(names)].sort(),
    namespaceSelector: term.namespaceSelector ? matcherOfSelector(term.namespaceSelector) : undefined,
    selector: selectorOf(term, owner),
  };
}

function termOf(term: PodAffinityTerm, owner: Pod, kind: AffinityTerm['kind'], weight: number): AffinityTerm {
  const query = podQuery([selectionOf(term, owner)]);
  return { id: JSON.stringify([kind, weight, term.topologyKey, query.id]), key: term.topologyKey, query, kind, weight };
}

/** Returns the pod's inter-pod affinity and anti-affinity terms, both required and preferred. */
export function affinityTermsOf(pod: Pod): readonly AffinityTerm[] {
  const { podAffinity: near, podAntiAffinity: far } = pod.spec?.affinity ?? {};
  if (!near && !far) return [];
  return [
    ...(near?.requiredDuringSchedulingIgnoredDuringExecution ?? []).map((term) => termOf(term, pod, 'needs', 0)),
    ...(far?.requiredDuringSchedulingIgnoredDuringExecution ?? []).map((term) => termOf(term, pod, 'refuses', 0)),
    ...(near?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm, weight }) =>
      termOf(podAffinityTerm, pod, 'prefers', weight),
    ),
    ...(far?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm, weight }) =>
      termOf(podAffinityTerm, pod, 'prefers', -weight),
    ),
  ];
}
