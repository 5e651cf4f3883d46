import type { AllocatedDevices, Capacity } from './allocated-devices.ts';
import { capacityFor } from './device-capacity.ts';
import type { ConstraintCheck } from './device-constraints.ts';
import { PoolCounters } from './device-counters.ts';
import type { OfferedDevice } from './device-pools.ts';
import { devicesPerClaimMax, type RequestAlternative } from './device-requests.ts';
import { isTolerated } from './device-taints.ts';

/** A device that a request gets. */
export interface Choice {
  readonly wish: RequestAlternative;
  readonly device: OfferedDevice;
  /** for a shared device, the capacity that the request consumes */
  readonly takes?: Capacity;
}

/** One device request of a ResourceClaim, with its alternatives. `claim` is the claim's index. */
export interface Need {
  readonly claim: number;
  readonly wishes: readonly RequestAlternative[];
}

/** The maximum number of devices to try on one node; the search would otherwise take exponential time. */
const triesMax = 200_000;

/**
 * Chooses devices for each request, and backtracks when a later request finds none:
 *
 *     request a wants any GPU, request b wants a large one
 *     first try:   a takes the large GPU, b finds none
 *     second try:  a takes the small GPU, b takes the large one
 */
export class DeviceSearch {
  readonly #needs: readonly Need[];
  readonly #allocated: AllocatedDevices;
  readonly #counters: PoolCounters;
  readonly #constraints: readonly (readonly ConstraintCheck[])[];
  /** the devices chosen so far for each claim */
  readonly #choices: Choice[][];
  /** by device id, the indexes of the claims that get the whole device */
  readonly #owners = new Map<string, number[]>();
  readonly #shares = new Map<string, Capacity[]>();
  /** the results of `#traitsOf`, by device id */
  readonly #traits = new Map<string, string>();
  #tries = 0;

  constructor(
    needs: readonly Need[],
    constraints: readonly (readonly ConstraintCheck[])[],
    allocated: AllocatedDevices,
  ) {
    this.#needs = needs;
    this.#constraints = constraints;
    this.#allocated = allocated;
    this.#counters = new PoolCounters(allocated);
    this.#choices = constraints.map(() => []);
  }

  /** Returns the first solution found, as a list of devices for each claim; undefined if there is none. */
  run(): readonly (readonly Choice[])[] | undefined {
    return this.#fulfil(0) ? this.#choices : undefined;
  }

