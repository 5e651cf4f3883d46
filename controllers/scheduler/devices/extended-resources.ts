import { amountOf } from '../../../api/pods/pod-resources.ts';
import { isSidecar } from '../../../api/pods/restart-policy.ts';
import type { Container, ContainerExtendedResourceRequest, Pod } from '../../../api/types/core-v1.ts';
import type { DeviceClass, DeviceRequest, ResourceClaim } from '../../../api/types/resource-v1.ts';

/** The placeholder name of a claim that is not created yet. No real claim can have this name. */
export const unwrittenClaim = '<extended-resources>';
export const extendedResourceAnnotation = 'resource.kubernetes.io/extended-resource-claim';

interface Device {
  readonly name: string;
  readonly count: number;
}

/** The device requests that a ResourceClaim needs in order to provide a pod's extended resources. */
export interface ExtendedNeeds {
  readonly requests: readonly DeviceRequest[];
  /** the requests that each container uses */
  readonly mappings: readonly ContainerExtendedResourceRequest[];
}

const isPlainInit = (container: Container, i: number, inits: number): boolean => i < inits && !isSidecar(container);

function needsFor(pod: Pod, resource: string, deviceClass: DeviceClass): ExtendedNeeds {
  const inits = pod.spec?.initContainers ?? [];
  const containers = [...inits, ...(pod.spec?.containers ?? [])];
  const own = new Map<number, Device>();
  const mappings: ContainerExtendedResourceRequest[] = [];
  const map = (container: Container, requestName: string): number =>
    mappings.push({ containerName: container.name, resourceName: resource, requestName });
  const wanted = ({ resources }: Container): number => amountOf(resource, resources?.requests?.[resource] ?? '0');
  const named = (i: number, count: number): Device => {
    const names = Object.keys(containers[i]?.resources?.requests ?? {}).sort();
    return { name: `container-${i}-request-${names.indexOf(resource)}`, count };
  };
  for (const [i, container] of containers.entries()) {
    if (isPlainInit(container, i, inits.length) || wanted(container) === 0) continue;
    const device = named(i, wanted(container));
    own.set(i, device);
    map(container, device.name);
  }
  // Init containers reuse the devices of later containers. Those that need more share one extra request.
  let extra: Device | undefined;
  const sharing: ContainerExtendedResourceRequest[] = [];
  for (const [i, container] of containers.entries()) {
    if (!isPlainInit(container, i, inits.length)) continue;
    let missing = wanted(container);
    for (const [at, device] of own) {
      if (at < i || missing <= 0) continue;
      map(container, device.name);
      missing -= device.count;
    }
    if (missing <= 0) continue;
    const device = named(i, missing);
    if (extra === undefined || extra.count < device.count) extra = device;
    map(container, device.name);
    sharing.push(mappings.at(-1)!);
  }
  for (const mapping of sharing) mapping.requestName = extra?.name ?? mapping.requestName;
  const requests = [...own.values(), ...(extra ? [extra] : [])].map(({ name, count }) => ({
    name,
    exactly: { deviceClassName: deviceClass.metadata?.name ?? '', allocationMode: 'ExactCount', count },
  }));
  return { requests, mappings };
}

/** Converts the containers' requests for these extended resources to device requests. */
export function extendedNeeds(pod: Pod, resources: ReadonlyMap<string, DeviceClass>): ExtendedNeeds {
  const all = [...resources].sort(([a], [b]) => (a < b ? -1 : 1)).map(([name, own]) => needsFor(pod, name, own));
  return {
    requests: all.flatMap(({ requests }) => requests).sort((a, b) => (a.name < b.name ? -1 : 1)),
    mappings: all.flatMap(({ mappings }) => mappings),
  };
}

/** Builds the ResourceClaim for a pod's extended resources. The scheduler creates it once the pod gets a node. */
export const extendedClaim = ({ metadata }: Pod, { requests }: ExtendedNeeds): ResourceClaim => ({
  metadata: {
    name: unwrittenClaim,
    namespace: metadata?.namespace,
    uid: `${metadata?.uid} ${unwrittenClaim}`,
    generateName: `${metadata?.name}-extended-resources-`,
    annotations: { [extendedResourceAnnotation]: 'true' },
    ownerReferences: [
      { apiVersion: 'v1', kind: 'Pod', name: metadata?.name ?? '', uid: metadata?.uid ?? '', controller: true },
    ],
  },
  spec: { devices: { requests: [...requests] } },
});
