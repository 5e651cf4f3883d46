/** Resolves cluster names according to Kubernetes' DNS specification 1.1.0, with CoreDNS' names for pods. */
import { serviceNameLabel } from '../../api/meta/annotations.ts';
import { isIPv4, isIPv6 } from 'node:net';
import type { SoaAnswer, SrvAnswer, StringAnswer, TxtAnswer } from 'dns-packet';
import { formatIp } from '../../api/meta/ip.ts';
import type { Service } from '../../api/types/core-v1.ts';
import type { Endpoint, EndpointSlice } from '../../api/types/discovery-v1.ts';

/** The Services and EndpointSlices from which DNS records are built. */
export interface NameSource {
  /** increases whenever one of the objects changes */
  readonly revision: number;
  service(namespace: string, name: string): Service | undefined;
  slicesOf(namespace: string, service: string): readonly EndpointSlice[];
  hasServicesIn(namespace: string): boolean;
  serviceAt(address: string): Service | undefined;
  /** slices with an endpoint at this address */
  slicesAt(address: string): readonly EndpointSlice[];
}

export type NameRecord = StringAnswer | SoaAnswer | SrvAnswer | TxtAnswer;

/**
 * The result of a lookup: all records of the name, or [] if it has none but names below it do. `missing` means that the
 * name does not exist, and `outside` that it is not a cluster name.
 */
export type FoundName = readonly NameRecord[] | 'missing' | 'outside';

const version = '1.1.0';
/** How long clients may cache a record, in seconds. */
export const ttl = 5;

/** The SOA record. It tells resolvers not to cache NXDOMAIN, because the name may exist a moment later. */
export const authority = (domain: string, seconds = 0): SoaAnswer => ({
  type: 'SOA',
  name: domain,
  ttl: seconds,
  data: {
    mname: `ns.dns.${domain}`,
    rname: `hostmaster.${domain}`,
    serial: 1,
    refresh: 7200,
    retry: 1800,
    expire: 86_400,
    minimum: 0,
  },
});

const addressType = (address: string): 'A' | 'AAAA' => (isIPv6(address) ? 'AAAA' : 'A');
const addressRecord = (name: string, data: string): NameRecord => ({ type: addressType(data), name, ttl, data });
const isHeadless = ({ spec }: Service): boolean => spec?.clusterIP === 'None';
export const clusterIps = ({ spec }: Service): string[] =>
  spec?.clusterIPs ?? (spec?.clusterIP ? [spec.clusterIP] : []);

/** Returns the endpoint's hostname, or else its address as a DNS label, such as `10-244-1-5`. */
const hostOf = ({ hostname }: Endpoint, address: string): string =>
  hostname || address.replace(/[.:]/g, '-').replace(/-$/, '-0');

/** An address of a Service: a cluster IP or an endpoint. */
interface Place {
  /** '' for a cluster IP */
  readonly host: string;
  readonly address: string;
  readonly ports: EndpointSlice['ports'];
}

/** Returns the ready endpoints. For publishNotReadyAddresses, the slices already mark all endpoints as ready. */
function readyEndpointsOf(slices: readonly EndpointSlice[]): Place[] {
  return slices
    .filter(({ addressType }) => addressType !== 'FQDN')
    .flatMap(({ endpoints, ports }) =>
      (endpoints ?? [])
        .filter(({ conditions }) => conditions?.ready !== false)
        .flatMap((endpoint) =>
          endpoint.addresses.map((address) => ({ host: hostOf(endpoint, address), address, ports })),
        ),
    );
}

/**
 * Returns one record per distinct address.
 * Duplicates occur because a pod can be in several slices, each with different ports.
 */
const addressRecords = (name: string, addresses: readonly string[]): NameRecord[] =>
  [...new Set(addresses)].map((address) => addressRecord(name, address));

/** As in CoreDNS, the `count` records of an answer share a weight of 100, and each has at least 1. */
const srv = (name: string, target: string, port: number, count: number): SrvAnswer => ({
  type: 'SRV',
  name,
  ttl,
  data: { priority: 0, weight: Math.max(1, Math.floor(100 / count)), port, target },
});

