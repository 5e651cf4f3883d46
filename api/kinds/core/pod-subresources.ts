import { keepMetadata } from '../../meta/keep-metadata.ts';
import { defaultPodLevelResources } from '../../pods/pod-level-resources.ts';
import type { Container, Pod, PodSpec } from '../../types/core-v1.ts';
import type { WriteContext } from '../write-context.ts';

const specOf = ({ spec }: Pod): PodSpec => spec ?? ({} as PodSpec);

/** For `/ephemeralcontainers`: takes the ephemeral containers from the request, and the rest of the spec from `old`. */
export function takeEphemeralContainers(object: Pod, old: Pod): void {
  const { ephemeralContainers } = specOf(object);
  const { ephemeralContainers: _, ...others } = specOf(old);
  object.spec = { ...others, ...(ephemeralContainers && { ephemeralContainers }) };
  keepMetadata(object, old);
}

/**
 * Returns the old containers with the new resources.
 * If the container names differ, it returns the new containers, which validation then refuses.
 */
function withResources(now: Container[] | undefined, before: Container[] | undefined): Container[] | undefined {
  if (now === undefined || before === undefined) return now;
  if (now.some(({ name }, i) => before[i]?.name !== name)) return now;
  return before.map((container, i) => {
    const { resources: _, resizePolicy: __, ...others } = container;
    const { resources, resizePolicy } = now[i] as Container;
    return { ...others, ...(resources && { resources }), ...(resizePolicy && { resizePolicy }) };
  });
}

/** For `/resize`: takes the container and pod resources from the request, and the rest of the spec from `old`. */
export function takeResources(object: Pod, old: Pod, { features }: WriteContext): void {
  const spec = specOf(object);
  const before = specOf(old);
  const length = (list: readonly unknown[] | undefined): number => list?.length ?? 0;
  const sameLength =
    length(spec.containers) === length(before.containers) &&
    length(spec.initContainers) === length(before.initContainers);
  if (sameLength) {
    const next: PodSpec = { ...before, containers: withResources(spec.containers, before.containers) ?? [] };
    const resizedInit = withResources(spec.initContainers, before.initContainers);
    if (resizedInit !== undefined) next.initContainers = resizedInit;
    const resources = spec.resources ?? before.resources;
    if (resources !== undefined) next.resources = { ...resources };
    if (features.has('PodLevelResourcesFixDefaulting')) defaultPodLevelResources(next, true);
    object.spec = next;
  }
  keepMetadata(object, old);
}
