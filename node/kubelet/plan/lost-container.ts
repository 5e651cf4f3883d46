import { isOfSimulatedRuntime } from '../../../api/extensions/simulated-runtime.ts';
import { mayRestartAllContainers, restartsOnExit } from '../../../api/pods/restart-policy.ts';
import type { Container, ContainerStatus, Pod } from '../../../api/types/core-v1.ts';
import { newestOf, unknownEnd, type ObservedPod } from './observed-pod.ts';

/**
 * Returns the status of a main or ephemeral container that the runtime has lost, if it must not run again. The runtime
 * of a copied or restored cluster has no containers, so only the pod's status shows which of them have run.
 */
export function finalStatusOfLost(
  { pod: { spec, status }, observed }: { readonly pod: Pod; readonly observed: ObservedPod },
  container: Container,
): ContainerStatus | undefined {
  if (newestOf(observed, container.name) !== undefined) return undefined;
  // a simulated run has done no work, so the container runs again when its pod moves to a real runtime
  const hasRun = ({ name, containerID = '' }: ContainerStatus): boolean =>
    name === container.name && !isOfSimulatedRuntime(containerID);
  const ephemeral = status?.ephemeralContainerStatuses?.find(hasRun);
  if (ephemeral?.state?.running) {
    const terminated = { ...unknownEnd, ...ephemeral.state.running };
    return { ...ephemeral, state: { terminated } };
  }
  if (ephemeral?.state?.terminated) return ephemeral;
  const main = status?.containerStatuses?.find(hasRun);
  const exitCode = main?.state?.terminated?.exitCode;
  if (exitCode === undefined || restartsOnExit(container, spec, exitCode)) return undefined;
  return mayRestartAllContainers(spec) ? undefined : main;
}
