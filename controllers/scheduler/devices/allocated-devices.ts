import { addLists, quantityList, type QuantityList } from '../../../api/meta/quantity-list.ts';
import type { AllocationResult } from '../../../api/types/resource-v1.ts';

/** Amounts of a shared device's capacity, by name. */
export type Capacity = QuantityList;

/** The devices that are allocated to claims, by driver/pool/name. */
export class AllocatedDevices {
  /** devices that are allocated exclusively to one claim */
  readonly #whole = new Set<string>();
  /** the used capacity of devices that several claims share */
  readonly #shared = new Map<string, Capacity>();

  constructor(allocations: Iterable<AllocationResult>) {
    for (const { devices } of allocations) {
      for (const { driver, pool, device, adminAccess, shareID, consumedCapacity } of devices?.results ?? []) {
        // admin access does not consume a device
        if (adminAccess) continue;
        const id = `${driver}/${pool}/${device}`;
        if (shareID === undefined) this.#whole.add(id);
        else this.#shared.set(id, addLists(this.#shared.get(id) ?? new Map(), quantityList(consumedCapacity)));
      }
    }
  }

  isTaken(id: string): boolean {
    return this.#whole.has(id);
  }
  /** returns undefined if the device has no shared allocations */
  capacityOf(id: string): Capacity | undefined {
    return this.#shared.get(id);
  }
  isUsed(id: string): boolean {
    return this.#whole.has(id) || this.#shared.has(id);
  }
}
