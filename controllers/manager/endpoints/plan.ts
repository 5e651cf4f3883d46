import { triggerAnnotation } from '../../../api/meta/annotations.ts';
import { isReady } from '../../../api/meta/conditions.ts';
import { semanticEqual } from '../../../api/meta/deep-equal.ts';
import { compareText } from '../../../api/meta/go-text.ts';
import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import type {
  EndpointAddress,
  EndpointPort,
  Endpoints,
  EndpointSubset,
  Pod,
  Service,
} from '../../../api/types/core-v1.ts';
import { podIpOf, resolvePorts } from '../service-ports.ts';

/** The maximum number of addresses in an Endpoints object. A Service's EndpointSlices are not truncated. */
const addressesMax = 1000;
const overCapacityAnnotation = 'endpoints.kubernetes.io/over-capacity';
const headlessLabel = 'service.kubernetes.io/headless';
const managedByLabel = 'endpoints.kubernetes.io/managed-by';

interface AddressEntry {
  readonly address: EndpointAddress;
  readonly ready: boolean;
}

interface Group {
  readonly ports: EndpointPort[];
  readonly placed: AddressEntry[];
}

/**
 * Computes the Endpoints object. Unlike EndpointSlices, it leaves out terminating pods, unless the Service sets
 * `publishNotReadyAddresses`.
 */
export function desiredEndpoints(service: Service, pods: readonly Pod[], current: Endpoints | undefined): Endpoints {
  const family = service.spec?.ipFamilies?.[0] ?? 'IPv4';
  const publishAll = service.spec?.publishNotReadyAddresses === true;
  const byPort = new Map<string, Group>();
  for (const pod of pods) {
    const ip = podIpOf(pod, family);
    if (!ip || isPodFinished(pod) || (pod.metadata?.deletionTimestamp && !publishAll)) continue;
    const entry = { address: addressOf(service, pod, ip), ready: publishAll || isReady(pod) };
    const hasPorts = (service.spec?.ports ?? []).length > 0;
    for (const ports of hasPorts ? resolvePorts(service, pod).map((port) => [port]) : [[]]) {
      const key = JSON.stringify(ports);
      const group: Group = byPort.get(key) ?? { ports, placed: [] };
      group.placed.push(entry);
      byPort.set(key, group);
    }
  }
  const { subsets, isOver } = capped(merged(service, [...byPort.values()]));
  return {
    ...current,
    metadata: {
      ...current?.metadata,
      name: service.metadata?.name,
      namespace: service.metadata?.namespace,
      labels: labelsOf(service),
      annotations: annotationsOf(current, isOver),
    },
    subsets,
  };
}

/** Ports that the same pods serve share a subset, as in Kubernetes. The result does not depend on the pods' order. */
function merged(service: Service, byPort: Group[]): Group[] {
  const names = (service.spec?.ports ?? []).map(({ name }) => name || undefined);
  const placeOf = ({ ports }: Group): number => names.indexOf(ports[0]?.name);
  byPort.sort((a, b) => placeOf(a) - placeOf(b) || (a.ports[0]?.port ?? 0) - (b.ports[0]?.port ?? 0));
  const byPods = Map.groupBy(byPort, ({ placed }) => placed.map(({ address }) => address.targetRef?.name).join());
  return [...byPods.values()].map((same) => ({
    ports: same.flatMap(({ ports }) => ports),
    placed: same[0]?.placed ?? [],
  }));
}

function labelsOf(service: Service): Record<string, string> {
  const { [headlessLabel]: _, ...own } = service.metadata?.labels ?? {};
  const labels = { ...own, [managedByLabel]: 'endpoint-controller' };
  return service.spec?.clusterIP === 'None' ? { ...labels, [headlessLabel]: '' } : labels;
}

function annotationsOf(current: Endpoints | undefined, isOver: boolean): Record<string, string> {
  const { [overCapacityAnnotation]: _, [triggerAnnotation]: __, ...rest } = current?.metadata?.annotations ?? {};
  return isOver ? { ...rest, [overCapacityAnnotation]: 'truncated' } : rest;
}

function addressOf(service: Service, pod: Pod, ip: string): EndpointAddress {
  const { name, namespace, uid } = pod.metadata ?? {};
  const hostname = pod.spec?.hostname && pod.spec.subdomain === service.metadata?.name ? pod.spec.hostname : undefined;
  return { ip, nodeName: pod.spec?.nodeName, hostname, targetRef: { kind: 'Pod', name, namespace, uid } };
}

/** Builds the subsets, with at most `addressesMax` addresses in total. Drops not-ready addresses first. */
function capped(groups: readonly { ports: EndpointPort[]; placed: AddressEntry[] }[]): {
  subsets: EndpointSubset[];
  isOver: boolean;
} {
  // pods in the host's network share their node's address
  const byIp = ({ address: a }: AddressEntry, { address: b }: AddressEntry): number =>
    compareText(a.ip, b.ip) || compareText(a.targetRef?.uid ?? '', b.targetRef?.uid ?? '');
  let left = addressesMax;
  const take = (ready: boolean): EndpointAddress[][] => {
    const lists = groups.map(({ placed }) => placed.filter((p) => p.ready === ready).sort(byIp));
    const count = lists.reduce((sum, list) => sum + list.length, 0) || 1;
    const room = left;
    return lists.map((list) => {
      // as in Kubernetes, each subset gets a share in proportion to its size
      const taken = list.slice(0, Math.min(left, Math.ceil((list.length * room) / count)));
      left -= taken.length;
      return taken.map((p) => p.address);
    });
  };
  const ready = take(true);
  const notReady = take(false);
  const total = groups.reduce((count, group) => count + group.placed.length, 0);
  const subsets = groups.map((group, i) => ({
    addresses: ready[i],
    notReadyAddresses: notReady[i],
    ports: group.ports,
  }));
  return {
    subsets: subsets.filter((s) => (s.addresses?.length ?? 0) + (s.notReadyAddresses?.length ?? 0) > 0),
    isOver: total > addressesMax,
  };
}

/** Compares subsets, labels and annotations. Ignores the trigger time annotation of `a`. */
export const sameEndpoints = (a: Endpoints | undefined, b: Endpoints): boolean =>
  a !== undefined &&
  semanticEqual(a.subsets, b.subsets) &&
  semanticEqual(a.metadata?.labels, b.metadata?.labels) &&
  semanticEqual(
    annotationsOf(a, a.metadata?.annotations?.[overCapacityAnnotation] !== undefined),
    b.metadata?.annotations,
  );
