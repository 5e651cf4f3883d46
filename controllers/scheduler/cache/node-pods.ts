import { lookupTable } from '../../../base/lookup-table.ts';
import { amountsOf } from '../../../api/pods/pod-resources.ts';
import type { Node, Pod } from '../../../api/types/core-v1.ts';
import type { NodeInfo, PodInfo } from '../framework.ts';

export const priorityOf = ({ spec }: Pod): number => spec?.priority ?? 0;

function addTo(sums: Record<string, number>, amounts: Readonly<Record<string, number>>, sign: 1 | -1): void {
  for (const name in amounts) sums[name] = (sums[name] ?? 0) + sign * (amounts[name] ?? 0);
}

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
    addTo(this.requested, info.requests, sign);
    addTo(this.assumedRequested, info.assumedRequests, sign);
    const priority = priorityOf(info.pod);
    const count = (this.#priorities.get(priority) ?? 0) + sign;
    if (count === 0) this.#priorities.delete(priority);
    else this.#priorities.set(priority, count);
  }
}
