import { addLists, maxLists, quantityList, type QuantityList } from '../meta/quantity-list.ts';
import type { Quantity } from '../meta/quantity.ts';
import type { Container, Pod } from '../types/core-v1.ts';

export interface PodQuantityOptions {
  /** includes the pod's overhead */
  readonly overhead?: boolean;
  /** uses the sums of allocated or actual resources where they exceed that of the spec, as during a resize */
  readonly actual?: boolean;
}

const empty: QuantityList = new Map();
const isPodLevel = (name: string): boolean => name === 'cpu' || name === 'memory' || name.startsWith('hugepages-');

/**
 * Returns the peak demand of the containers. Init containers run one at a time, and then all main
 * containers run together. A sidecar runs alongside every container that starts after it.
 */
function peakOf({ spec }: Pod, of: (container: Container) => QuantityList): Map<string, Quantity> {
  let running: QuantityList = empty;
  for (const container of spec?.containers ?? []) running = addLists(running, of(container));
  let sidecars: QuantityList = empty;
  let starting: QuantityList = empty;
  for (const container of spec?.initContainers ?? []) {
    const own = of(container);
    if (container.restartPolicy === 'Always') {
      running = addLists(running, own);
      sidecars = addLists(sidecars, own);
      starting = maxLists(starting, sidecars);
    } else starting = maxLists(starting, addLists(own, sidecars));
  }
  return maxLists(running, starting);
}

/** Returns the exact requests or limits of a pod at its peak. */
export function podQuantities(
  pod: Pod,
  which: 'requests' | 'limits',
  options: PodQuantityOptions = {},
): Map<string, Quantity> {
  const { spec, status } = pod;
  let total = peakOf(pod, ({ resources }) => quantityList(resources?.[which]));
  if (options.actual) {
    const statuses = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
    const given = new Map(statuses.map((own) => [own.name, own]));
    const allocated = ({ name, resources }: Container) =>
      which === 'requests' ? (given.get(name)?.allocatedResources ?? resources?.requests) : resources?.limits;
    const actual = (container: Container) => given.get(container.name)?.resources?.[which] ?? allocated(container);
    for (const of of [allocated, actual]) {
      const peak = peakOf(pod, (container) => quantityList(of(container)));
      total = maxLists(total, peak);
    }
  }
  for (const [name, quantity] of quantityList(spec?.resources?.[which]))
    if (isPodLevel(name)) total.set(name, quantity);
  if (!options.overhead) return total;
  const overhead = quantityList(spec?.overhead);
  if (which === 'requests') return addLists(total, overhead);
  // add the overhead only to existing limits, so that an unlimited resource stays unlimited
  return addLists(total, new Map([...overhead].filter(([name]) => (total.get(name)?.nano ?? 0n) !== 0n)));
}
