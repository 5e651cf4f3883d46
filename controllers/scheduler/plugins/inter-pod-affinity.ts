import type { AffinityTerm } from '../affinity-terms.ts';
import { scoreMax } from '../framework.ts';
import type { ClusterView, FilterPlugin, NodeInfo, PodInfo, ScorePlugin } from '../framework.ts';
import { podQuery, queryMatches, type NamespaceLabels, type PodQuery } from '../pod-query.ts';
import { DomainTally } from './domain-tally.ts';

interface FilterState {
  readonly pod: PodInfo;
  readonly namespaceLabels: NamespaceLabels;
  /** the pods that match all required affinity terms, counted per domain of each term's topology key */
  readonly wanted: { readonly query: PodQuery; readonly tallies: readonly DomainTally[] } | undefined;
  /** the pods that match each anti-affinity term */
  readonly avoided: readonly { readonly query: PodQuery; readonly tally: DomainTally }[];
  /** the existing pods whose anti-affinity terms match the new pod, by term id */
  readonly forbidden: Map<string, DomainTally>;
}

const ofKind = ({ terms }: PodInfo, kind: AffinityTerm['kind']): AffinityTerm[] =>
  terms.filter((term) => term.kind === kind);

function wantedBy(pod: PodInfo, view: ClusterView): FilterState['wanted'] {
  const needs = ofKind(pod, 'needs');
  if (needs.length === 0) return undefined;
  const query = podQuery(needs.flatMap((term) => term.query.selections));
  const counts = view.count(query);
  return { query, tallies: needs.map(({ key }) => new DomainTally(key, counts.by(key))) };
}

/**
 * Checks required affinity. If no existing pod matches the terms but the new pod itself does, any node with the
 * topology labels passes.
 */
function affinityHolds({ wanted, pod, namespaceLabels }: FilterState, node: NodeInfo): boolean {
  if (wanted === undefined) return true;
  const { query, tallies } = wanted;
  if (!tallies.every(({ key }) => node.labels[key] !== undefined)) return false;
  if (tallies.every((tally) => tally.at(node) > 0)) return true;
  return tallies.every(({ isEmpty }) => isEmpty) && queryMatches(query, pod.traits, namespaceLabels);
}

function isForbidden({ forbidden }: FilterState, node: NodeInfo): boolean {
  for (const tally of forbidden.values()) if (tally.at(node) > 0) return true;
  return false;
}

export const interPodAffinityFilter: FilterPlugin<FilterState> = {
  name: 'InterPodAffinity',
  wakenBy: ['node-added', 'node-changed', 'node-removed', 'pod-added', 'pod-removed', 'namespace-changed'],
  prepareFilter(pod, view) {
    const stated = view.termsAbout(pod).filter(({ kind }) => kind === 'refuses');
    return {
      pod,
      namespaceLabels: (namespace) => view.namespaceLabels(namespace),
      wanted: wantedBy(pod, view),
      avoided: ofKind(pod, 'refuses').map(({ key, query }) => ({
        query,
        tally: new DomainTally(key, view.count(query).by(key)),
      })),
      forbidden: new Map(stated.map(({ id, key, counts }) => [id, new DomainTally(key, counts.by(key))])),
    };
  },
  isHelpedBy(refused, other, view) {
    const labelsOf: NamespaceLabels = (namespace) => view.namespaceLabels(namespace);
    const selects = (one: PodInfo, about: PodInfo): boolean =>
      one.terms.some(({ kind, query }) => kind !== 'prefers' && queryMatches(query, about.traits, labelsOf));
    return selects(refused, other) || selects(other, refused);
  },
  filter(state, node) {
    if (!affinityHolds(state, node)) return "node(s) didn't match pod affinity rules";
    if (state.avoided.some(({ tally }) => tally.at(node) > 0)) return "node(s) didn't match pod anti-affinity rules";
    if (isForbidden(state, node)) return "node(s) didn't satisfy existing pods anti-affinity rules";
    return undefined;
  },
  isUnresolvable: (state, node) => !affinityHolds(state, node),
  update({ pod, wanted, avoided, forbidden, namespaceLabels }, node, other, sign) {
    const matchesPod = (query: PodQuery, by: PodInfo): boolean => queryMatches(query, by.traits, namespaceLabels);
    if (wanted && matchesPod(wanted.query, other)) for (const tally of wanted.tallies) tally.add(node, sign);
    for (const { query, tally } of avoided) if (matchesPod(query, other)) tally.add(node, sign);
    for (const { id, key, query } of ofKind(other, 'refuses')) {
      if (!matchesPod(query, pod)) continue;
      const tally = forbidden.getOrInsertComputed(id, () => new DomainTally(key));
      tally.add(node, sign);
    }
  },
};

interface WeightedTally {
  readonly tally: DomainTally;
  readonly weight: number;
}

export interface AffinityScoring {
  /** the score that a topology domain gets for each of its pods whose required affinity matches the new pod */
  readonly requiredWeight: number;
  /** true to ignore the preferred terms of existing pods, unless the new pod has preferred terms too */
  readonly ignoresOthers: boolean;
}

export const interPodAffinityScore = (
  { requiredWeight, ignoresOthers }: AffinityScoring = { requiredWeight: 1, ignoresOthers: false },
): ScorePlugin<readonly WeightedTally[]> => ({
  name: 'InterPodAffinity',
  weight: 2,
  prepareScore(pod, view) {
    const own = ofKind(pod, 'prefers').map(({ key, query, weight }) => ({ key, weight, counts: view.count(query) }));
    if (ignoresOthers && own.length === 0) return undefined;
    const others = view
      .termsAbout(pod)
      .filter(({ kind }) => kind !== 'refuses')
      .map(({ key, kind, weight, counts }) => ({ key, counts, weight: kind === 'needs' ? requiredWeight : weight }));
    const weightedTallies = [...own, ...others]
      .filter(({ counts, weight }) => weight !== 0 && !counts.isEmpty)
      .map(({ key, weight, counts }) => ({ weight, tally: new DomainTally(key, counts.by(key)) }));
    return weightedTallies.length === 0 ? undefined : weightedTallies;
  },
  score: (weightedTallies, node) =>
    weightedTallies.reduce((sum, { tally, weight }) => sum + weight * tally.at(node), 0),
  normalize(_, scores) {
    const max = Math.max(...scores);
    const min = Math.min(...scores);
    // divide first, to round like kube-scheduler
    scores.forEach((score, i) => (scores[i] = max === min ? 0 : Math.floor(scoreMax * ((score - min) / (max - min)))));
  },
});
