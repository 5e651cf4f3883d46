import { QuantityError, millisOf, parseQuantity, unitsOf } from '../meta/quantity.ts';
import type { Pod } from '../types/core-v1.ts';
import { heldPeakOf, isResizeInfeasible, peakOf, statusesByName } from './container-peak.ts';
import type { Arithmetic, ResourceList } from './container-peak.ts';
import { mainAndInit } from './containers.ts';

/** Amounts by resource name: millicores for CPU, bytes for memory, whole units for other resources. */
export type Amounts = Readonly<Record<string, number>>;

/** Converts a quantity to the resource's unit; 0 if it is invalid. */
export function amountOf(resource: string, quantity: string): number {
  try {
    const parsed = parseQuantity(quantity);
    return Number(resource === 'cpu' ? millisOf(parsed) : unitsOf(parsed));
  } catch (error) {
    if (error instanceof QuantityError) return 0;
    throw error;
  }
}

export const amountsOf = (list: ResourceList): Record<string, number> =>
  Object.fromEntries(Object.entries(list ?? {}).map(([name, quantity]) => [name, amountOf(name, quantity)]));

function combine(a: Amounts, b: Amounts, of: (x: number, y: number) => number): Record<string, number> {
  const out: Record<string, number> = { ...a };
  for (const [name, amount] of Object.entries(b)) out[name] = of(out[name] ?? 0, amount);
  return out;
}
const sumOf = (a: Amounts, b: Amounts): Record<string, number> => combine(a, b, (x, y) => x + y);
const maxOf = (a: Amounts, b: Amounts): Record<string, number> => combine(a, b, Math.max);

const numbers: Arithmetic<Record<string, number>> = { zero: () => ({}), parse: amountsOf, sum: sumOf, max: maxOf };

/** Returns a pod's effective requests: the pod-level requests (if unset, its containers' peak demand) plus overhead. */
export function podRequests(pod: Pod, arithmetic = numbers): Record<string, number> {
  const ofContainers = peakOf(pod, arithmetic, ({ resources }) => resources?.requests);
  return sumOf({ ...ofContainers, ...amountsOf(pod.spec?.resources?.requests) }, amountsOf(pod.spec?.overhead));
}

/** Compares the JSON text, which is fast. Equal amounts in different notations (`1`, `1000m`) count as different. */
const mayDiffer = (a: ResourceList, b: ResourceList): boolean =>
  a !== undefined && JSON.stringify(a) !== JSON.stringify(b ?? {});

/** Returns the resources that a pod occupies on its node, taking a resize in progress into account. */
export function heldRequests(pod: Pod, arithmetic = numbers): Record<string, number> {
  const { spec, status } = pod;
  const statuses = statusesByName(pod);
  const isResized = mainAndInit(spec).some(({ name, resources }) => {
    const own = statuses.get(name);
    return (
      mayDiffer(own?.allocatedResources, resources?.requests) ||
      mayDiffer(own?.resources?.requests, resources?.requests)
    );
  });
  const asked = podRequests(pod, arithmetic);
  // without pod-level requests, the pod's status only repeats the sums of its containers
  const requests = spec?.resources?.requests;
  const ofPod = [status?.allocatedResources, status?.resources?.requests].filter(
    (list) => requests !== undefined && mayDiffer(list, requests),
  );
  const isInfeasible = isResizeInfeasible(pod);
  if (!isResized && !isInfeasible && ofPod.length === 0) return asked;
  const podLevel = amountsOf(requests && (status?.allocatedResources ?? requests));
  const granted = { ...heldPeakOf(pod, arithmetic, 'requests'), ...podLevel };
  const held = sumOf(ofPod.map(amountsOf).reduce(maxOf, granted), amountsOf(spec?.overhead));
  return isInfeasible ? held : maxOf(asked, held);
}

/** Returns a pod's total limits. A resource is included only if the pod, or every container, has a limit for it. */
export function podLimits(pod: Pod): Record<string, number> {
  const { containers = [], initContainers = [], resources, overhead } = pod.spec ?? {};
  const limits = peakOf(pod, numbers, (container) => container.resources?.limits);
  const unlimited = Object.keys(limits).filter((name) =>
    [...containers, ...initContainers].some((each) => !amountOf(name, each.resources?.limits?.[name] ?? '0')),
  );
  for (const name of unlimited) delete limits[name];
  const whole: Record<string, number> = { ...limits, ...amountsOf(resources?.limits) };
  const more = amountsOf(overhead);
  return Object.fromEntries(Object.entries(whole).map(([name, limit]) => [name, limit + (more[name] ?? 0)]));
}

/** The scheduler's default requests for a container that sets none, so that such pods also spread over the nodes. */
const assumedMilliCpu = 100;
const assumedMemoryBytes = 200 * 1024 * 1024;

export const assumedRequests: typeof numbers = {
  ...numbers,
  parse: (list) => ({ cpu: assumedMilliCpu, memory: assumedMemoryBytes, ...amountsOf(list) }),
};
