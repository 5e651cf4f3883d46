import { everything, matcherOf, matcherOfSelector, matcherOfSet } from '../../../api/meta/labels.ts';
import type { LabelMatcher, Labels } from '../../../api/meta/labels.ts';
import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { Amounts } from '../../../api/pods/pod-resources.ts';
import type { Node, Pod } from '../../../api/types/core-v1.ts';
import type { PodGroup } from '../../../api/types/scheduling-v1beta1.ts';
import { controllerOf } from '../../../client/types.ts';
import type { ClusterListers } from './cluster-listers.ts';
import { ClusterDevices } from '../devices/cluster-devices.ts';
import { systemClock, type Clock } from '../../../base/clock.ts';
import type { ClusterEvent, ClusterView, NodeInfo, PodInfo, StatedTerm } from '../framework.ts';
import { NodePods } from './node-pods.ts';
import { groupKeyOf } from './pod-groups.ts';
import { PodIndex } from './pod-index.ts';
import { podInfoOf } from './pod-info.ts';
import type { PodQuery } from '../pod-query.ts';
import type { StorageListers } from '../pod-volumes.ts';
import type { TopologyCounts } from './topology-counts.ts';

const needsLess = (before: Amounts, after: Amounts): boolean =>
  Object.entries(before).some(([name, amount]) => amount > (after[name] ?? 0));

/**
 * All nodes with their pods. A pod that is being bound is "assumed": it counts on its node before the API server
 * reports it, so that the next decision includes it. `forget` undoes that if the binding fails.
 * Invariant: a pod (by uid) is on at most one node.
 */
export class ClusterCache implements ClusterView {
  readonly #nodes = new Map<string, NodePods>();
  /** the node of each bound or assumed pod, by uid */
  readonly #placed = new Map<string, string>();
  readonly #assumed = new Set<string>();
  /** bound and assumed pods, by their PodGroup and uid */
  readonly #groups = new Map<string, Map<string, PodInfo>>();
  readonly #listers: ClusterListers;
  readonly #index: PodIndex;
  readonly devices: ClusterDevices;
  #list: NodeInfo[] | undefined;
  #version = 0;

  constructor(listers: ClusterListers, clock: Clock = systemClock) {
    this.#listers = listers;
    this.devices = new ClusterDevices(listers, clock);
    this.#index = new PodIndex((namespace) => this.namespaceLabels(namespace));
  }

  /** a number that changes whenever a node, a scheduled pod or a namespace changes */
  get version(): number {
    return this.#version;
  }

  get storage(): StorageListers {
    return this.#listers;
  }

  get nodes(): readonly NodeInfo[] {
    this.#list ??= [...this.#nodes.values()].filter(({ node }) => node.metadata !== undefined);
    return this.#list;
  }

  nodeNamed(name: string): NodeInfo | undefined {
    const info = this.#nodes.get(name);
    return info?.node.metadata === undefined ? undefined : info;
  }

  count(query: PodQuery): TopologyCounts {
    return this.#index.count(query);
  }

  termsAbout(pod: PodInfo): readonly StatedTerm[] {
    return this.#index.termsAbout(pod);
  }

  groupOf({ pod }: PodInfo): PodGroup | undefined {
    const name = pod.spec?.schedulingGroup?.podGroupName;
    return name === undefined ? undefined : this.#listers.podGroups.get(name, pod.metadata?.namespace);
  }