  #fulfil(at: number): boolean {
    const need = this.#needs[at];
    return (
      need === undefined ||
      need.wishes.some((wish) => (wish.isForAll ? this.#takeAll(at, wish) : this.#pick(at, wish, wish.count, 0)))
    );
  }

  /**
   * Picks `missing` more devices for a request.
   * It tries only candidates from index `from` on, because another order of the same devices is no new solution.
   * It also skips a device if an interchangeable one (see `#kindOf`) has `failed`, because this device would fail
   * too. So it finds the same first solution as a full search.
   */
  #pick(at: number, wish: RequestAlternative, missing: number, from: number, failed: readonly string[] = []): boolean {
    if (missing === 0) return this.#fulfil(at + 1);
    const { claim } = this.#needs[at]!;
    if (missing > devicesPerClaimMax - this.#choices[claim]!.length) return false;
    for (let i = from; i < wish.candidates.length; i++) {
      const device = wish.candidates[i]!;
      if (!this.#isFree(claim, wish, device) || !wish.selects(device)) continue;
      if (failed.length > 0 && failed.includes(this.#kindOf(device))) continue;
      const undo = this.#take(claim, wish, device);
      if (undo === undefined) continue;
      if (this.#pick(at, wish, missing - 1, i + 1, failed)) return true;
      undo();
      failed = [...failed, this.#kindOf(device)];
    }
    return false;
  }

  /** Returns a key that is equal for interchangeable devices. A device that is in use gets a unique key. */
  #kindOf(device: OfferedDevice): string {
    const { id } = device;
    if (this.#allocated.isUsed(id) || this.#owners.get(id)?.length || this.#shares.get(id)?.length) return id;
    if (!this.#traits.has(id)) this.#traits.set(id, this.#traitsOf(device));
    return this.#traits.get(id)!;
  }

  /** Encodes everything that the search reads from an unused device. */
  #traitsOf(offered: OfferedDevice): string {
    const { id, device, pool } = offered;
    const wishes = this.#needs.flatMap((need) => need.wishes);
    // not interchangeable: with `allocationMode: All`, the device order decides whether the request fails or throws
    if (wishes.some((wish) => wish.isForAll && wish.candidates.includes(offered))) return id;
    try {
      const fits = wishes.map((wish) => wish.selects(offered) && isTolerated(device, wish.spec.tolerations));
      const values = this.#constraints.flat().map((check) => check.valueFor(offered));
      const counters = pool.counterSets.size > 0 && [pool.id, device.consumesCounters];
      return JSON.stringify([fits, values, counters, device.capacity, device.allowMultipleAllocations]);
    } catch {
      // the search reports a selector's error only if it tries that request on this device
      return id;
    }
  }

  #takeAll(at: number, wish: RequestAlternative): boolean {
    const { claim } = this.#needs[at]!;
    if (wish.count === 0 || wish.count > devicesPerClaimMax - this.#choices[claim]!.length) return false;
    const undos: (() => void)[] = [];
    for (const device of wish.candidates) {
      const undo = this.#isFree(claim, wish, device) ? this.#take(claim, wish, device) : undefined;
      if (undo === undefined) break;
      undos.push(undo);
    }
    if (undos.length === wish.count && this.#fulfil(at + 1)) return true;
    for (const undo of undos.reverse()) undo();
    return false;
  }

  /** A request with admin access may get a device that other claims have, but not one that its own claim has. */
  #isFree(claim: number, { spec }: RequestAlternative, { id }: OfferedDevice): boolean {
    const owners = this.#owners.get(id) ?? [];
    return spec.adminAccess ? !owners.includes(claim) : owners.length === 0 && !this.#allocated.isTaken(id);
  }

  /**
   * Takes a device for the request, and returns a function that undoes this; undefined if the request cannot have the
   * device.
   */
  #take(claim: number, wish: RequestAlternative, device: OfferedDevice): (() => void) | undefined {
    if (++this.#tries > triesMax) throw new Error('timed out trying to allocate devices');
    const { id } = device;
    const { spec, names } = wish;
    const shares = this.#shares.get(id) ?? [];
    const takes = capacityFor(spec.capacity, device.device, this.#allocated.capacityOf(id), ...shares);
    if (takes === undefined || !isTolerated(device.device, spec.tolerations)) return undefined;
    const isShared = device.device.allowMultipleAllocations === true;
    // only the first allocation of a shared device consumes its counters
    const usesCounters = !isShared || (shares.length === 0 && this.#allocated.capacityOf(id) === undefined);
    if (usesCounters && !this.#counters.take(device)) return undefined;
    const checks = this.#constraints[claim]!;
    const broken = checks.findIndex((check) => !check.add(names, device));
    const release = (added: readonly ConstraintCheck[]): void => {
      for (const check of added) check.removeLast(names);
      if (usesCounters) this.#counters.giveBack(device);
    };
    if (broken !== -1) {
      release(checks.slice(0, broken));
      if (!wish.isForAll) return undefined;
      throw new Error(`${wish.place}: cannot add device ${id} because a claim constraint would not be satisfied`);
    }
    this.#choices[claim]!.push({ wish, device, ...(isShared && { takes }) });
    if (isShared) this.#shares.set(id, [...shares, takes]);
    else this.#owners.set(id, [...(this.#owners.get(id) ?? []), claim]);
    return () => {
      this.#choices[claim]!.pop();
      if (isShared) this.#shares.set(id, shares);
      else this.#owners.set(id, (this.#owners.get(id) ?? []).slice(0, -1));
      release(checks);
    };
  }
}
