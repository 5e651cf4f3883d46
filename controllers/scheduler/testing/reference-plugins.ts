/** A reference implementation of InterPodAffinity and PodTopologySpread for tests. It scans all pods on each call. */
import { matcherOfSelector } from '../../../api/meta/labels.ts';
import { nodeMatchesPod } from '../../../api/pods/node-selection.ts';
import { untoleratedTaint } from '../../../api/pods/tolerations.ts';
import type { Node, Pod, PodAffinityTerm, TopologySpreadConstraint } from '../../../api/types/core-v1.ts';

export interface PlainCluster {
  readonly nodes: readonly Node[];
  /** the pods that have a spec.nodeName, including those whose node does not exist */
  readonly pods: readonly Pod[];
  readonly namespaceLabels: Readonly<Record<string, Record<string, string>>>;
}

const labelOf = (node: Node, key: string): string | undefined => node.metadata?.labels?.[key];

/** Returns each pod with its topology domain. Omits pods whose node does not exist or lacks the label `key`. */
const placed = ({ nodes, pods }: PlainCluster, key: string): { pod: Pod; domain: string }[] =>
  pods.flatMap((pod) => {
    const node = nodes.find(({ metadata }) => metadata?.name === pod.spec?.nodeName);
    const domain = node && labelOf(node, key);
    return domain === undefined ? [] : [{ pod, domain }];
  });

function termSelects(cluster: PlainCluster, owner: Pod, term: PodAffinityTerm, other: Pod): boolean {
  const own = owner.metadata?.labels ?? {};
  const labels = other.metadata?.labels ?? {};
  const namespace = other.metadata?.namespace ?? '';
  const names = term.namespaces ?? [];
  const isInScope =
    names.length === 0 && !term.namespaceSelector
      ? namespace === owner.metadata?.namespace
      : names.includes(namespace) ||
        (term.namespaceSelector !== undefined &&
          matcherOfSelector(term.namespaceSelector).matches(cluster.namespaceLabels[namespace] ?? {}));
  return (
    isInScope &&
    matcherOfSelector(term.labelSelector).matches(labels) &&
    (term.matchLabelKeys ?? []).every((key) => own[key] === undefined || own[key] === labels[key]) &&
    (term.mismatchLabelKeys ?? []).every((key) => own[key] === undefined || own[key] !== labels[key])
  );
}

const requiredOf = (pod: Pod, side: 'podAffinity' | 'podAntiAffinity'): readonly PodAffinityTerm[] =>
  pod.spec?.affinity?.[side]?.requiredDuringSchedulingIgnoredDuringExecution ?? [];

export function affinityRefusal(cluster: PlainCluster, pod: Pod, node: Node): string | undefined {
  const near = requiredOf(pod, 'podAffinity');
  const isNear = (other: Pod): boolean => near.every((term) => termSelects(cluster, pod, term, other));
  const withIt = (key: string): Pod[] =>
    placed(cluster, key)
      .filter(({ domain }) => domain === labelOf(node, key))
      .map((one) => one.pod);
  const isFirst =
    isNear(pod) && near.every(({ topologyKey }) => !placed(cluster, topologyKey).some((p) => isNear(p.pod)));
  if (near.some(({ topologyKey }) => labelOf(node, topologyKey) === undefined)) return 'affinity';
  if (!isFirst && near.some(({ topologyKey }) => !withIt(topologyKey).some(isNear))) return 'affinity';
  const isAvoided = (term: PodAffinityTerm): boolean =>
    withIt(term.topologyKey).some((other) => termSelects(cluster, pod, term, other));
  if (requiredOf(pod, 'podAntiAffinity').some(isAvoided)) return 'anti-affinity';
  const isRefused = cluster.pods.some((other) =>
    requiredOf(other, 'podAntiAffinity').some(
      (term) => termSelects(cluster, other, term, pod) && withIt(term.topologyKey).includes(other),
    ),
  );
  return isRefused ? 'existing' : undefined;
}

