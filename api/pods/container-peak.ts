/**
 * Adds up the resources of a pod's containers: as exact quantities for quotas, and as plain numbers for the scheduler.
 */
import { conditionOf } from '../meta/conditions.ts';
import type { Container, Pod } from '../types/core-v1.ts';
import { isSidecar } from './restart-policy.ts';

export type ResourceList = Readonly<Record<string, string>> | undefined;
export type ResourceField = 'requests' | 'limits';

export interface Arithmetic<T> {
  readonly zero: () => T;
  readonly parse: (list: ResourceList) => T;
  readonly sum: (a: T, b: T) => T;
  readonly max: (a: T, b: T) => T;
}

/**
 * Returns the peak demand of the containers. Init containers run one at a time, and then all main containers run
 * together. A sidecar runs alongside every container that starts after it.
 */
export function peakOf<T>({ spec }: Pod, arithmetic: Arithmetic<T>, listOf: (container: Container) => ResourceList): T {
  const { zero, parse, sum, max } = arithmetic;
  let main = zero();
  for (const container of spec?.containers ?? []) main = sum(main, parse(listOf(container)));
  let sidecars = zero();
  let starting = zero();
  for (const container of spec?.initContainers ?? []) {
    const own = parse(listOf(container));
    if (isSidecar(container)) sidecars = sum(sidecars, own);
    else starting = max(starting, sum(own, sidecars));
  }
  return max(sum(main, sidecars), starting);
}

export const isResizeInfeasible = (pod: Pod): boolean => conditionOf(pod, 'PodResizePending')?.reason === 'Infeasible';

export const statusesByName = ({ status }: Pod) =>
  new Map(
    [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])].map((own) => [own.name, own]),
  );

/**
 * Returns the maximum of `peakOf` for the desired, the allocated and the actual resources, which differ during a
 * resize. The desired resources are ignored if the node has found the resize infeasible.
 */
export function heldPeakOf<T>(pod: Pod, arithmetic: Arithmetic<T>, field: ResourceField): T {
  const statuses = statusesByName(pod);
  const isInfeasible = isResizeInfeasible(pod);
  const wanted = ({ resources }: Container) => (isInfeasible ? undefined : resources?.[field]);
  const allocated = (container: Container) =>
    (field === 'requests' ? statuses.get(container.name)?.allocatedResources : undefined) ?? wanted(container);
  const actual = (container: Container) => statuses.get(container.name)?.resources?.[field] ?? allocated(container);
  const sources = isInfeasible ? [actual, allocated] : [wanted, actual, allocated];
  return sources.map((listOf) => peakOf(pod, arithmetic, listOf)).reduce((a, b) => arithmetic.max(a, b));
}
