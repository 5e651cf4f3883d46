import type { Endpoint, EndpointSlice } from '../../api/types/discovery-v1.ts';
import { canonicalIp } from '../../base/net/ip-address.ts';

export type Family = 'IPv4' | 'IPv6';

/** One address and port of a Service's endpoints. */
export interface EndpointPlace {
  readonly ip: string;
  readonly port: number;
  /** true if it is on this proxy's node */
  readonly isLocal: boolean;
  readonly isReady: boolean;
  /** true if it is terminating, but still serving */
  readonly isLeaving: boolean;
  /** the nodes and zones in its topology hints */
  readonly forNodes: readonly string[];
  readonly forZones: readonly string[];
}

export interface NodeView {
  readonly nodeName: string;
  /** this node's zone */
  readonly zone: string;
  /** returns true if the endpoint's pod is simulated, and so has no process that could serve traffic */
  readonly isSimulated: (endpoint: Endpoint) => boolean;
}

/** Only IPv6 addresses have several valid spellings. */
const ipOf = ({ addresses: [ip = ''] }: Endpoint): string => (ip.includes(':') ? canonicalIp(ip) : ip);

const placeOf = (endpoint: Endpoint, port: number, { nodeName }: NodeView): EndpointPlace => {
  const { ready = true, serving = true, terminating = false } = endpoint.conditions ?? {};
  return {
    ip: ipOf(endpoint),
    port,
    isLocal: endpoint.nodeName === nodeName,
    isReady: ready,
    isLeaving: serving && terminating,
    forNodes: (endpoint.hints?.forNodes ?? []).map(({ name }) => name),
    forZones: (endpoint.hints?.forZones ?? []).map(({ name }) => name),
  };
};

/**
 * Returns the endpoints of a Service's port, sorted by address and without duplicates. Duplicates occur while the
 * controller moves an endpoint from one slice to another.
 */
export function endpointPlaces(
  slices: readonly EndpointSlice[],
  { name = '', protocol = 'TCP' }: { readonly name?: string; readonly protocol?: string },
  family: Family,
  view: NodeView,
): EndpointPlace[] {
  const places = new Map<string, EndpointPlace>();
  // `endpoints` and `ports` may be null, because Go writes empty lists that way
  for (const { addressType, endpoints, ports } of slices) {
    if (addressType !== family) continue;
    const port = ports?.find((each) => (each.name ?? '') === name && (each.protocol ?? 'TCP') === protocol)?.port;
    // the API accepts any number here, and one invalid port would make the firewall reject the rules of all Services
    if (port === undefined || port < 1 || port > 65_535) continue;
    for (const endpoint of endpoints ?? []) {
      if (endpoint.addresses.length === 0 || view.isSimulated(endpoint)) continue;
      const place = placeOf(endpoint, port, view);
      const key = `${place.ip} ${place.port}`;
      if (places.get(key)?.isReady !== true) places.set(key, place);
    }
  }
  return [...places.keys()].sort().map((key) => places.get(key) as EndpointPlace);
}

/** Returns the addresses of ready endpoints on this node, for all ports. */
export const localAddresses = (slices: readonly EndpointSlice[], { nodeName, isSimulated }: NodeView): Set<string> =>
  new Set(
    slices
      .flatMap(({ endpoints }) => endpoints ?? [])
      .filter((each) => each.nodeName === nodeName && each.conditions?.ready !== false && !isSimulated(each))
      .map(ipOf),
  );
