import { mainAndSidecars } from '../../api/pods/containers.ts';
import type { Pod, Service, ServicePort } from '../../api/types/core-v1.ts';
import { endpointAddressOf } from './endpoint-address.ts';

export interface ResolvedPort {
  readonly name?: string;
  readonly port: number;
  readonly protocol: string;
  readonly appProtocol?: string;
}

/** Returns the pod's port for a service port. Pods can have different numbers for the same named port. */
function resolvePort(port: ServicePort, pod: Pod): number | undefined {
  const target =
    port.targetPort === undefined || port.targetPort === 0 || port.targetPort === '' ? port.port : port.targetPort;
  if (typeof target === 'number') return target;
  for (const container of mainAndSidecars(pod)) {
    for (const candidate of container.ports ?? []) {
      if (candidate.name === target && (candidate.protocol ?? 'TCP') === (port.protocol ?? 'TCP'))
        return candidate.containerPort;
    }
  }
  return undefined;
}

/** Resolves the service's target ports for one pod. Skips named ports that the pod does not declare. */
export function resolvePorts(service: Service, pod: Pod): ResolvedPort[] {
  return (service.spec?.ports ?? []).flatMap((port) => {
    const number = resolvePort(port, pod);
    if (number === undefined) return [];
    const { name, appProtocol, protocol = 'TCP' } = port;
    return [{ ...(name ? { name } : {}), port: number, protocol, ...(appProtocol ? { appProtocol } : {}) }];
  });
}

/** Returns the pod's address of this IP family; undefined if it has none, or none that is valid in an endpoint. */
export function podIpOf(pod: Pod, family: string): string | undefined {
  const ips = [...(pod.status?.podIPs ?? []).map((p) => p.ip), pod.status?.podIP];
  return ips.map((ip) => endpointAddressOf(ip ?? '')).find((ip) => ip && ip.includes(':') === (family === 'IPv6'));
}

/** False for ExternalName services and those without a selector, whose endpoints Kubernetes does not manage. */
export const hasManagedEndpoints = (service: Service): boolean =>
  service.spec?.type !== 'ExternalName' && Object.keys(service.spec?.selector ?? {}).length > 0;
