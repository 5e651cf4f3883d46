/**
 * Computes the addresses at which the userspace proxy (forwarder.ts) listens for a Service, and the endpoints to which
 * it connects.
 */
import type { Service } from '../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../api/types/discovery-v1.ts';
import type { Target } from '../../base/net/connect-target.ts';
import { keyOf } from '../../client/types.ts';
import { chooseEndpoints } from './choose-endpoints.ts';
import { endpointPlaces, type Family } from './endpoint-places.ts';
import type { ProxyView } from './nftables/service-rules.ts';
import { addressesOf, affinitySecondsOf, isProxied } from './service-addresses.ts';

export interface ForwardedPort extends Target {
  readonly protocol: 'tcp' | 'udp';
  /** the endpoints in a fixed order. If there are none, connections are refused */
  readonly targets: readonly Target[];
  /** set for `sessionAffinity: ClientIP`. All addresses of a Service's port have the same `id` */
  readonly affinity: { readonly id: string; readonly seconds: number } | undefined;
}

const anyHost: Readonly<Record<Family, string>> = { IPv4: '0.0.0.0', IPv6: '::' };

export function forwardedPorts(
  service: Service,
  slices: readonly EndpointSlice[],
  family: Family,
  view: ProxyView,
): ForwardedPort[] {
  if (!isProxied(service)) return [];
  const { spec } = service;
  const { cluster, external, balancers } = addressesOf(service, family);
  const seconds = affinitySecondsOf(service);
  return (spec?.ports ?? []).flatMap((port): ForwardedPort[] => {
    const protocol = (port.protocol ?? 'TCP').toLowerCase();
    if (protocol !== 'tcp' && protocol !== 'udp') return [];
    const chosen = chooseEndpoints(endpointPlaces(slices, port, family, view), view);
    const affinity = seconds === undefined ? undefined : { id: `${keyOf(service)}/${protocol}/${port.port}`, seconds };
    const at = (host: string, own: number, policy: string | undefined): ForwardedPort[] => {
      const places = policy === 'Local' ? chosen.local : chosen.cluster;
      const targets = places.map((place) => ({ host: place.ip, port: place.port }));
      return [{ protocol, host, port: own, targets, affinity }];
    };
    const isAnswered = chosen.cluster.length === 0 && view.answeredElsewhere?.includes(cluster ?? '') === true;
    return [
      ...(cluster === undefined || isAnswered ? [] : at(cluster, port.port, spec?.internalTrafficPolicy)),
      ...[...external, ...balancers].flatMap((host) => at(host, port.port, spec?.externalTrafficPolicy)),
      ...(port.nodePort ? at(anyHost[family], port.nodePort, spec?.externalTrafficPolicy) : []),
    ];
  });
}
