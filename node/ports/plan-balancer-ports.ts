import { movedPortOf } from '../../api/extensions/moved-port.ts';
import type { Service } from '../../api/types/core-v1.ts';
import { keyOf } from '../../client/types.ts';
import type { HostPort } from './plan-host-ports.ts';

/** True for a port in the NodePort range, which load balancers must not use at 127.0.0.1. */
export const isNodePort = (port: number): boolean => port >= 30_000 && port <= 32_767;

export const ownerAtLocalhost = (service: string): string => `${service} at localhost`;

/**
 * Returns the host ports to open for LoadBalancer Services with a loopback ingress address, keyed by the ports' owner
 * (the Service's key, or `ownerAtLocalhost`). The controllers open these ports too, but only on their own machine. They
 * name the same owners, so they and this node can request the same port without a conflict.
 */
export function planBalancerPorts(services: readonly Service[]): Map<string, HostPort[]> {
  const owned = new Map<string, HostPort[]>();
  for (const service of services.filter(({ spec }) => spec?.type === 'LoadBalancer')) {
    const ingress = service.status?.loadBalancer?.ingress?.find(({ ip }) => ip?.startsWith('127.'));
    if (ingress === undefined) continue;
    const ports = (service.spec?.ports ?? []).flatMap(({ port: inner, protocol = 'TCP' }): HostPort[] => {
      const error = ingress.ports?.find((each) => each.port === inner && each.protocol === protocol)?.error;
      const port = error === undefined ? inner : movedPortOf(error);
      const to = { host: service.spec?.clusterIP ?? '', port: inner };
      return port === undefined ? [] : [{ port, ...(protocol === 'UDP' && { protocol: 'UDP' as const }), to }];
    });
    owned.set(
      keyOf(service),
      ports.map((port) => ({ ...port, address: ingress.ip })),
    );
    owned.set(
      ownerAtLocalhost(keyOf(service)),
      ports.filter(({ port }) => !isNodePort(port)),
    );
  }
  return owned;
}
