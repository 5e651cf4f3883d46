import { deepEqual } from '../../../api/meta/deep-equal.ts';
import type { StatefulSet } from '../../../api/types/apps-v1.ts';
import type { Pod, PodTemplateSpec } from '../../../api/types/core-v1.ts';
import type { Cause } from './cause.ts';
import { builtInOwner, kindIds, nameOf, namespaceOf, type ClusterView } from './cluster-view.ts';
import { containersIn } from './spec-references.ts';

const valueAt = (object: unknown, path: string): unknown =>
  path.split('.').reduce((value, key) => (value as Record<string, unknown> | undefined)?.[key], object);

/** Container fields that a pod usually copies from its template, unchanged by admission or the controller. */
const programFields = ['image', 'command', 'args', 'env', 'envFrom', 'workingDir', 'securityContext'];

/** True if the template differs from the pod in the field or container that the diagnosis found to be faulty. */
function isChanged({ field, log }: Cause, pod: Pod, template: PodTemplateSpec): boolean {
  const blamed = field ?? containersIn(pod.spec).find(([{ name }]) => name === log?.container)?.[1];
  if (blamed === undefined) return false;
  const paths = /ontainers\.\d+$/.test(blamed) ? programFields.map((name) => `${blamed}.${name}`) : [blamed];
  // compare volumes by content: the StatefulSet controller puts the volumes of claims first, so indexes differ between
  // pod and template
  if (/^spec\.volumes\.\d+$/.test(blamed))
    return !template.spec?.volumes?.some((volume) => deepEqual(volume, valueAt(pod, blamed)));
  return paths.some((path) => !deepEqual(valueAt(pod, path), valueAt(template, path)));
}

/**
 * If a StatefulSet's pod was created from an outdated template, adds the advice to delete the pod. A StatefulSet does
 * not replace a pod that is not ready, even after the template was corrected.
 */
export function withOutdatedAdvice(cause: Cause, pod: Pod, cluster: ClusterView): Cause {
  const owner = builtInOwner(pod, 'StatefulSet');
  const { spec, status } = (owner && cluster.get<StatefulSet>(kindIds.StatefulSet, namespaceOf(pod), owner.name)) ?? {};
  const wanted = status?.updateRevision;
  const isCurrent = !wanted || wanted === pod.metadata?.labels?.['controller-revision-hash'];
  if (spec === undefined || isCurrent || cause.level === 'good' || cause.follows !== undefined) return cause;
  const index = Number(/\d+$/.exec(nameOf(pod))?.[0]) - (spec.ordinals?.start ?? 0);
  const isHeld = index < (spec.updateStrategy?.rollingUpdate?.partition ?? 0);
  const command = `\`kubectl delete pod -n ${namespaceOf(pod)} ${nameOf(pod)}\``;
  const replace = `${isHeld ? `lower the partition to ${index} and ` : ''}delete the pod: ${command}.`;
  const why = `${cause.why} The pod has an older template, and a StatefulSet does not replace a pod that is not ready.`;
  const afterwards = `To try the current template, ${replace}`;
  if (!isChanged(cause, pod, spec.template))
    return { ...cause, why, advice: `${cause.advice} ${afterwards}`, lastAdvice: afterwards };
  return {
    ...cause,
    why,
    advice: `The failing part of the template has since changed. To apply the change, ${replace}`,
    field: undefined,
    isAdviceFinal: true,
  };
}