  scheduledIn(group: string): PodInfo[] {
    return [...(this.#groups.get(group)?.values() ?? [])];
  }

  nodeOf({ pod }: PodInfo): NodeInfo | undefined {
    return this.nodeNamed(this.#placed.get(pod.metadata?.uid ?? '') ?? '');
  }

  setNode(node: Node): void {
    const info = this.#nodeInfo(node.metadata?.name ?? '');
    if (info.node.metadata === undefined) this.#list = undefined;
    info.setNode(node);
    this.#index.setNodeLabels(info.name, info.labels);
    this.#version++;
  }

  removeNode(name: string): void {
    const info = this.#nodes.get(name);
    if (info === undefined) return;
    // keep a deleted node's entry while it has pods: the pods' delete events arrive later, or a node with the same name
    // may be created
    if (info.pods.size === 0) this.#nodes.delete(name);
    else info.setNode({});
    this.#index.setNodeLabels(name, undefined);
    this.#list = undefined;
    this.#version++;
  }

  /** Adds or updates a bound pod from the API server. Returns the events that may make pending pods schedulable. */
  setPod(pod: Pod): readonly ClusterEvent[] {
    const uid = pod.metadata?.uid ?? '';
    const wasAssumed = this.#assumed.has(uid);
    const before = this.removePod(uid);
    const removed = before === undefined ? [] : [{ change: 'pod-removed', pod: before } as const];
    if (isPodFinished(pod)) return removed;
    const after = this.#place(pod, pod.spec?.nodeName ?? '');
    const added = { change: 'pod-added', pod: after } as const;
    if (before === undefined || wasAssumed) return [added];
    if (before.traits.id !== after.traits.id) return [...removed, added];
    return needsLess(before.requests, after.requests) ? removed : [];
  }

  removePod(uid: string): PodInfo | undefined {
    const name = this.#placed.get(uid);
    const info = name === undefined ? undefined : this.#nodes.get(name);
    const pod = info?.pods.get(uid);
    this.#placed.delete(uid);
    this.#assumed.delete(uid);
    if (!info || !pod) return undefined;
    info.remove(pod);
    this.#index.remove(pod, info.name);
    this.#leaveGroup(pod);
    this.#version++;
    if (info.pods.size === 0 && info.node.metadata === undefined) this.#nodes.delete(info.name);
    return pod;
  }

  /** Removes a pod temporarily, for a dry run. The returned function puts it back. */
  lift({ pod }: PodInfo): () => void {
    const uid = pod.metadata?.uid ?? '';
    const node = this.#placed.get(uid) ?? '';
    const wasAssumed = this.#assumed.has(uid);
    this.removePod(uid);
    return () => {
      this.#place(pod, node);
      if (wasAssumed) this.#assumed.add(uid);
    };
  }

  assume(pod: Pod, node: string): void {
    const uid = pod.metadata?.uid ?? '';
    this.removePod(uid);
    this.#place(pod, node);
    this.#assumed.add(uid);
  }

  /** Removes an assumed pod and returns it; undefined if it was not assumed. */
  forget(uid: string): PodInfo | undefined {
    return this.#assumed.has(uid) ? this.removePod(uid) : undefined;
  }

  isAssumed(uid: string): boolean {
    return this.#assumed.has(uid);
  }

  /** Call it when a namespace appears, disappears or changes its labels. */
  namespaceChanged(): void {
    this.#index.namespaceChanged();
    this.#version++;
  }

  namespaceLabels(namespace: string): Labels {
    return this.#listers.namespaces.get(namespace)?.metadata?.labels ?? {};
  }

  #selectorOfOwner(pod: Pod): LabelMatcher | undefined {
    const { apiVersion, kind, name = '' } = controllerOf(pod) ?? {};
    const { replicationControllers, replicaSets, statefulSets } = this.#listers;
    if (apiVersion === 'v1' && kind === 'ReplicationController') {
      const selector = replicationControllers.get(name, pod.metadata?.namespace)?.spec?.selector;
      return selector && matcherOfSet(selector);
    }
    if (apiVersion !== 'apps/v1' || (kind !== 'ReplicaSet' && kind !== 'StatefulSet')) return undefined;
    const owner = (kind === 'ReplicaSet' ? replicaSets : statefulSets).get(name, pod.metadata?.namespace);
    return owner && matcherOfSelector(owner.spec?.selector);
  }

  /** Combines the selector of the pod's owner with the selectors of all Services that select the pod. */
  spreadSelector(pod: Pod): LabelMatcher | undefined {
    const labels = pod.metadata?.labels ?? {};
    const matchers: LabelMatcher[] = [];
    for (const service of this.#listers.services.list(pod.metadata?.namespace)) {
      const selector = service.spec?.selector ?? {};
      if (Object.keys(selector).length === 0) continue;
      const matcher = matcherOfSet(selector);
      if (matcher.matches(labels)) matchers.push(matcher);
    }
    const owned = this.#selectorOfOwner(pod);
    if (owned) matchers.push(owned);
    const requirements = matchers.flatMap((matcher) => matcher.requirements);
    return requirements.length === 0 ? everything : matcherOf(requirements);
  }

  #place(pod: Pod, name: string): PodInfo {
    const uid = pod.metadata?.uid ?? '';
    const info = this.#nodeInfo(name);
    const podInfo = podInfoOf(pod);
    info.add(podInfo);
    this.#index.add(podInfo, name);
    this.#version++;
    this.#placed.set(uid, name);
    const group = groupKeyOf(pod);
    if (group !== undefined) this.#groups.getOrInsertComputed(group, () => new Map()).set(uid, podInfo);
    return podInfo;
  }

  #leaveGroup({ pod }: PodInfo): void {
    const group = groupKeyOf(pod);
    if (group === undefined) return;
    const members = this.#groups.get(group);
    members?.delete(pod.metadata?.uid ?? '');
    if (members?.size === 0) this.#groups.delete(group);
  }

  /** A pod's event may arrive before its node's. The node then gets a placeholder entry, which is not schedulable. */
  #nodeInfo(name: string): NodePods {
    const known = this.#nodes.get(name);
    if (known) return known;
    const info = new NodePods(name);
    this.#nodes.set(name, info);
    return info;
  }
}
