import type { Container, PodSpec } from '../types/core-v1.ts';

/** The fields of a pod's spec that hold containers, in the same order as kube-apiserver. */
export const containerLists = ['initContainers', 'containers', 'ephemeralContainers'] as const;

export const allContainers = ({ spec }: { readonly spec?: PodSpec }): Container[] =>
  containerLists.flatMap((list): Container[] => spec?.[list] ?? []);

/** Returns all containers of a pod with their paths. */
export function containersOf(spec: PodSpec, path: string): readonly (readonly [container: Container, path: string])[] {
  return containerLists.flatMap((list) =>
    (spec[list] ?? []).map((container, i) => [container, `${path}.${list}[${i}]`] as const),
  );
}
