import type { Node } from '../../../api/types/core-v1.ts';
import type { AllocationResult, ResourceClaim, ResourceSlice } from '../../../api/types/resource-v1.ts';
import type { AllocatedDevices } from './allocated-devices.ts';
import { allocationOf } from './allocation-result.ts';
import { ConstraintCheck } from './device-constraints.ts';
import { OfferedDevices } from './device-pools.ts';
import { alternativesOf, devicesOf, devicesPerClaimMax, type DeviceClassLookup } from './device-requests.ts';
import { DeviceSearch, type Need } from './device-search.ts';

/** Returns a message if a claim needs more devices than it can hold, even with its smallest alternatives. */
function excessOf(needs: readonly Need[]): string | undefined {
  const counts: number[] = [];
  for (const { claim, wishes } of needs) {
    const before = counts[claim] ?? 0;
    const count = Math.min(...wishes.map((wish) => wish.count));
    if (before + count > devicesPerClaimMax)
      return `${wishes[0]?.place}: adding ${count} devices exceeds the claim limit of ${devicesPerClaimMax}, with ${before} already accounted for`;
    counts[claim] = before + count;
  }
  return undefined;
}

/** Finds devices for ResourceClaims. One instance can be reused for several nodes. */
export class DeviceAllocator {
  readonly #offered: OfferedDevices;
  readonly #allocated: AllocatedDevices;
  readonly #classNamed: DeviceClassLookup;
  readonly #newId: () => string;

  constructor(
    slices: readonly ResourceSlice[],
    allocated: AllocatedDevices,
    classNamed: DeviceClassLookup,
    newId: () => string,
  ) {
    this.#offered = new OfferedDevices(slices);
    this.#allocated = allocated;
    this.#classNamed = classNamed;
    this.#newId = newId;
  }

  /**
   * Returns the devices for each claim if the node has them, or else Kubernetes' failure message.
   * Throws if a claim or one of its DeviceClasses is invalid.
   */
  allocate(node: Node, claims: readonly ResourceClaim[]): AllocationResult[] | string {
    const pools = this.#offered.poolsFor(node);
    const context = { node, pools, devices: devicesOf(pools), classNamed: this.#classNamed };
    const needs = claims.flatMap((claim, i) =>
      (claim.spec?.devices?.requests ?? []).map((request) => ({
        claim: i,
        wishes: alternativesOf(claim, request, context),
      })),
    );
    const excess = excessOf(needs);
    if (excess !== undefined) return excess;
    const constraints = claims.map(({ spec }) =>
      (spec?.devices?.constraints ?? []).map((each) => new ConstraintCheck(each)),
    );
    const found = new DeviceSearch(needs, constraints, this.#allocated).run();
    if (found) return claims.map((claim, i) => allocationOf(claim, found[i] ?? [], node, this.#newId));
    const isBroken = pools.some(({ state }) => state === 'invalid');
    return isBroken ? 'invalid resource pools were encountered' : 'cannot allocate all claims';
  }
}
