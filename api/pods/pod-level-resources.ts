/** Defaults for `spec.resources`, the requests and limits of a pod as a whole. */
import { setOwn } from '../meta/clone.ts';
import { compareQuantities, formatQuantity, parseQuantity } from '../meta/quantity.ts';
import type { PodSpec } from '../types/core-v1.ts';
import { mainAndInit } from './containers.ts';
import { aggregateResources, isPodLevelResource } from './pod-quantities.ts';

const has = (list: Record<string, string> | undefined, name: string): boolean =>
  list !== undefined && Object.hasOwn(list, name);

/**
 * Sets each missing pod-level limit to the sum of the containers' limits, or to the pod-level request if that is
 * larger. Skips resources that have no pod-level request, or that some container does not limit.
 */
function defaultLimits(spec: PodSpec, requests: Record<string, string>, limits: Record<string, string>): void {
  const containers = mainAndInit(spec);
  const sums = aggregateResources(spec, 'limits');
  for (const [name, request] of Object.entries(requests)) {
    const sum = sums.get(name);
    if (has(limits, name) || !isPodLevelResource(name) || sum === undefined) continue;
    if (!containers.every(({ resources }) => has(resources?.limits, name))) continue;
    setOwn(limits, name, compareQuantities(parseQuantity(request), sum) > 0 ? request : formatQuantity(sum));
  }
}

/**
 * If the pod sets any pod-level resources, fills in the missing ones: (1) huge page limits, from the containers; (2)
 * requests, from the containers' requests or the pod's limits; (3) the other limits. `fixed` is the feature gate
 * PodLevelResourcesFixDefaulting. Without it (Kubernetes 1.36), step 2 runs only if there is a pod-level limit, and
 * step 3 is skipped.
 */
export function defaultPodLevelResources(spec: PodSpec, fixed: boolean): void {
  const { resources } = spec;
  if (resources === undefined) return;
  const size = (list: Record<string, string> | undefined): number => Object.keys(list ?? {}).length;
  if (size(resources.limits) + size(resources.requests) === 0) return;
  const limits = { ...resources.limits };
  for (const [name, value] of aggregateResources(spec, 'limits')) {
    if (!name.startsWith('hugepages-') || has(resources.requests, name) || has(limits, name)) continue;
    setOwn(limits, name, formatQuantity(value));
  }
  const requests = { ...resources.requests };
  if (fixed || size(limits) > 0) {
    for (const [name, value] of aggregateResources(spec, 'requests')) {
      if (has(requests, name) || (name !== 'cpu' && name !== 'memory')) continue;
      setOwn(requests, name, formatQuantity(value));
    }
    for (const [name, value] of Object.entries(limits)) {
      if (!has(requests, name) && isPodLevelResource(name)) setOwn(requests, name, value);
    }
  }
  if (fixed) defaultLimits(spec, requests, limits);
  if (size(limits) > 0) resources.limits = limits;
  if (size(requests) > 0) resources.requests = requests;
}
