import { countersOf, usesOf } from '../../../api/devices/counters.ts';
import { addQuantities, compareQuantities, subtractQuantities, zeroQuantity } from '../../../api/meta/quantity.ts';
import type { Quantity } from '../../../api/meta/quantity.ts';
import type { AllocatedDevices } from './allocated-devices.ts';
import { deviceIdOf, type DevicePool, type OfferedDevice } from './device-pools.ts';

type Counters = Map<string, Quantity>;

/**
 * The counters that a pool's devices share, such as the memory of a partitioned GPU.
 * Allocated devices consume these counters.
 */
export class PoolCounters {
  readonly #allocated: AllocatedDevices;
  /** the remaining amount of each counter, by pool */
  readonly #left = new Map<string, Counters>();

  constructor(allocated: AllocatedDevices) {
    this.#allocated = allocated;
  }

  /** Reduces the counters by the device's consumption. If too little is left, changes nothing and returns false. */
  take({ device, pool }: OfferedDevice): boolean {
    const left = this.#leftOf(pool);
    const uses = usesOf(device);
    for (const [name, amount] of uses) left.set(name, subtractQuantities(left.get(name) ?? zeroQuantity, amount));
    // check all counters, not only this device's, so that an overcommitted pool allocates nothing more
    if ([...left.values()].every((amount) => compareQuantities(amount, zeroQuantity) >= 0)) return true;
    this.#add(left, uses);
    return false;
  }

  giveBack({ device, pool }: OfferedDevice): void {
    this.#add(this.#leftOf(pool), usesOf(device));
  }

  #add(left: Counters, uses: ReturnType<typeof usesOf>): void {
    for (const [name, amount] of uses) left.set(name, addQuantities(left.get(name) ?? zeroQuantity, amount));
  }

  #leftOf(pool: DevicePool): Counters {
    const known = this.#left.get(pool.id);
    if (known) return known;
    const left = countersOf(pool.counterSets.values());
    for (const slice of pool.allSlices) {
      for (const device of slice.spec.devices ?? []) {
        if (!this.#allocated.isUsed(deviceIdOf(slice, device))) continue;
        for (const [name, amount] of usesOf(device))
          left.set(name, subtractQuantities(left.get(name) ?? zeroQuantity, amount));
      }
    }
    this.#left.set(pool.id, left);
    return left;
  }
}