/** Returns the InterPodAffinity score before normalization. */
export function affinityScore(cluster: PlainCluster, pod: Pod, node: Node): number {
  const weightedTermsOf = (owner: Pod, withRequired: boolean): { term: PodAffinityTerm; weight: number }[] => {
    const preferred = (side: 'podAffinity' | 'podAntiAffinity', sign: number) =>
      (owner.spec?.affinity?.[side]?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map((one) => ({
        term: one.podAffinityTerm,
        weight: sign * one.weight,
      }));
    const required = requiredOf(owner, 'podAffinity').map((term) => ({ term, weight: 1 }));
    return [...preferred('podAffinity', 1), ...preferred('podAntiAffinity', -1), ...(withRequired ? required : [])];
  };
  let sum = 0;
  const add = (owner: Pod, meant: Pod, other: Pod): void => {
    for (const { term, weight } of weightedTermsOf(owner, owner === other)) {
      const isHere = placed(cluster, term.topologyKey).some(
        (one) => one.pod === other && one.domain === labelOf(node, term.topologyKey),
      );
      if (isHere && termSelects(cluster, owner, term, meant)) sum += weight;
    }
  };
  for (const other of cluster.pods) {
    add(pod, other, other);
    add(other, pod, other);
  }
  return sum;
}

/** True if `other` counts towards the spread constraint of `pod`. With an empty selector, only `pod` itself counts. */
function spreads(pod: Pod, constraint: TopologySpreadConstraint, other: Pod): boolean {
  const { namespace, deletionTimestamp, labels } = other.metadata ?? {};
  const isEmpty =
    matcherOfSelector(constraint.labelSelector).empty &&
    !constraint.matchLabelKeys?.some((key) => pod.metadata?.labels?.[key] !== undefined);
  if (isEmpty && other !== pod) return false;
  const isSame = (key: string): boolean =>
    pod.metadata?.labels?.[key] === undefined || pod.metadata.labels[key] === labels?.[key];
  return (
    namespace === pod.metadata?.namespace &&
    deletionTimestamp === undefined &&
    matcherOfSelector(constraint.labelSelector).matches(labels) &&
    (constraint.matchLabelKeys ?? []).every(isSame)
  );
}

const countsFor = (pod: Pod, constraint: TopologySpreadConstraint, node: Node): boolean =>
  (constraint.nodeAffinityPolicy === 'Ignore' || nodeMatchesPod(node, pod)) &&
  (constraint.nodeTaintsPolicy !== 'Honor' ||
    !untoleratedTaint(node.spec?.taints, pod.spec?.tolerations, ['NoSchedule', 'NoExecute']));

const on = (cluster: PlainCluster, nodes: readonly Node[]): Pod[] =>
  cluster.pods.filter((pod) => nodes.some(({ metadata }) => metadata?.name === pod.spec?.nodeName));

const constraintsOf = (pod: Pod, when: string): TopologySpreadConstraint[] =>
  (pod.spec?.topologySpreadConstraints ?? []).filter(({ whenUnsatisfiable }) => whenUnsatisfiable === when);

const hasKeys = (constraints: readonly TopologySpreadConstraint[], node: Node): boolean =>
  constraints.every(({ topologyKey }) => labelOf(node, topologyKey) !== undefined);

export function spreadRefusal(cluster: PlainCluster, pod: Pod, node: Node): string | undefined {
  const constraints = constraintsOf(pod, 'DoNotSchedule');
  for (const constraint of constraints) {
    const here = labelOf(node, constraint.topologyKey);
    if (here === undefined) return 'label';
    const counted = cluster.nodes.filter((one) => hasKeys(constraints, one) && countsFor(pod, constraint, one));
    const countIn = (domain: string): number =>
      on(
        cluster,
        counted.filter((one) => labelOf(one, constraint.topologyKey) === domain),
      ).filter((other) => spreads(pod, constraint, other)).length;
    const domains = new Set(counted.map((one) => labelOf(one, constraint.topologyKey) ?? ''));
    const isFew = domains.size < (constraint.minDomains ?? 1);
    const least = isFew ? 0 : Math.min(...[...domains].map(countIn));
    if (countIn(here) + (spreads(pod, constraint, pod) ? 1 : 0) - least > constraint.maxSkew) return 'skew';
  }
  return undefined;
}

/** Returns the PodTopologySpread score before normalization, assuming that all nodes are feasible. */
export function spreadScore(cluster: PlainCluster, pod: Pod, node: Node): number {
  const constraints = constraintsOf(pod, 'ScheduleAnyway');
  if (!hasKeys(constraints, node)) return 0;
  const scored = cluster.nodes.filter((one) => hasKeys(constraints, one));
  let sum = 0;
  for (const constraint of constraints) {
    const { topologyKey: key } = constraint;
    const isHost = key === 'kubernetes.io/hostname';
    const near = scored.filter((one) => labelOf(one, key) === labelOf(node, key));
    const counted = isHost ? [node] : near.filter((one) => countsFor(pod, constraint, one));
    const found = on(cluster, counted).filter((other) => spreads(pod, constraint, other)).length;
    const domains = isHost ? scored.length : new Set(scored.map((one) => labelOf(one, key))).size;
    sum += found * Math.log(domains + 2) + (constraint.maxSkew - 1);
  }
  return Math.round(sum);
}