/** Returns the places with a port that matches DNS labels such as `_http._tcp`, without their other ports. */
const withPort = (places: readonly Place[], [name, protocol]: readonly string[]): Place[] =>
  places.flatMap(({ host, address, ports: all }) => {
    const ports = (all ?? []).filter(
      (port) => `_${port.name ?? ''}` === name && `_${(port.protocol ?? 'TCP').toLowerCase()}` === protocol,
    );
    return ports.length === 0 ? [] : [{ host, address, ports }];
  });

function portRecords(asked: string, own: string, places: readonly Place[]): NameRecord[] {
  const targets = places.flatMap(({ host, ports }) =>
    (ports ?? []).flatMap(({ port }) => (port === undefined ? [] : [{ host, port }])),
  );
  // as in CoreDNS, the weight is divided before duplicates are removed, so a pod with two addresses counts twice
  const records = targets.map(({ host, port }) => srv(asked, host ? `${host}.${own}` : own, port, targets.length));
  return [...new Map(records.map((record) => [`${record.data.target} ${record.data.port}`, record])).values()];
}

/** Returns the records of a Service or of a name below it. `labels` are the DNS labels before the Service's name. */
function serviceNames(
  asked: string,
  labels: readonly string[],
  service: Service,
  own: string,
  source: NameSource,
): FoundName {
  const { namespace = '', name = '' } = service.metadata ?? {};
  if (service.spec?.type === 'ExternalName') {
    const data = (service.spec.externalName ?? '').replace(/\.$/, '');
    return labels.length === 0 && data !== '' ? [{ type: 'CNAME', name: asked, ttl, data }] : 'missing';
  }
  if (labels.length > 2) return 'missing';
  const [label] = labels;
  if (labels.length === 1 && (label === '_tcp' || label === '_udp')) return [];
  let places: Place[] =
    isHeadless(service) || labels.length === 1
      ? readyEndpointsOf(source.slicesOf(namespace, name))
      : clusterIps(service).map((address) => ({ host: '', address, ports: service.spec?.ports }));
  if (labels.length === 1) places = places.filter(({ host }) => host.toLowerCase() === label);
  if (labels.length === 2) places = withPort(places, labels);
  // as in CoreDNS, a headless Service without ready endpoints gets NXDOMAIN
  if (places.length === 0) return 'missing';
  const addresses = places.map(({ address }) => address);
  return [...addressRecords(asked, addresses), ...portRecords(asked, own, places)];
}

/** Answers names such as `10-244-1-5.default.pod` with the address in the name, even if no pod has it. */
function podNames(asked: string, labels: readonly string[]): FoundName {
  const [label = ''] = labels;
  const address = [label.replaceAll('-', '.'), label.replaceAll('-', ':')].find((each) => isIPv4(each) || isIPv6(each));
  return labels.length === 1 && address !== undefined ? [addressRecord(asked, address)] : 'missing';
}

/**
 * Returns the address in a name under `in-addr.arpa` or `ip6.arpa`, such as `5.1.244.10.in-addr.arpa`; else undefined.
 */
function reversedAddress(name: string): string | undefined {
  const labels = name.split('.').toReversed();
  const [, kind, ...digits] = labels;
  if (labels[0] !== 'arpa') return undefined;
  if (kind === 'in-addr') return digits.join('.');
  if (kind !== 'ip6' || digits.length !== 32 || !digits.every((digit) => /^[\da-f]$/.test(digit))) return undefined;
  return formatIp(Array.from({ length: 16 }, (_, i) => parseInt(`${digits[2 * i]}${digits[2 * i + 1]}`, 16)));
}

