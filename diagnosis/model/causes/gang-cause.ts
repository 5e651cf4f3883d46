import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { PodGroup } from '../../../api/types/scheduling-v1beta1.ts';
import { conditionOf, type AnyObject } from '../object.ts';
import { guess, warning, type Cause } from './cause.ts';
import { kindIds, listOf, missingCause, nameOf, namespaceOf, uidOf, type ClusterView } from './cluster-view.ts';

/** Matches the scheduler's message for a pod that was refused only because other pods of its group do not fit. */
const groupRefusal = /^(pod group is unschedulable|minCount \(\d+\) cannot be satisfied)/;

const groupNameOf = ({ spec }: Pod): string | undefined => spec?.schedulingGroup?.podGroupName;
const isGated = ({ spec }: Pod): boolean => (spec?.schedulingGates ?? []).length > 0;

/** Returns the scheduler's reason for refusing a pod, without its notes on preemption. */
export function refusalOf(pod: Pod): string | undefined {
  const scheduled = conditionOf(pod as AnyObject, 'PodScheduled');
  if (scheduled?.status !== 'False') return undefined;
  return (scheduled.message ?? '').replace(/(, pod group |\s*(no new claims to deallocate, )?)preemption:.*$/s, '');
}

function fitsNowhere(pod: Pod): boolean {
  const refusal = refusalOf(pod);
  return refusal !== undefined && !groupRefusal.test(refusal);
}

/** Returns a cause if a pod has no node because of its PodGroup or the group's other pods. */
export function gangCause(pod: Pod, cluster: ClusterView): Cause | undefined {
  const name = groupNameOf(pod);
  if (name === undefined) return undefined;
  const namespace = namespaceOf(pod);
  const field = 'spec.schedulingGroup.podGroupName';
  const group = cluster.get<PodGroup>(kindIds.PodGroup, namespace, name);
  if (!cluster.knows(kindIds.PodGroup, namespace)) {
    const refusal = refusalOf(pod);
    return warning(
      `waits for the PodGroup ${name}, which cannot be read`,
      `The API does not serve PodGroups, or you may not list them.${refusal ? ` The scheduler last said: ${refusal}` : ''}`,
      guess(
        'Turn gang scheduling on again (docs/guides/gang-scheduling.md), or create the pod without schedulingGroup.',
      ),
      { field },
    );
  }
  if (group === undefined) return missingCause('cannot start', { kind: 'PodGroup', namespace, name, field }, cluster);
  if (fitsNowhere(pod)) return undefined;
  const { count, blocker } = cluster.cached('pods', `group ${namespace}/${name}`, () => {
    const members = listOf<Pod>(cluster, 'pods', namespace).filter(
      (each) => groupNameOf(each) === name && !isPodFinished(each),
    );
    return { count: members.length, blocker: members.find(isGated) ?? members.find(fitsNowhere) };
  });
  const minCount = group.spec.schedulingPolicy.gang?.minCount ?? 1;
  if (count < minCount) {
    return warning(
      `waits for more pods of the PodGroup ${name}`,
      `The group needs ${minCount} pods at once, and has ${count}.`,
      "Create the other pods, or lower the group's minCount.",
      { field },
    );
  }
  if (blocker === undefined) return undefined;
  return warning(
    `waits for another pod of the PodGroup ${name}`,
    `The pods of the group start together, and ${nameOf(blocker)} gets no node.`,
    `Find out why ${nameOf(blocker)} gets no node.`,
    { follows: [uidOf(blocker)] },
  );
}
