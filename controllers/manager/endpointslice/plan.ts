import { serviceNameLabel } from '../../../api/meta/annotations.ts';
import { isReady } from '../../../api/meta/conditions.ts';
import { semanticEqual } from '../../../api/meta/deep-equal.ts';
import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { Node, Pod, Service } from '../../../api/types/core-v1.ts';
import type { Endpoint, EndpointPort, EndpointSlice } from '../../../api/types/discovery-v1.ts';
import { endpointSlices, services } from '../../../client/resources.ts';
import { controllerRef } from '../claim.ts';
import { podIpOf, resolvePorts } from '../service-ports.ts';
import { isSpread, spreadOver, zoneLabel, type ZoneShares } from './topology.ts';

const endpointsPerSliceMax = 100;
/** PreferClose is the earlier name of PreferSameZone. */
const distributions = new Set(['PreferClose', 'PreferSameZone', 'PreferSameNode']);

/**
 * Returns the endpoint's hints for `trafficDistribution`: the zone or node whose clients should prefer it. Proxies use
 * hints only if all ready endpoints have hints.
 */
function hintsOf({ spec }: Service, { zone, nodeName, conditions }: Endpoint): Endpoint['hints'] {
  const { trafficDistribution = '' } = spec ?? {};
  if (!distributions.has(trafficDistribution) || conditions?.ready !== true) return undefined;
  const forNodes = trafficDistribution === 'PreferSameNode' && nodeName ? [{ name: nodeName }] : undefined;
  const forZones = zone ? [{ name: zone }] : undefined;
  return forNodes || forZones ? { ...(forNodes && { forNodes }), ...(forZones && { forZones }) } : undefined;
}

export const managedByLabel = 'endpointslice.kubernetes.io/managed-by';
export const managedBy = 'endpointslice-controller.k8s.io';
const headlessLabel = 'service.kubernetes.io/headless';

/** Endpoints with the same address type and ports, which may therefore go into the same slice. */
interface Group {
  readonly addressType: string;
  readonly ports: EndpointPort[];
  readonly endpoints: Map<string, Endpoint>;
}

export interface SlicePlan {
  readonly create: EndpointSlice[];
  readonly update: EndpointSlice[];
  readonly remove: EndpointSlice[];
}

/**
 * Adds hints that spread the ready endpoints of one address type over all zones.
 * If that is impossible, returns why.
 */
function addSpreadHints(
  groups: ReadonlyMap<string, Group>,
  addressType: string,
  shares: ZoneShares,
): string | undefined {
  const own = [...groups.values()]
    .filter((group) => group.addressType === addressType)
    .flatMap(({ endpoints }) => [...endpoints].map(([key, endpoint]) => ({ endpoints, key, endpoint })))
    .filter(({ endpoint }) => endpoint.conditions?.ready === true)
    .sort((a, b) => (a.key < b.key ? -1 : 1));
  const spread = spreadOver(
    shares,
    own.map(({ endpoint }) => endpoint),
  );
  if ('problem' in spread) return spread.problem;
  for (const [i, { endpoints, key, endpoint }] of own.entries()) {
    endpoints.set(key, { ...endpoint, hints: { forZones: [{ name: spread.zones[i] ?? '' }] } });
  }
  return undefined;
}

/** Identifies an endpoint by its addresses and the uid of its `targetRef`. */
const identityOf = (endpoint: Endpoint): string =>
  `${[...endpoint.addresses].sort().join(',')}|${endpoint.targetRef?.uid ?? ''}`;
export const groupKey = (addressType: string, ports: readonly EndpointPort[]): string =>
  `${addressType}|${JSON.stringify(
    ports
      .map(({ name = '', port, protocol = 'TCP', appProtocol = '' }) => [name, port, protocol, appProtocol])
      .sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)),
  )}`;

function endpointOf(service: Service, pod: Pod, ip: string, node: Node | undefined): Endpoint {
  const isTerminating = pod.metadata?.deletionTimestamp !== undefined;
  const publishAll = service.spec?.publishNotReadyAddresses === true;
  const serving = isReady(pod);
  const { name, namespace, uid } = pod.metadata ?? {};
  const isNamed =
    pod.spec?.hostname && pod.spec.subdomain === service.metadata?.name && namespace === service.metadata?.namespace;
  const endpoint: Endpoint = {
    addresses: [ip],
    conditions: { ready: publishAll || (serving && !isTerminating), serving, terminating: isTerminating },
    hostname: isNamed ? pod.spec?.hostname : undefined,
    nodeName: pod.spec?.nodeName,
    targetRef: { kind: 'Pod', name, namespace, uid },
    zone: node?.metadata?.labels?.[zoneLabel] || undefined,
  };
  return isSpread(service) ? endpoint : { ...endpoint, hints: hintsOf(service, endpoint) };
}

function groupsOf(
  service: Service,
  pods: readonly Pod[],
  nodeOf: (name: string) => Node | undefined,
): Map<string, Group> {
  const groups = new Map<string, Group>();
  for (const addressType of service.spec?.ipFamilies ?? ['IPv4']) {
    for (const pod of pods) {
      const ip = podIpOf(pod, addressType);
      if (!ip || isPodFinished(pod)) continue;
      const ports: EndpointPort[] = resolvePorts(service, pod).map((port) => ({ ...port, name: port.name ?? '' }));
      const key = groupKey(addressType, ports);
      const group: Group = groups.get(key) ?? { addressType, ports, endpoints: new Map() };
      const endpoint = endpointOf(service, pod, ip, nodeOf(pod.spec?.nodeName ?? ''));
      group.endpoints.set(identityOf(endpoint), endpoint);
      groups.set(key, group);
    }
  }
  return groups;
}

