import { QuantityError, millisOf, parseQuantity, unitsOf } from '../meta/quantity.ts';
import type { Container, Pod } from '../types/core-v1.ts';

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

export const amountsOf = (list: Readonly<Record<string, string>> | undefined): Record<string, number> =>
  Object.fromEntries(Object.entries(list ?? {}).map(([name, quantity]) => [name, amountOf(name, quantity)]));

function combine(a: Amounts, b: Amounts, of: (x: number, y: number) => number): Record<string, number> {
  const out: Record<string, number> = { ...a };
  for (const [name, amount] of Object.entries(b)) out[name] = of(out[name] ?? 0, amount);
  return out;
}
const sumOf = (a: Amounts, b: Amounts): Record<string, number> => combine(a, b, (x, y) => x + y);
const maxOf = (a: Amounts, b: Amounts): Record<string, number> => combine(a, b, Math.max);

export type ContainerAmounts = (container: Container) => Amounts;

const requestsOf: ContainerAmounts = (container) => amountsOf(container.resources?.requests);

/**
 * Computes the pod's peak demand. Init containers run one at a time, and then all main containers run together. A
 * sidecar runs alongside every container that starts after it.
 */
function peakOf(pod: Pod, of: ContainerAmounts): Record<string, number> {
  let running: Record<string, number> = {};
  for (const container of pod.spec?.containers ?? []) running = sumOf(running, of(container));
  let sidecars: Record<string, number> = {};
  let starting: Record<string, number> = {};
  for (const container of pod.spec?.initContainers ?? []) {
    const own = of(container);
    if (container.restartPolicy === 'Always') {
      sidecars = sumOf(sidecars, own);
      starting = maxOf(starting, sidecars);
    } else starting = maxOf(starting, sumOf(sidecars, own));
  }
  return maxOf(sumOf(running, sidecars), starting);
}

/** Returns a pod's peak requests. */
export function podRequests(pod: Pod, of: ContainerAmounts = requestsOf): Record<string, number> {
  const podLevel = amountsOf(pod.spec?.resources?.requests);
  return sumOf({ ...peakOf(pod, of), ...podLevel }, amountsOf(pod.spec?.overhead));
}

type Requests = Readonly<Record<string, string>> | undefined;

/** Compares the JSON text, which is fast. Equal amounts in different notations (`1`, `1000m`) count as different. */
const mayDiffer = (a: Requests, b: Requests): boolean =>
  a !== undefined && JSON.stringify(a) !== JSON.stringify(b ?? {});

/**
 * Returns the resources that a pod occupies on its node. During a resize, this is the maximum of the requested,
 * allocated and actual resources. If the resize is infeasible, the requested ones do not count.
 */
export function heldRequests(pod: Pod, of: ContainerAmounts = requestsOf): Record<string, number> {
  const { spec, status } = pod;
  const statuses = new Map(
    [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])].map((own) => [own.name, own]),
  );
  const isResized = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].some(({ name, resources }) => {
    const own = statuses.get(name);
    return (
      mayDiffer(own?.allocatedResources, resources?.requests) ||
      mayDiffer(own?.resources?.requests, resources?.requests)
    );
  });
  const asked = podRequests(pod, of);
  // without pod-level resources, the pod's status only repeats the sums of its containers
  const ofPod = [status?.allocatedResources, status?.resources?.requests].filter(
    (list) => spec?.resources !== undefined && mayDiffer(list, spec.resources.requests),
  );
  if (!isResized && ofPod.length === 0) return asked;
  const granted =
    spec?.resources && status?.allocatedResources
      ? { spec: { ...spec, resources: { requests: status.allocatedResources } } }
      : pod;
  const withRequests = (which: (container: Container) => Requests): Record<string, number> =>
    podRequests(granted, (container) => of({ ...container, resources: { requests: { ...which(container) } } }));
  const allocated = withRequests((one) => statuses.get(one.name)?.allocatedResources ?? one.resources?.requests);
  const actual = withRequests(({ name, resources }) => {
    const own = statuses.get(name);
    return own?.resources?.requests ?? own?.allocatedResources ?? resources?.requests;
  });
  const overhead = amountsOf(spec?.overhead);
  const held = ofPod.reduce((most, list) => maxOf(most, sumOf(amountsOf(list), overhead)), maxOf(allocated, actual));
  const pending = status?.conditions?.find(({ type }) => type === 'PodResizePending');
  return pending?.reason === 'Infeasible' ? held : maxOf(asked, held);
}

/** Returns the limits of a whole pod, for resources that the pod or all of its containers limit. */
export function podLimits(pod: Pod): Record<string, number> {
  const { containers = [], initContainers = [], resources, overhead } = pod.spec ?? {};
  const limits = peakOf(pod, (container) => amountsOf(container.resources?.limits));
  const unlimited = Object.keys(limits).filter((name) =>
    [...containers, ...initContainers].some((each) => !amountOf(name, each.resources?.limits?.[name] ?? '0')),
  );
  for (const name of unlimited) delete limits[name];
  const whole: Record<string, number> = { ...limits, ...amountsOf(resources?.limits) };
  const more = amountsOf(overhead);
  return Object.fromEntries(Object.entries(whole).map(([name, limit]) => [name, limit + (more[name] ?? 0)]));
}

/** The scheduler assumes these requests for a container without any, so that such pods also spread over the nodes. */
const assumedMilliCpu = 100;
const assumedMemoryBytes = 200 * 1024 * 1024;

export const assumedRequests: ContainerAmounts = (container) => ({
  cpu: assumedMilliCpu,
  memory: assumedMemoryBytes,
  ...requestsOf(container),
});
