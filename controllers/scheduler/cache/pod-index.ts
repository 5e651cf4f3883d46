import type { Labels } from '../../../api/meta/labels.ts';
import type { AffinityTerm } from '../affinity-terms.ts';
import type { PodInfo, StatedTerm } from '../framework.ts';
import { QueryIndex, queryMatches, type NamespaceLabels, type PodQuery, type PodTraits } from '../pod-query.ts';
import { TopologyCounts } from './topology-counts.ts';

/** The maximum number of queries whose counts are kept up to date; the least recently used are dropped first. */
const queriesMax = 2_000;

/** Pods that no query can tell apart, for example those of a ReplicaSet. */
interface EquivalentPods {
  readonly traits: PodTraits;
  readonly counts: TopologyCounts;
  /** the queries that match these pods */
  readonly queries: Set<CountedQuery>;
}
interface CountedQuery {
  readonly query: PodQuery;
  readonly counts: TopologyCounts;
}

/**
 * Counts, per node, the pods that match a query, and finds the affinity terms that select a pod.
 * Adding or removing a pod updates the counts, so a repeated query takes the same time for any number of pods.
 *
 *     pod app=a added to node a1   →   "app=a" counts 1 more on a1, and in each topology domain of a1
 */
export class PodIndex {
  readonly #namespaceLabels: NamespaceLabels;
  readonly #nodeLabels = new Map<string, Labels>();
  readonly #equivalents = new Map<string, EquivalentPods>();
  readonly #queries = new Map<string, CountedQuery>();
  readonly #queryIndex = new QueryIndex<CountedQuery>();
  readonly #terms = new Map<string, StatedTerm>();
  readonly #termIndex = new QueryIndex<StatedTerm>();

  constructor(namespaceLabels: NamespaceLabels) {
    this.#namespaceLabels = namespaceLabels;
  }

  add(pod: PodInfo, node: string): void {
    const equivalent = this.#equivalents.get(pod.traits.id) ?? this.#newEquivalent(pod);
    equivalent.counts.add(node, 1);
    for (const { counts } of equivalent.queries) counts.add(node, 1);
    for (const term of pod.terms) this.#statedTerm(term).counts.add(node, 1);
  }

  remove(pod: PodInfo, node: string): void {
    const equivalent = this.#equivalents.get(pod.traits.id);
    if (equivalent === undefined) return;
    equivalent.counts.add(node, -1);
    for (const { counts } of equivalent.queries) counts.add(node, -1);
    if (equivalent.counts.isEmpty) this.#equivalents.delete(pod.traits.id);
    for (const { id } of pod.terms) {
      const term = this.#terms.get(id);
      term?.counts.add(node, -1);
      if (!term?.counts.isEmpty) continue;
      this.#terms.delete(id);
      this.#termIndex.delete(term);
    }
  }

  /** `labels` is undefined if the node was removed. Its remaining pods then belong to no topology domain. */
  setNodeLabels(node: string, labels: Labels | undefined): void {
    const before = this.#nodeLabels.get(node);
    if (labels === undefined) this.#nodeLabels.delete(node);
    else this.#nodeLabels.set(node, labels);
    if (before !== undefined && labels !== undefined && areEqual(before, labels)) return;
    for (const counted of [this.#queries, this.#terms]) {
      for (const { counts } of counted.values()) counts.relabelled(node, before, labels);
    }
  }

  /**
   * Call it when a namespace appears, disappears or changes its labels: queries with a namespace selector are then
   * counted again.
   */
  namespaceChanged(): void {
    for (const [id, counted] of this.#queries) {
      if (counted.query.selections.some(({ namespaceSelector }) => namespaceSelector !== undefined)) this.#drop(id);
    }
  }

  /** Returns the number of matching pods per node and per topology domain. */
  count(query: PodQuery): TopologyCounts {
    const known = this.#queries.get(query.id);
    if (known) {
      // move the query to the end of the map, which is ordered from least to most recently used
      this.#queries.delete(query.id);
      this.#queries.set(query.id, known);
      return known.counts;
    }
    const counted: CountedQuery = { query, counts: this.#newCounts() };
    for (const { traits, counts, queries } of this.#equivalents.values()) {
      if (!queryMatches(query, traits, this.#namespaceLabels)) continue;
      queries.add(counted);
      for (const [node, amount] of counts.nodes()) counted.counts.add(node, amount);
    }
    this.#queries.set(query.id, counted);
    this.#queryIndex.add(counted);
    const oldest = this.#queries.keys().next();
    if (this.#queries.size > queriesMax && !oldest.done) this.#drop(oldest.value);
    return counted.counts;
  }

  /** Returns those affinity terms that select this pod. The terms belong to other pods. */
  termsAbout({ traits }: PodInfo): readonly StatedTerm[] {
    return this.#termIndex.matching(traits, this.#namespaceLabels);
  }

  #newCounts(): TopologyCounts {
    return new TopologyCounts((node) => this.#nodeLabels.get(node));
  }

  #newEquivalent({ traits }: PodInfo): EquivalentPods {
    const queries = new Set(this.#queryIndex.matching(traits, this.#namespaceLabels));
    const equivalent = { traits, counts: this.#newCounts(), queries };
    this.#equivalents.set(traits.id, equivalent);
    return equivalent;
  }

  #statedTerm(term: AffinityTerm): StatedTerm {
    const known = this.#terms.get(term.id);
    if (known) return known;
    const stated = { ...term, counts: this.#newCounts() };
    this.#terms.set(term.id, stated);
    this.#termIndex.add(stated);
    return stated;
  }

  #drop(id: string): void {
    const counted = this.#queries.get(id);
    if (counted === undefined) return;
    this.#queries.delete(id);
    this.#queryIndex.delete(counted);
    for (const { queries } of this.#equivalents.values()) queries.delete(counted);
  }
}

function areEqual(a: Labels, b: Labels): boolean {
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length && keys.every((key) => a[key] === b[key]);
}
