import { lookupTable } from '../../../base/lookup-table.ts';
import { amountsOf } from '../../../api/pods/pod-resources.ts';
import type { Node, Pod } from '../../../api/types/core-v1.ts';
import type { NodeInfo, PodInfo } from '../framework.ts';

export const priorityOf = ({ spec }: Pod): number => spec?.priority ?? 0;

/** A node and its pods, which can be added and removed. */
export class NodePods implements NodeInfo {
  node: Node = {};
  labels = lookupTable<string>({});
  allocatable: Record<string, number> = {};
  readonly name: string;
  readonly requested: Record<string, number> = {};
  readonly assumedRequested: Record<string, number> = {};
  readonly pods = new Map<string, PodInfo>();
  /** the number of pods by priority */
  readonly #priorities = new Map<number, number>();

  constructor(name: string) {
    this.name = name;
  }

  /** Copies a node, so that pods can be added to or removed from the copy for a simulation. */
  static copyOf(node: NodeInfo): NodePods {
    const copy = new NodePods(node.name);
    copy.node = node.node;
    copy.labels = node.labels;
    copy.allocatable = node.allocatable;
    for (const pod of node.pods.values()) copy.add(pod);
    return copy;
  }

  setNode(node: Node): void {
    this.node = node;
    this.labels = lookupTable(node.metadata?.labels ?? {});
    this.allocatable = amountsOf(node.status?.allocatable ?? node.status?.capacity);
  }

  hasPodsBelow(priority: number): boolean {
    for (const each of this.#priorities.keys()) if (each < priority) return true;
    return false;
  }

  add(info: PodInfo): void {
    this.pods.set(info.pod.metadata?.uid ?? '', info);
    this.#count(info, 1);
  }

  remove(info: PodInfo): void {
    if (this.pods.delete(info.pod.metadata?.uid ?? '')) this.#count(info, -1);
  }

  #count(info: PodInfo, sign: 1 | -1): void {
    this.#addTo(this.requested, 'requests', info, sign);
    this.#addTo(this.assumedRequested, 'assumedRequests', info, sign);
    const priority = priorityOf(info.pod);
    const count = (this.#priorities.get(priority) ?? 0) + sign;
    if (count === 0) this.#priorities.delete(priority);
    else this.#priorities.set(priority, count);
  }

  #addTo(sums: Record<string, number>, field: 'requests' | 'assumedRequests', info: PodInfo, sign: 1 | -1): void {
    for (const name in info[field]) {
      const before = sums[name] ?? 0;
      // a huge request has rounded the others away, so subtracting it would not bring them back
      sums[name] =
        before > Number.MAX_SAFE_INTEGER
          ? this.pods.values().reduce((sum, pod) => sum + (pod[field][name] ?? 0), 0)
          : before + sign * (info[field][name] ?? 0);
    }
  }
}