export interface NodeFacts {
  readonly nodeOf: (name: string) => Node | undefined;
  readonly shares?: ZoneShares;
}

/**
 * Plans a Service's slices with as few changes as possible. Existing endpoints stay in their slice. New endpoints go to
 * the fullest slice that has room, or to a new slice if all are full.
 */
export function planSlices(
  service: Service,
  pods: readonly Pod[],
  existing: readonly EndpointSlice[],
  { nodeOf, shares }: NodeFacts,
): SlicePlan & { readonly spreadProblem?: string | undefined } {
  const plan: SlicePlan = { create: [], update: [], remove: [] };
  const groups = groupsOf(service, pods, nodeOf);
  const types = isSpread(service) ? (service.spec?.ipFamilies ?? ['IPv4']) : [];
  const [spreadProblem] = types.flatMap((type) => {
    const problem = addSpreadHints(groups, type, shares);
    return problem === undefined ? [] : [`${problem}, addressType: ${type}`];
  });
  const byGroup = Map.groupBy(existing, ({ addressType, ports }) => groupKey(addressType, ports ?? []));
  for (const [key, group] of groups) planGroup(service, group, byGroup.get(key) ?? [], plan);
  const leftover = [...byGroup].filter(([key]) => !groups.has(key)).flatMap(([, slices]) => slices);
  // An IP family without endpoints has one empty slice, so that clients know that the controller has seen the Service.
  for (const addressType of service.spec?.ipFamilies ?? ['IPv4']) {
    if ([...groups.values()].some((group) => group.addressType === addressType)) continue;
    const place = leftover.findIndex((slice) => slice.addressType === addressType);
    const kept = place === -1 ? undefined : leftover.splice(place, 1)[0];
    const empty = sliceOf(service, addressType, [], [], kept);
    if (!kept) plan.create.push(empty);
    else if (!sameSlice(kept, empty)) plan.update.push(empty);
  }
  recycle(plan, leftover);
  return { ...plan, spreadProblem };
}

/**
 * Reuses leftover slices: instead of deleting one slice and creating another, it updates the leftover one. This avoids
 * a moment in which clients see both slices or none.
 */
export function recycle(plan: SlicePlan, leftover: readonly EndpointSlice[]): void {
  for (const slice of leftover) {
    const place = plan.create.findIndex(({ addressType }) => addressType === slice.addressType);
    const [created] = place === -1 ? [] : plan.create.splice(place, 1);
    if (created === undefined) plan.remove.push(slice);
    else {
      const { generateName: _, ...metadata } = created.metadata ?? {};
      plan.update.push({ ...slice, ...created, metadata: { ...slice.metadata, ...metadata } });
    }
  }
}

function planGroup(service: Service, group: Group, slices: readonly EndpointSlice[], plan: SlicePlan): void {
  const missing = new Map(group.endpoints);
  const kept = slices.map((slice) => ({
    slice,
    endpoints: (slice.endpoints ?? []).flatMap((endpoint) => {
      const wanted = missing.get(identityOf(endpoint));
      missing.delete(identityOf(endpoint));
      return wanted ? [wanted] : [];
    }),
  }));
  const toPlace = [...missing.values()];
  for (const place of [...kept].sort((a, b) => b.endpoints.length - a.endpoints.length)) {
    const room = endpointsPerSliceMax - place.endpoints.length;
    if (room > 0) place.endpoints.push(...toPlace.splice(0, room));
  }
  for (const { slice, endpoints } of kept) {
    const next = sliceOf(service, group.addressType, group.ports, endpoints, slice);
    if (endpoints.length === 0) plan.remove.push(slice);
    else if (!sameSlice(slice, next)) plan.update.push(next);
  }
  while (toPlace.length > 0) {
    plan.create.push(
      sliceOf(service, group.addressType, group.ports, toPlace.splice(0, endpointsPerSliceMax), undefined),
    );
  }
}

function sliceOf(
  service: Service,
  addressType: string,
  ports: EndpointPort[],
  endpoints: Endpoint[],
  current: EndpointSlice | undefined,
): EndpointSlice {
  const { name = '', namespace } = service.metadata ?? {};
  const labels: Record<string, string> = {
    ...service.metadata?.labels,
    [serviceNameLabel]: name,
    [managedByLabel]: managedBy,
  };
  if (service.spec?.clusterIP === 'None') labels[headlessLabel] = '';
  else delete labels[headlessLabel];
  const identity = current ? current.metadata : { generateName: `${name}-`, namespace };
  return {
    ...current,
    apiVersion: 'discovery.k8s.io/v1',
    kind: endpointSlices.kind,
    metadata: { ...identity, labels, ownerReferences: [controllerRef(services, service)] },
    addressType,
    ports,
    endpoints,
  };
}

export const sameSlice = (a: EndpointSlice, b: EndpointSlice): boolean =>
  semanticEqual(a.endpoints, b.endpoints) &&
  semanticEqual(a.metadata?.labels, b.metadata?.labels) &&
  semanticEqual(a.metadata?.annotations ?? {}, b.metadata?.annotations ?? {}) &&
  semanticEqual(a.metadata?.ownerReferences, b.metadata?.ownerReferences);
