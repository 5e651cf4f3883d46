import type { NodeInfo } from '../framework.ts';
import type { DomainCounts } from '../cache/topology-counts.ts';

/** The number of pods in each topology domain: the cached counts, adjusted for hypothetically added or removed pods. */
export class DomainTally {
  readonly key: string;
  readonly #counts: DomainCounts | undefined;
  #changes: Map<string, number> | undefined;

  constructor(key: string, counts?: DomainCounts) {
    this.key = key;
    this.#counts = counts;
  }

  /** the number of pods in the node's domain; 0 if the node lacks the label `key` */
  at(node: NodeInfo): number {
    const value = node.labels[this.key];
    if (value === undefined) return 0;
    return (this.#counts?.get(value) ?? 0) + (this.#changes?.get(value) ?? 0);
  }

  add(node: NodeInfo, amount: number): void {
    const value = node.labels[this.key];
    if (value === undefined) return;
    this.#changes ??= new Map();
    this.#changes.set(value, (this.#changes.get(value) ?? 0) + amount);
  }

  /** true if no domain has pods */
  get isEmpty(): boolean {
    let emptied = 0;
    for (const [value, change] of this.#changes ?? []) {
      const before = this.#counts?.get(value) ?? 0;
      if (before + change > 0) return false;
      if (before > 0) emptied++;
    }
    return emptied === (this.#counts?.size ?? 0);
  }
}
