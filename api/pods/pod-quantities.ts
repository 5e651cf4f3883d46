import { addLists, maxLists, quantityList } from '../meta/quantity-list.ts';
import type { Quantity } from '../meta/quantity.ts';
import type { Pod, PodSpec } from '../types/core-v1.ts';
import { heldPeakOf, peakOf, type Arithmetic, type ResourceField } from './container-peak.ts';

export interface PodQuantityOptions {
  /** includes the pod's overhead */
  readonly overhead?: boolean;
  /** also counts the resources in the containers' statuses, which differ from the spec during a resize */
  readonly actual?: boolean;
}

const exact: Arithmetic<Map<string, Quantity>> = {
  zero: () => new Map(),
  parse: quantityList,
  sum: addLists,
  max: maxLists,
};
export const isPodLevelResource = (name: string): boolean =>
  name === 'cpu' || name === 'memory' || name.startsWith('hugepages-');

/** Returns the containers' peak requests or limits, without pod-level resources and overhead. */
export const aggregateResources = (spec: PodSpec | undefined, which: ResourceField): Map<string, Quantity> =>
  peakOf({ spec }, exact, ({ resources }) => resources?.[which]);

/** Returns a pod's effective requests or limits (the most that it needs at any one time), as exact quantities. */
export function podQuantities(pod: Pod, which: ResourceField, options: PodQuantityOptions = {}): Map<string, Quantity> {
  const { spec } = pod;
  const total = options.actual ? heldPeakOf(pod, exact, which) : aggregateResources(spec, which);
  for (const [name, quantity] of quantityList(spec?.resources?.[which]))
    if (isPodLevelResource(name)) total.set(name, quantity);
  if (!options.overhead) return total;
  const overhead = quantityList(spec?.overhead);
  if (which === 'requests') return addLists(total, overhead);
  // add the overhead only to existing limits, so that an unlimited resource stays unlimited
  return addLists(total, new Map([...overhead].filter(([name]) => (total.get(name)?.nano ?? 0n) !== 0n)));
}

export const hasPodLevelResources = (spec: PodSpec | undefined): boolean =>
  Object.keys({ ...spec?.resources?.requests, ...spec?.resources?.limits }).length > 0;
