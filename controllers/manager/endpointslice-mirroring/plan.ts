import { serviceNameLabel, lastAppliedAnnotation, triggerAnnotation } from '../../../api/meta/annotations.ts';
import type { EndpointAddress, Endpoints, EndpointSubset, Service } from '../../../api/types/core-v1.ts';
import type { Endpoint, EndpointPort, EndpointSlice } from '../../../api/types/discovery-v1.ts';
import { familyOf } from '../../../base/net/ip-block.ts';
import { endpoints as endpointsResource, endpointSlices } from '../../../client/resources.ts';
import { controllerRef } from '../claim.ts';
import { endpointAddressOf } from '../endpoint-address.ts';
import { groupKey, managedByLabel, recycle, sameSlice, type SlicePlan } from '../endpointslice/plan.ts';

export const mirroredBy = 'endpointslicemirroring-controller.k8s.io';
export const addressesPerSubsetMax = 1000;
const skipMirrorLabel = 'endpointslice.kubernetes.io/skip-mirror';
const leaderAnnotation = 'control-plane.alpha.kubernetes.io/leader';
const notMirrored = new Set([triggerAnnotation, lastAppliedAnnotation]);

/** True for Endpoints that belong to a service without a selector and are not a leader election lock. */
export function isMirrored(endpoints: Endpoints | undefined, service: Service | undefined): endpoints is Endpoints {
  const { labels, annotations } = endpoints?.metadata ?? {};
  return (
    endpoints !== undefined &&
    service !== undefined &&
    Object.keys(service.spec?.selector ?? {}).length === 0 &&
    labels?.[skipMirrorLabel] !== 'true' &&
    annotations?.[leaderAnnotation] === undefined
  );
}

const endpointOf = ({ ip, hostname, nodeName, targetRef }: EndpointAddress, ready: boolean): Endpoint => ({
  addresses: [ip],
  conditions: { ready },
  hostname: hostname || undefined,
  nodeName,
  targetRef,
});

/**
 * Converts a subset's addresses. Drops addresses that EndpointSlices do not allow, and those beyond the limit. Ready
 * addresses come first, so that not-ready ones are cut off first.
 */
const endpointsOf = ({ addresses = [], notReadyAddresses = [] }: EndpointSubset): Endpoint[] =>
  [
    ...addresses.map((address) => endpointOf(address, true)),
    ...notReadyAddresses.map((address) => endpointOf(address, false)),
  ]
    .flatMap((endpoint) => {
      const ip = endpointAddressOf(endpoint.addresses[0] ?? '');
      return ip === undefined ? [] : [{ ...endpoint, addresses: [ip] }];
    })
    .slice(0, addressesPerSubsetMax);

const addressTypeOf = ({ addresses: [ip = ''] }: Endpoint): string => familyOf(ip);

type MutableSlice = EndpointSlice & { endpoints: Endpoint[] };

const identityOf = ({ addresses, hostname, targetRef }: Endpoint): string =>
  [addresses[0], hostname, targetRef?.namespace, targetRef?.name].join('|');

/** Creates one slice for each combination of ports and address type. Of a repeated address, the last entry counts. */
function wantedSlices(endpoints: Endpoints): Map<string, EndpointSlice> {
  const { name = '', namespace, labels, annotations = {} } = endpoints.metadata ?? {};
  const metadata = {
    generateName: `${name}-`,
    namespace,
    labels: { ...labels, [serviceNameLabel]: name, [managedByLabel]: mirroredBy },
    annotations: Object.fromEntries(Object.entries(annotations).filter(([key]) => !notMirrored.has(key))),
    ownerReferences: [controllerRef(endpointsResource, endpoints)],
  };
  const type = { apiVersion: 'discovery.k8s.io/v1', kind: endpointSlices.kind };
  const slices = new Map<string, MutableSlice>();
  for (const subset of endpoints.subsets ?? []) {
    const ports: EndpointPort[] = (subset.ports ?? []).map((port) => ({ ...port, name: port.name ?? '' }));
    for (const endpoint of endpointsOf(subset)) {
      const addressType = addressTypeOf(endpoint);
      const key = groupKey(addressType, ports);
      const slice: MutableSlice = slices.get(key) ?? { ...type, metadata, addressType, ports, endpoints: [] };
      slice.endpoints.push(endpoint);
      slices.set(key, slice);
    }
  }
  for (const slice of slices.values()) {
    const distinct = new Map(slice.endpoints.map((endpoint) => [identityOf(endpoint), endpoint]));
    slice.endpoints = [...distinct.values()].slice(0, addressesPerSubsetMax);
  }
  return slices;
}

export function planMirror(endpoints: Endpoints, existing: readonly EndpointSlice[]): SlicePlan {
  const plan: SlicePlan = { create: [], update: [], remove: [] };
  const missing = wantedSlices(endpoints);
  const leftover: EndpointSlice[] = [];
  for (const slice of existing) {
    const key = groupKey(slice.addressType, slice.ports ?? []);
    const wanted = missing.get(key);
    missing.delete(key);
    if (wanted === undefined) leftover.push(slice);
    else if (!sameSlice(slice, wanted)) recycle({ ...plan, create: [wanted] }, [slice]);
  }
  plan.create.push(...missing.values());
  recycle(plan, leftover);
  return plan;
}

/** Counts addresses that EndpointSlices do not allow. */
export const countInvalid = ({ subsets = [] }: Endpoints): number =>
  subsets
    .flatMap(({ addresses = [], notReadyAddresses = [] }) => [...addresses, ...notReadyAddresses])
    .filter(({ ip }) => endpointAddressOf(ip) === undefined).length;

/** Counts the addresses that are not mirrored because their subset has more than `addressesPerSubsetMax`. */
export const countSkipped = ({ subsets = [] }: Endpoints): number =>
  subsets.reduce((sum, { addresses = [], notReadyAddresses = [] }) => {
    return sum + Math.max(0, addresses.length + notReadyAddresses.length - addressesPerSubsetMax);
  }, 0);
