import type { Service } from '../../../api/types/core-v1.ts';
import type { IPAddress } from '../../../api/types/networking-v1.ts';
import { canonicalIp } from '../../../base/net/ip-address.ts';
import { clusterIpsOf, isManaged, isReservedFor } from './address-object.ts';

/**
 * A real kube-apiserver reserves an address before it writes the Service, and abandons the write after this time. A
 * reservation younger than this is kept, because its Service may still appear.
 */
const unfinishedMs = 60_000;

export interface AddressRepair {
  readonly ip: string;
  /** the Service for which the address must be reserved; undefined if the reservation is unused */
  readonly service: Service | undefined;
}

/**
 * Finds reservations (IPAddress objects) without a Service, and Services without a reservation, whose address could be
 * allocated twice. Both happen if users change IPAddresses, or if another API server stops between writing the
 * IPAddress and the Service.
 */
export function planRepairs(
  services: readonly Service[],
  addresses: readonly IPAddress[],
  nowMs: number,
): AddressRepair[] {
  const byIp = new Map(addresses.map((address) => [address.metadata?.name ?? '', address]));
  const owners = new Map<string, Service[]>();
  for (const service of services)
    for (const ip of clusterIpsOf(service).map(canonicalIp)) owners.getOrInsert(ip, []).push(service);
  const repairs: AddressRepair[] = [];
  for (const [ip, sharing] of owners) {
    const address = byIp.get(ip);
    const [service] = sharing;
    // If two Services have the same address, a reservation for either of them counts as correct.
    if (!address || !sharing.some((owner) => isReservedFor(address, owner))) repairs.push({ ip, service });
  }
  for (const [ip, address] of byIp) {
    const ageMs = nowMs - Date.parse(address.metadata?.creationTimestamp ?? '');
    if (isManaged(address) && !owners.has(ip) && !(ageMs < unfinishedMs)) repairs.push({ ip, service: undefined });
  }
  return repairs;
}
