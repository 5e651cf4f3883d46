import { addLists, maxLists, quantityList, type QuantityList } from '../meta/quantity-list.ts';
import type { Quantity } from '../meta/quantity.ts';
import type { Container, ContainerStatus, Pod } from '../types/core-v1.ts';

export interface PodQuantityOptions {
  /** includes the pod's overhead */
  readonly overhead?: boolean;
  /** uses a container's allocated or actual resources where they exceed its spec, as during a resize */
  readonly actual?: boolean;
}

const empty: QuantityList = new Map();
const isPodLevel = (name: string): boolean => name === 'cpu' || name === 'memory' || name.startsWith('hugepages-');

/**
 * Returns the exact requests or limits of a pod at its peak. Init containers run one at a time, and then all main
 * containers run together. A sidecar runs alongside every container that starts after it.
 */
export function podQuantities(
  pod: Pod,
  which: 'requests' | 'limits',
  options: PodQuantityOptions = {},
): Map<string, Quantity> {
  const { spec, status } = pod;
  const given = new Map<string, ContainerStatus>(
    options.actual
      ? [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])].map((own) => [own.name, own])
      : [],
  );
  const of = (container: Container): QuantityList => {
    const asked = quantityList(container.resources?.[which]);
    const own = given.get(container.name);
    if (own === undefined) return asked;
    const most = maxLists(asked, quantityList(own.resources?.[which]));
    return which === 'requests' ? maxLists(most, quantityList(own.allocatedResources)) : most;
  };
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
  const total = maxLists(running, starting);
  for (const [name, quantity] of quantityList(spec?.resources?.[which]))
    if (isPodLevel(name)) total.set(name, quantity);
  if (!options.overhead) return total;
  const overhead = quantityList(spec?.overhead);
  if (which === 'requests') return addLists(total, overhead);
  // add the overhead only to existing limits, so that an unlimited resource stays unlimited
  return addLists(total, new Map([...overhead].filter(([name]) => (total.get(name)?.nano ?? 0n) !== 0n)));
}
