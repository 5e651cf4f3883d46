import { isSidecar } from '../../../api/pods/restart-policy.ts';
import type { Container, Pod } from '../../../api/types/core-v1.ts';
import { controllerOf } from '../../../api/meta/kube-object.ts';

const helmHookAnnotation = 'helm.sh/hook';

/**
 * True if something waits for this container to exit: the pod's other containers, a Job, or Helm. The simulated runtime
 * needs to know this, but CRI tells it nothing about init containers or owners. Helm's hook annotation counts only on a
 * pod without a controller, because a Deployment's long-running pods may have it too.
 */
export function runsToCompletion({ metadata, spec }: Pod, container: Container): boolean {
  if (spec?.initContainers?.some(({ name }) => name === container.name)) return !isSidecar(container);
  if (!spec?.containers.some(({ name }) => name === container.name)) return false;
  const owner = controllerOf({ metadata });
  if (owner === undefined) return metadata?.annotations?.[helmHookAnnotation] !== undefined;
  return owner.kind === 'Job' && owner.apiVersion.startsWith('batch/');
}
