import { getOwn } from '../../../api/meta/clone.ts';
import { millisOf, parseQuantity } from '../../../api/meta/quantity.ts';
import { mainAndSidecars } from '../../../api/pods/containers.ts';
import { podQuantities } from '../../../api/pods/pod-quantities.ts';
import type { Pod } from '../../../api/types/core-v1.ts';

/** Returns the whole pod's request for the resource, if the pod sets `spec.resources.requests`; otherwise undefined. */
function ofWholePod(pod: Pod, resource: string): bigint | undefined {
  if (Object.keys(pod.spec?.resources?.requests ?? {}).length === 0) return undefined;
  const amount = podQuantities(pod, 'requests', { overhead: true }).get(resource);
  if (amount === undefined) throw new Error(`missing pod-level request for ${resource} in Pod ${pod.metadata?.name}`);
  return millisOf(amount);
}

/**
 * Returns a pod's resource request in milli-units, summed over its containers and sidecars. If `only` is set, only that
 * container counts. Throws if a container has no request, because the utilization cannot be computed then.
 */
export function requestOf(pod: Pod, resource: string, only: string | undefined): bigint {
  const whole = only === undefined ? ofWholePod(pod, resource) : undefined;
  if (whole !== undefined) return whole;
  const { name: podName } = pod.metadata ?? {};
  const all = mainAndSidecars(pod);
  const counted = only === undefined ? all : all.filter(({ name }) => name === only);
  if (only !== undefined && counted.length === 0) throw new Error(`container ${only} not found in Pod ${podName}`);
  return counted.reduce((sum, { name, resources }) => {
    const amount = getOwn(resources?.requests, resource);
    if (amount === undefined) throw new Error(`missing request for ${resource} in container ${name} of Pod ${podName}`);
    return sum + millisOf(parseQuantity(amount));
  }, 0n);
}
