import type { Container, ContainerStatus, Pod, PodSpec } from '../types/core-v1.ts';
import { isSidecar } from './restart-policy.ts';

/** The fields of a pod's spec that hold containers, in the same order as kube-apiserver. */
export const containerLists = ['initContainers', 'containers', 'ephemeralContainers'] as const;

export const allContainers = ({ spec }: { readonly spec?: PodSpec }): Container[] =>
  containerLists.flatMap((list): Container[] => spec?.[list] ?? []);

/** Returns the containers that run as long as the pod does: its main containers, then its sidecars. */
export const mainAndSidecars = ({ spec }: Pod): Container[] =>
  (spec?.containers ?? []).concat(spec?.initContainers?.filter(isSidecar) ?? []);

/** Finds a main or init container. It ignores ephemeral ones. */
export const containerNamed = ({ spec }: Pod, name: string): Container | undefined =>
  spec?.containers?.find((each) => each.name === name) ?? spec?.initContainers?.find((each) => each.name === name);

export const allContainerStatuses = ({ status = {} }: Pod): ContainerStatus[] =>
  [status.initContainerStatuses, status.containerStatuses, status.ephemeralContainerStatuses].flatMap(
    (all) => all ?? [],
  );

export function sidecarStatuses({ spec, status }: Pod): ContainerStatus[] {
  const names = spec?.initContainers?.filter(isSidecar).map(({ name }) => name) ?? [];
  return status?.initContainerStatuses?.filter(({ name }) => names.includes(name)) ?? [];
}

/** Returns all containers of a pod with their paths. */
export function containersOf(spec: PodSpec, path: string): readonly (readonly [container: Container, path: string])[] {
  return containerLists.flatMap((list) =>
    (spec[list] ?? []).map((container, i) => [container, `${path}.${list}[${i}]`] as const),
  );
}

/** Returns a pod's main containers, then its init containers. */
export const mainAndInit = (spec: PodSpec | undefined): Container[] => [
  ...(spec?.containers ?? []),
  ...(spec?.initContainers ?? []),
];
