/** Rules of PodGroups: https://kubernetes.io/docs/concepts/workloads/podgroup-api/ */
import { goQuote } from '../../../api/meta/go-text.ts';
import { entryWithoutClaim } from '../../../api/pods/pod-resource-claims.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { PodGroup } from '../../../api/types/scheduling-v1beta1.ts';
import { priorityOf } from './node-pods.ts';

/** `namespace/name` of the pod's group; undefined if it has none */
export function groupKeyOf({ metadata, spec }: Pod): string | undefined {
  const name = spec?.schedulingGroup?.podGroupName;
  return name === undefined ? undefined : `${metadata?.namespace}/${name}`;
}

export const isPodGroup = (object: Pod | PodGroup): object is PodGroup =>
  object.spec !== undefined && 'schedulingPolicy' in object.spec;

/** How many of the group's pods the scheduler must find nodes for before it binds any of them. */
export const minCountOf = ({ spec }: PodGroup): number => spec.schedulingPolicy.gang?.minCount ?? 1;

/**
 * True if the pod has a scheduling gate, or a claim that the controller has not yet created from its template. The
 * scheduler neither schedules such a pod nor updates its status.
 */
export const isGated = (pod: Pod): boolean =>
  (pod.spec?.schedulingGates?.length ?? 0) > 0 || entryWithoutClaim(pod) !== undefined;

/**
 * True if the group is ready for scheduling: it has waiting pods, none of them is gated, and the waiting and the
 * scheduled pods together number at least `minCount`.
 */
export const isGroupReady = (group: PodGroup, waiting: readonly Pod[], scheduled: number): boolean =>
  waiting.length > 0 && waiting.length + scheduled >= minCountOf(group) && !waiting.some(isGated);

const policyOf = ({ spec }: Pod): string => spec?.preemptionPolicy ?? 'PreemptLowerPriority';

/**
 * Returns why the pods cannot be scheduled together, as Kubernetes' message; undefined if they can. `pods` includes the
 * group's pods that already have a node.
 */
export function groupFault(group: PodGroup, pods: readonly Pod[]): string | undefined {
  const all = 'all pods in a single pod group should have the same';
  const [first] = pods;
  if (first === undefined) return undefined;
  const priority = group.spec.priority ?? 0;
  for (const pod of pods) {
    const name = pod.spec?.schedulerName ?? '';
    const firstName = first.spec?.schedulerName ?? '';
    if (name !== firstName) return `${all} .spec.schedulerName set, got: ${goQuote(name)} and ${goQuote(firstName)}`;
    if (priorityOf(pod) !== priority)
      return `${all} priority as the pod group's priority, got ${priorityOf(pod)} and ${priority}`;
    if (policyOf(pod) !== policyOf(first))
      return `${all} preemption policy, got ${policyOf(pod)} and ${policyOf(first)}`;
  }
  return undefined;
}
