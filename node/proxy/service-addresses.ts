import { cidrFamily, ipFamily } from '../../api/meta/ip.ts';
import type { Service, ServicePort } from '../../api/types/core-v1.ts';
import { movedPortOf } from '../../api/extensions/moved-port.ts';
import { canonicalIp } from '../../base/net/ip-address.ts';
import { IpBlock } from '../../base/net/ip-block.ts';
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

/**
 * Returns the sources of one IP family that `loadBalancerSourceRanges` admits. If the ranges contain this node's
 * address, the result includes the load balancer's addresses: a node that holds one of them uses it as its source.
 */
export function sourceRangesOf(service: Service, family: Family, nodeIps: readonly string[] = []): string[] {
  const ranges = (service.spec?.loadBalancerSourceRanges ?? [])
    .map((range) => range.trim()) // the API allows spaces around them
    .filter((range) => cidrFamily(range) === family);
  const isListed = (ip: string): boolean => ranges.some((range) => IpBlock.parse(range)?.offsetOf(ip) !== undefined);
  if (!nodeIps.some(isListed)) return ranges;
  return [...ranges, ...addressesOf(service, family).balancers.filter((ip) => !isListed(ip))];
}

/** Returns how long a client stays with its endpoint. Undefined without session affinity. */
export const affinitySecondsOf = ({ spec }: Service): number | undefined =>
  spec?.sessionAffinity === 'ClientIP'
    ? (spec.sessionAffinityConfig?.clientIP?.timeoutSeconds ?? affinitySecondsDefault)
    : undefined;
