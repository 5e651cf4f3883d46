/** Decides which containers restart after an exit: https://kep.k8s.io/5307, https://kep.k8s.io/5532 */
import type { Container, ContainerRestartRule, PodSpec } from '../types/core-v1.ts';

/**
 * An init container that always restarts is a sidecar. Do not pass a main container: it may have the same policy
 * without being a sidecar.
 */
export const isSidecar = (initContainer: Container): boolean => initContainer.restartPolicy === 'Always';

/** Returns the first rule that matches the exit code. Rules apply only if the container has its own restart policy. */
function restartRuleFor(container: Container, exitCode: number): ContainerRestartRule | undefined {
  if (container.restartPolicy === undefined) return undefined;
  return container.restartPolicyRules?.find(({ exitCodes }) => {
    const isListed = exitCodes?.values?.includes(exitCode) ?? false;
    return exitCodes?.operator === 'In' ? isListed : exitCodes?.operator === 'NotIn' && !isListed;
  });
}

/** The container's policy overrides the pod's. */
export const restartPolicyOf = (container: Container, spec: PodSpec | undefined): string =>
  container.restartPolicy ?? spec?.restartPolicy ?? 'Always';

/** Applies the rules first, then the container's policy, then the pod's. */
export function restartsOnExit(container: Container, spec: PodSpec | undefined, exitCode: number): boolean {
  if (restartRuleFor(container, exitCode) !== undefined) return true;
  const policy = restartPolicyOf(container, spec);
  return policy === 'Always' || (policy === 'OnFailure' && exitCode !== 0);
}

export const restartsAllContainers = (container: Container, exitCode: number): boolean =>
  restartRuleFor(container, exitCode)?.action === 'RestartAllContainers';

/** True if some container has a restart rule with the action RestartAllContainers. */
export const mayRestartAllContainers = (spec: PodSpec | undefined): boolean =>
  [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].some(({ restartPolicyRules }) =>
    restartPolicyRules?.some(({ action }) => action === 'RestartAllContainers'),
  );
