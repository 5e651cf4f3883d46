import { cidrFamily, ipFamily } from '../../api/meta/ip.ts';
import type { Service, ServicePort } from '../../api/types/core-v1.ts';
import { movedPortOf } from '../../api/extensions/moved-port.ts';
import { canonicalIp } from '../../base/net/ip-address.ts';
import type { Family } from './endpoint-places.ts';

const proxyNameLabel = 'service.kubernetes.io/service-proxy-name';
const affinitySecondsDefault = 10_800;

/** False if another proxy serves the Service, or if the Service needs only DNS (it is headless or an ExternalName). */
export const isProxied = ({ metadata, spec }: Service): boolean =>
  spec?.type !== 'ExternalName' &&
  (spec?.clusterIP ?? '') !== '' &&
  spec?.clusterIP !== 'None' &&
  metadata?.labels?.[proxyNameLabel] === undefined;

/**
 * Maps each loopback IP of a load balancer to its ports, as in `127.25.43.51` → `[80, 8080]`. The first port is the
 * Service's own. The second is the port that this machine bound instead, if it could not bind the first. Pods can use
 * either port. The map is empty if the load balancer has no loopback IP.
 */
export function machinePorts(
  { spec, status }: Service,
  { port, protocol = 'TCP' }: ServicePort,
): Map<string, number[]> {
  const ingress = spec?.type === 'LoadBalancer' ? (status?.loadBalancer?.ingress ?? []) : [];
  const own = ingress.filter(({ ip = '', ipMode }) => ipMode === 'Proxy' && ip.startsWith('127.'));
  return new Map(
    own.map(({ ip = '', ports = [] }) => {
      const portStatus = ports.find((each) => each.port === port && each.protocol === protocol);
      const moved = portStatus?.error === undefined ? undefined : movedPortOf(portStatus.error);
      return [ip, moved === undefined ? [port] : [port, moved]];
    }),
  );
}

export interface ServiceAddresses {
  readonly cluster: string | undefined;
  readonly external: readonly string[];
  readonly balancers: readonly string[];
}

/** The addresses are canonical, because nft refuses a transaction that adds one address in two spellings. */
export function addressesOf({ spec, status }: Service, family: Family): ServiceAddresses {
  const own = (all: readonly (string | undefined)[]): string[] =>
    all.flatMap((ip = '') => (ipFamily(ip) === family ? canonicalIp(ip) : []));
  const ingress = (status?.loadBalancer?.ingress ?? []).filter(({ ipMode }) => ipMode !== 'Proxy');
  return {
    cluster: own(spec?.clusterIPs ?? [spec?.clusterIP])[0],
    external: own(spec?.externalIPs ?? []),
    balancers: spec?.type === 'LoadBalancer' ? own(ingress.map(({ ip }) => ip)) : [],
  };
}

/** Returns the Service's `loadBalancerSourceRanges` of one IP family. The API allows spaces around them. */
export const sourceRangesOf = ({ spec }: Service, family: Family): string[] =>
  (spec?.loadBalancerSourceRanges ?? []).map((range) => range.trim()).filter((range) => cidrFamily(range) === family);

/** Returns how long a client stays with its endpoint. Undefined without session affinity. */
export const affinitySecondsOf = ({ spec }: Service): number | undefined =>
  spec?.sessionAffinity === 'ClientIP'
    ? (spec.sessionAffinityConfig?.clientIP?.timeoutSeconds ?? affinitySecondsDefault)
    : undefined;
