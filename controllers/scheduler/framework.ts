import type { HostPort } from '../../api/pods/host-ports.ts';
import type { LabelMatcher, Labels } from '../../api/meta/labels.ts';
import type { Amounts } from '../../api/pods/pod-resources.ts';
import type { Node, Pod } from '../../api/types/core-v1.ts';
import type { PodGroup } from '../../api/types/scheduling-v1beta1.ts';
import type { AffinityTerm } from './affinity-terms.ts';
import type { ClusterDevices } from './devices/cluster-devices.ts';
import type { PodQuery, PodTraits } from './pod-query.ts';
import type { StorageListers } from './pod-volumes.ts';
import type { TopologyCounts } from './cache/topology-counts.ts';

/** An affinity term, with the number of pods that declare it, per node and per topology domain. */
export interface StatedTerm extends AffinityTerm {
  readonly counts: TopologyCounts;
}

/** A pod with precomputed values for the plugins. */
export interface PodInfo {
  readonly pod: Pod;
  /** namespace/name */
  readonly key: string;
  readonly requests: Amounts;
  /** like `requests`, but assumes Kubernetes' defaults where a container has no CPU or memory request */
  readonly assumedRequests: Amounts;
  readonly hostPorts: readonly HostPort[];
  readonly traits: PodTraits;
  /** the pod's affinity and anti-affinity terms */
  readonly terms: readonly AffinityTerm[];
}

/** A node with its bound and assumed pods. `requested` and `assumedRequested` are always the sums over `pods`. */
export interface NodeInfo {
  readonly node: Node;
  readonly name: string;
  /** has no inherited keys, so plugins can index it with any topology key */
  readonly labels: Readonly<Record<string, string>>;
  readonly allocatable: Amounts;
  readonly requested: Readonly<Record<string, number>>;
  readonly assumedRequested: Readonly<Record<string, number>>;
  readonly pods: ReadonlyMap<string, PodInfo>;
  /** true if the node has pods whose priority is below `priority` */
  hasPodsBelow(priority: number): boolean;
}

/** A view of the cluster. It does not change during a scheduling decision. */
export interface ClusterView {
  readonly nodes: readonly NodeInfo[];
  nodeNamed(name: string): NodeInfo | undefined;
  /** counts the matching pods by node and by topology domain */
  count(query: PodQuery): TopologyCounts;
  /** the affinity terms that other pods declare and that select `pod` */
  termsAbout(pod: PodInfo): readonly StatedTerm[];
  /** the combined selector of the pod's Services and owner, for default topology spreading; undefined if it has none */
  spreadSelector(pod: Pod): LabelMatcher | undefined;
  namespaceLabels(namespace: string): Labels;
  /** the PodGroup that a pod belongs to; undefined if it has none, or if the group does not exist */
  groupOf(pod: PodInfo): PodGroup | undefined;
  /** the already scheduled pods of a PodGroup, which is given as `namespace/name` */
  scheduledIn(group: string): readonly PodInfo[];
  /** the node of a scheduled pod */
  nodeOf(pod: PodInfo): NodeInfo | undefined;
  readonly storage: StorageListers;
  readonly devices: ClusterDevices;
}

/**
 * A plugin filters nodes, scores them, or both. `prepare…` runs once per pod and returns the state for the per-node
 * calls. If it returns undefined, the plugin is skipped for this pod, and gets no `update` calls either.
 */
export interface FilterPlugin<S = unknown> {
  readonly name: string;
  prepareFilter(pod: PodInfo, view: ClusterView): S | undefined;
  /** if the plugin refuses the pod on every node, returns the reason */
  refusesAll?(state: S): string | undefined;
  /** limits the candidate nodes to these names; undefined for no limit */
  onlyNodes?(state: S): ReadonlySet<string> | undefined;
  /** why the pod cannot run on the node, worded as in Kubernetes; undefined if it can */
  filter(state: S, node: NodeInfo): string | readonly string[] | undefined;
  /** For plugins that look at other pods: true if the plugin would refuse this node even after evictions. */
  isUnresolvable?(state: S, node: NodeInfo): boolean;
  /**
   * Updates the state when another pod is added to the node (1) or removed from it (-1).
   * Optional for plugins that ignore other pods.
   */
  update?(state: S, node: NodeInfo, other: PodInfo, sign: 1 | -1): void;
  /** the changes that may make a pod schedulable after this plugin refused it */
  readonly wakenBy: readonly ClusterChange[];
  /**
   * True if adding or removing `other` might make `refused` schedulable. If a plugin lacks this method, every pod
   * change in `wakenBy` requeues the refused pod.
   */
  isHelpedBy?(refused: PodInfo, other: PodInfo, view: ClusterView): boolean;
}
export interface ScorePlugin<S = unknown> {
  readonly name: string;
  readonly weight: number;
  prepareScore(pod: PodInfo, view: ClusterView, feasible: readonly NodeInfo[]): S | undefined;
  score(state: S, node: NodeInfo): number;
  /** scales the scores to 0..scoreMax; a plugin may omit it if its scores are already in that range */
  normalize?(state: S, scores: number[], nodes: readonly NodeInfo[]): void;
}

export type ClusterChange =
  | 'node-added'
  | 'node-changed'
  | 'node-removed'
  | 'pod-added'
  /** also reported when a pod finishes or lowers its requests */
  | 'pod-removed'
  | 'storage-changed'
  /** a ResourceClaim, DeviceClass, ResourceSlice or DeviceTaintRule has changed */
  | 'devices-changed'
  | 'namespace-changed';

export interface ClusterEvent {
  readonly change: ClusterChange;
  /** the added or removed pod; absent if the event is not about a specific pod */
  readonly pod?: PodInfo;
}

export const scoreMax = 100;

/** Scales scores so that the highest becomes scoreMax. `reverse` is for plugins where less is better. */
export function normalizeByMax(scores: number[], reverse = false): void {
  const max = Math.max(0, ...scores);
  scores.forEach((score, i) => {
    const scaled = max === 0 ? 0 : Math.floor((score * scoreMax) / max);
    scores[i] = reverse ? scoreMax - scaled : scaled;
  });
}
