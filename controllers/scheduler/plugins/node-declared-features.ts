import { mayRestartAllContainers } from '../../../api/pods/restart-policy.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { FilterPlugin } from '../framework.ts';

/** Returns the features that the pod needs and that only newer kubelets have. */
export function neededFeaturesOf(pod: Pod): string[] {
  const needs: Readonly<Record<string, boolean>> = {
    RestartAllContainersOnContainerExits: mayRestartAllContainers(pod.spec),
    UserNamespacesHostNetworkSupport: pod.spec?.hostNetwork === true && pod.spec.hostUsers === false,
  };
  return Object.keys(needs).filter((name) => needs[name]);
}

/** Accepts nodes that declare the features that the pod needs. */
export const nodeDeclaredFeatures: FilterPlugin<readonly string[]> = {
  name: 'NodeDeclaredFeatures',
  wakenBy: ['node-added', 'node-changed'],
  prepareFilter({ pod }) {
    const needed = neededFeaturesOf(pod);
    return needed.length === 0 ? undefined : needed;
  },
  filter(needed, { node }) {
    const declared = node.status?.declaredFeatures ?? [];
    return needed.every((name) => declared.includes(name)) ? undefined : "node(s) didn't match Pod's required features";
  },
};
