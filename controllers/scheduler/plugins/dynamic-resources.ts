import type { Node } from '../../../api/types/core-v1.ts';
import type { AllocationResult, ResourceClaim } from '../../../api/types/resource-v1.ts';
import { messageOf } from '../../../base/message-of.ts';
import { devicesOn, podDevices, unavailableOn, type DeviceGrant, type PodDevices } from '../devices/pod-devices.ts';
import { normalizeByMax, type FilterPlugin, type ScorePlugin } from '../framework.ts';

interface State extends PodDevices {
  readonly nowMs: number;
}

/** Throws if a claim is invalid. The error aborts the pod's scheduling attempt. */
function devicesFor(node: Node, state: State): DeviceGrant | string {
  try {
    return devicesOn(node, state);
  } catch (error) {
    throw new Error(`running "DynamicResources" filter plugin: ${messageOf(error)}`, { cause: error });
  }
}

/** Accepts nodes that have the devices for the pod's claims. `boundMs` is the timeout for a device to become ready. */
export const dynamicResourcesFilter = (boundMs?: number): FilterPlugin<State> => ({
  name: 'DynamicResources',
  wakenBy: ['node-added', 'node-changed', 'devices-changed'],
  prepareFilter({ pod, requests }, { devices }) {
    const found = podDevices(pod, requests, devices);
    return found && { ...found, nowMs: devices.nowMs() };
  },
  refusesAll: ({ refusal }) => refusal,
  filter(state, { node }) {
    const found = devicesFor(node, state);
    if (typeof found === 'string') return found;
    const isReady = unavailableOn(node, state, state.nowMs, boundMs).length === 0;
    return isReady ? undefined : 'resourceclaim not available on the node';
  },
});

/** the maximum number of alternatives per request */
const alternativesMax = 8;

/** Scores an allocation: the earlier a chosen alternative is in `firstAvailable`, the higher the score. */
function preferenceOf({ spec }: ResourceClaim, allocation: AllocationResult | undefined): number {
  const given = new Set(allocation?.devices?.results?.map(({ request }) => request));
  const requests = (spec?.devices?.requests ?? []).flatMap(({ name, firstAvailable = [] }) =>
    firstAvailable.map((each, i) => (given.has(`${name}/${each.name}`) ? alternativesMax - i : 0)),
  );
  return requests.reduce((sum, score) => sum + score, 0);
}

/** Prefers nodes that can satisfy the earlier alternatives in the claims' `firstAvailable` lists. */
export const dynamicResourcesScore: ScorePlugin<PodDevices> = {
  name: 'DynamicResources',
  weight: 2,
  prepareScore({ pod, requests }, { devices }) {
    const found = podDevices(pod, requests, devices);
    const hasChoice = found?.open.some(({ spec }) => spec?.devices?.requests?.some((each) => each.firstAvailable));
    return hasChoice ? found : undefined;
  },
  score(wanted, { node }) {
    const found = devicesOn(node, wanted);
    const made = typeof found === 'string' ? [] : found.allocations;
    const old = wanted.allocated.map((claim) => ({ claim, allocation: claim.status?.allocation }));
    return [...old, ...made].reduce((sum, { claim, allocation }) => sum + preferenceOf(claim, allocation), 0);
  },
  normalize: (_, scores) => normalizeByMax(scores),
};
