import type { Container, PodSpec } from '../types/core-v1.ts';

/** Returns all containers of a pod with their paths, in a real server's order. */
export function containersOf(spec: PodSpec, path: string): readonly (readonly [container: Container, path: string])[] {
  return (['initContainers', 'containers', 'ephemeralContainers'] as const).flatMap((list) =>
    (spec[list] ?? []).map((container, i) => [container, `${path}.${list}[${i}]`] as const),
  );
}

/** Returns the same containers without their paths. */
export const allContainers = ({ spec }: { readonly spec?: PodSpec }): Container[] => [
  ...(spec?.initContainers ?? []),
  ...(spec?.containers ?? []),
  ...(spec?.ephemeralContainers ?? []),
];
