import { movedPortOf } from '../../api/extensions/moved-port.ts';
import type { Service, ServicePort } from '../../api/types/core-v1.ts';
import { keyOf } from '../../client/types.ts';
import { byAge, nodePortTarget, portId, type HostPort } from './plan-host-ports.ts';

/** True for a port in the NodePort range, which load balancers must not use at 127.0.0.1. */
const isNodePort = (port: number): boolean => port >= 30_000 && port <= 32_767;

export const ownerAtLocalhost = (service: string): string => `${service} at localhost`;

/** A load balancer forwards to the cluster IP, unless that routes only to the pods of one node. */
export const balancerTarget = (service: Service, { port, nodePort }: ServicePort): HostPort['to'] =>
  service.spec?.internalTrafficPolicy === 'Local' && nodePort
    ? nodePortTarget(service, nodePort)
    : { host: service.spec?.clusterIP ?? '', port };

/**
 * Returns the host ports to open for LoadBalancer Services with a loopback ingress address, keyed by the ports' owner
 * (the Service's key, or `ownerAtLocalhost`). The controllers open these ports too, but only on their own machine. They
 * name the same owners, so they and this node can request the same port without a conflict.
 * The oldest Service with a port gets it on localhost, so that a restart does not lead clients to another Service.
 */
export function planBalancerPorts(services: readonly Service[]): Map<string, HostPort[]> {
  const owned = new Map<string, HostPort[]>();
  const taken = new Set<string>();
  for (const service of services.filter(({ spec }) => spec?.type === 'LoadBalancer').sort(byAge)) {
    const ingress = service.status?.loadBalancer?.ingress?.find(({ ip }) => ip?.startsWith('127.'));
    if (ingress === undefined) continue;
    const ports = (service.spec?.ports ?? []).flatMap((own): HostPort[] => {
      const { port: inner, protocol = 'TCP' } = own;
      const error = ingress.ports?.find((each) => each.port === inner && each.protocol === protocol)?.error;
      const port = error === undefined ? inner : movedPortOf(error);
      const to = balancerTarget(service, own);
      return port === undefined ? [] : [{ port, ...(protocol === 'UDP' && { protocol: 'UDP' as const }), to }];
    });
    owned.set(
      keyOf(service),
      ports.map((port) => ({ ...port, address: ingress.ip })),
    );
    owned.set(
      ownerAtLocalhost(keyOf(service)),
      ports.filter((each) => !isNodePort(each.port) && !taken.has(portId(each))),
    );
    for (const each of ports) taken.add(portId(each));
  }
  return owned;
}