function reverseNames(asked: string, address: string, domain: string, source: NameSource): FoundName {
  const pointer = (data: string): NameRecord => ({ type: 'PTR', name: asked, ttl, data });
  const nameIn = (namespace = '', service = ''): string => `${service}.${namespace}.svc.${domain}`;
  const service = source.serviceAt(address)?.metadata;
  if (service !== undefined) return [pointer(nameIn(service.namespace, service.name))];
  const names = source.slicesAt(address).flatMap((slice) => {
    const own = nameIn(slice.metadata?.namespace, slice.metadata?.labels?.[serviceNameLabel]);
    return readyEndpointsOf([slice]).flatMap((entry) => (entry.address === address ? [`${entry.host}.${own}`] : []));
  });
  // clients take the first name, so a pod's own host name comes before one derived from its address
  const isDerived = (name: string): number => Number(name.startsWith(`${hostOf({ addresses: [] }, address)}.`));
  return names.length === 0 ? 'outside' : [...new Set(names)].sort((a, b) => isDerived(a) - isDerived(b)).map(pointer);
}

/** Returns the records of a name. `name` comes from the query, without the final dot. */
export function findName(name: string, domain: string, source: NameSource): FoundName {
  const lower = name.toLowerCase();
  const reversed = reversedAddress(lower);
  if (reversed !== undefined) return reverseNames(lower, reversed, domain, source);
  if (lower === domain) return [authority(domain, ttl), { type: 'NS', name, ttl, data: `ns.dns.${domain}` }];
  if (!lower.endsWith(`.${domain}`)) return 'outside';
  const labels = lower.slice(0, -domain.length - 1).split('.');
  if (labels.join() === 'dns-version') return [{ type: 'TXT', name, ttl, data: version }];
  if (labels.join() === 'ns,dns')
    return addressRecords(name, clusterIps(source.service('kube-system', 'kube-dns') ?? {}));
  const [kind, namespace, service, ...more] = labels.toReversed();
  if (kind !== 'svc' && kind !== 'pod') return 'missing';
  if (namespace === undefined) return [];
  if (kind === 'pod' && service !== undefined) return podNames(name, [...more.toReversed(), service]);
  if (service === undefined) return source.hasServicesIn(namespace) ? [] : 'missing';
  const found = source.service(namespace, service);
  const own = `${service}.${namespace}.svc.${domain}`;
  return found === undefined ? 'missing' : serviceNames(name, more.toReversed(), found, own, source);
}

const machineNames = ['host.kuorum.internal', 'host.docker.internal'];

/**
 * Resolves the names by which pods reach this machine.
 * Returns `missing` if a search domain was appended to such a name, so that the query is not forwarded upstream.
 */
export function findMachine(name: string, addresses: readonly string[]): FoundName | undefined {
  const lower = name.toLowerCase();
  if (machineNames.includes(lower)) return addresses.map((address) => addressRecord(name, address));
  return machineNames.some((each) => lower.startsWith(`${each}.`)) ? 'missing' : undefined;
}

/** The maximum number of SRV targets whose addresses are added to an answer. More would make it too large. */
const targetsMax = 32;

/**
 * Returns A and AAAA records for the SRV targets, to save clients more queries. `records` must be those of one Service.
 */
export function targetAddresses(records: readonly NameRecord[], domain: string, source: NameSource): NameRecord[] {
  const all = records.flatMap((record) => (record.type === 'SRV' ? [record.data.target] : []));
  const targets = new Set(all.slice(0, targetsMax));
  const [first] = targets;
  if (first === undefined) return [];
  const [namespace = '', name = '', host] = first.slice(0, -`.svc.${domain}`.length).split('.').toReversed();
  const service = source.service(namespace, name);
  if (host === undefined) return service === undefined ? [] : clusterIps(service).map((ip) => addressRecord(first, ip));
  const own = first.slice(host.length);
  const readyEndpoints = Map.groupBy(readyEndpointsOf(source.slicesOf(namespace, name)), (entry) => entry.host + own);
  return [...targets].flatMap((target) =>
    addressRecords(
      target,
      (readyEndpoints.get(target) ?? []).map(({ address }) => address),
    ),
  );
}
