import { newestSlices } from '../../../api/kinds/resource/newest-slices.ts';
import { addLists, quantityList, type QuantityList } from '../../../api/meta/quantity-list.ts';
import type { DeviceRequestAllocationResult, ResourceClaim, ResourceSlice } from '../../../api/types/resource-v1.ts';

/** A DRA driver's pool of devices, as its newest ResourceSlices describe it. */
export interface DevicePool {
  readonly driver: string;
  readonly name: string;
  readonly slices: readonly ResourceSlice[];
  /** the names of the devices that are allocated to claims */
  readonly inUse: ReadonlySet<string>;
  /** how much of each capacity, such as `memory`, the claims consume on shared devices */
  readonly consumed: QuantityList;
}

/** The devices that are allocated to claims, except for allocations with admin access. */
const usedDevices = (claims: readonly ResourceClaim[]): DeviceRequestAllocationResult[] =>
  claims.flatMap(({ status }) => status?.allocation?.devices?.results ?? []).filter(({ adminAccess }) => !adminAccess);

/**
 * Returns the pools of a driver, sorted by name. Only the slices of a pool's highest generation count, because old
 * slices remain for a while after a driver changes the pool.
 */
export function devicePools(
  driver: string,
  slices: readonly ResourceSlice[],
  claims: readonly ResourceClaim[],
): DevicePool[] {
  const byName = Map.groupBy(
    slices.filter(({ spec }) => spec.driver === driver),
    ({ spec }) => spec.pool.name,
  );
  const used = Map.groupBy(
    usedDevices(claims).filter((each) => each.driver === driver),
    ({ pool }) => pool,
  );
  return Array.from(byName, ([name, all]): DevicePool => {
    const own = used.get(name) ?? [];
    return {
      driver,
      name,
      slices: newestSlices(all),
      inUse: new Set(own.map(({ device }) => device)),
      consumed: own.map(({ consumedCapacity }) => quantityList(consumedCapacity)).reduce(addLists, new Map()),
    };
  }).sort((a, b) => (a.name < b.name ? -1 : 1));
}
