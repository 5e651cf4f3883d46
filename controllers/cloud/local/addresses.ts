/**
 * Addresses of a local cluster in 127.0.0.0/8.
 * Two running clusters never share an address, since each address encodes the API port:
 *
 *     port 6443 = 25 · 256 + 43  →  127.25.43.0/24: nodes from 127.25.43.1 on, load balancers from 127.25.43.51 on
 */
import type { Node, Service } from '../../../api/types/core-v1.ts';
import { isLoopback } from '../../../base/net/ip-address.ts';
import { keyOf } from '../../../client/types.ts';

const lastNode = 50;
const firstBalancer = 51;
const lastBalancer = 254;

/** Returns the prefix of the cluster's addresses, such as `127.25.43.` for port 6443. */
const netOf = (apiPort: number): string => `127.${Math.floor(apiPort / 256)}.${apiPort % 256}.`;

/** All addresses of a cluster on this machine: `127.25.43.0/24` */
export const machineRange = (apiPort: number): string => `${netOf(apiPort)}0/24`;

/**
 * Returns the address in 127.0.0.0/8 at which this machine reaches a node. A node that simulates its pods gets none,
 * because nothing would listen there. Such a node is recognized by its loopback InternalIP.
 */
export function nodeAddress({ metadata, status }: Node, apiPort: number): string | undefined {
  const number = Number(/^node-(\d+)$/.exec(metadata?.name ?? '')?.[1] ?? 0);
  const inner = (status?.addresses ?? []).flatMap(({ type, address }) => (type === 'InternalIP' ? [address] : []));
  const isReal = inner.length > 0 && !inner.some(isLoopback);
  return isReal && number >= 1 && number <= lastNode ? `${netOf(apiPort)}${number}` : undefined;
}

const assignedAddress = ({ status }: Service, net: string): string | undefined =>
  status?.loadBalancer?.ingress?.find(({ ip }) => ip?.startsWith(net))?.ip;

/** True if another load balancer implementation serves the Service: its status has a hostname or a non-127.x IP. */
export const isForeign = ({ status }: Service): boolean =>
  status?.loadBalancer?.ingress?.some(({ ip, hostname }) => hostname !== undefined || !ip?.startsWith('127.')) === true;

const portsOf = ({ spec }: Service): string[] =>
  (spec?.ports ?? []).map(({ port, protocol = 'TCP' }) => `${port}/${protocol}`);

/**
 * Returns a Service's current load balancer address, or else a free one. If none is free, the Service shares an address
 * with Services that use different ports. `chosen` holds the addresses that we have already assigned, by Service key,
 * because a Service's status may not show its address yet.
 */
export function balancerAddress(
  service: Service,
  all: readonly Service[],
  chosen: ReadonlyMap<string, string>,
  apiPort: number,
): string {
  const net = netOf(apiPort);
  const own = assignedAddress(service, net) ?? chosen.get(keyOf(service)); // a restore may have changed the status
  if (own !== undefined) return own;
  const users = new Map<string, Service[]>();
  for (const other of all) {
    const address = chosen.get(keyOf(other)) ?? assignedAddress(other, net);
    if (address !== undefined && keyOf(other) !== keyOf(service)) users.getOrInsert(address, []).push(other);
  }
  const addresses = Array.from({ length: lastBalancer - firstBalancer + 1 }, (_, i) => `${net}${firstBalancer + i}`);
  const wanted = portsOf(service);
  const hasFreePorts = (address: string): boolean =>
    !users.get(address)?.some((other) => portsOf(other).some((port) => wanted.includes(port)));
  const found = addresses.find((address) => !users.has(address)) ?? addresses.find(hasFreePorts);
  if (found === undefined)
    throw new Error(
      'no load balancer address is free: on every address, another Service already uses a port that this one needs',
    );
  return found;
}
