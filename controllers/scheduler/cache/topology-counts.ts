import type { Labels } from '../../../api/meta/labels.ts';

/** The number of pods by topology domain, without empty domains. */
export interface DomainCounts {
  get(value: string): number | undefined;
  readonly size: number;
}

export type NodeLabels = (node: string) => Labels | undefined;

function addTo(counts: Map<string, number>, name: string, amount: number): void {
  const sum = (counts.get(name) ?? 0) + amount;
  if (sum === 0) counts.delete(name);
  else counts.set(name, sum);
}

/**
 * Counts pods on each node, and in each domain of the requested topology keys:
 *
 *     node a1: 2   node a2: 1   node b1: 1      by zone   →   a: 3   b: 1
 *
 * Invariant: a domain's count is the sum of the counts of its nodes.
 */
export class TopologyCounts {
  readonly #labelsOf: NodeLabels;
  readonly #onNode = new Map<string, number>();
  readonly #byKey = new Map<string, Map<string, number>>();

  constructor(labelsOf: NodeLabels) {
    this.#labelsOf = labelsOf;
  }

  get isEmpty(): boolean {
    return this.#onNode.size === 0;
  }

  nodes(): Iterable<[string, number]> {
    return this.#onNode;
  }

  on(node: string): number {
    return this.#onNode.get(node) ?? 0;
  }

  /** Returns the pod count for each value of the node label `key`. The returned map stays up to date. */
  by(key: string): DomainCounts {
    const known = this.#byKey.get(key);
    if (known) return known;
    const counts = new Map<string, number>();
    this.#byKey.set(key, counts);
    for (const [node, amount] of this.#onNode) {
      const value = this.#labelsOf(node)?.[key];
      if (value !== undefined) addTo(counts, value, amount);
    }
    return counts;
  }

  add(node: string, amount: number): void {
    addTo(this.#onNode, node, amount);
    this.#addToDomains(this.#labelsOf(node), amount);
  }

  relabelled(node: string, before: Labels | undefined, after: Labels | undefined): void {
    const amount = this.on(node);
    if (amount === 0) return;
    this.#addToDomains(before, -amount);
    this.#addToDomains(after, amount);
  }

  #addToDomains(labels: Labels | undefined, amount: number): void {
    for (const [key, counts] of this.#byKey) {
      const value = labels?.[key];
      if (value !== undefined) addTo(counts, value, amount);
    }
  }
}
