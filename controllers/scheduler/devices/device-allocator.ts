import type { Node } from '../../../api/types/core-v1.ts';
import type { AllocationResult, ResourceClaim, ResourceSlice } from '../../../api/types/resource-v1.ts';
import type { AllocatedDevices } from './allocated-devices.ts';
import { allocationOf } from './allocation-result.ts';
import { ConstraintCheck } from './device-constraints.ts';
import { OfferedDevices } from './device-pools.ts';
import { devicesOf, alternativesOf } from './device-requests.ts';
import type { DeviceClassLookup } from './device-requests.ts';
import { DeviceSearch } from './device-search.ts';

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
    const constraints = claims.map(({ spec }) =>
      (spec?.devices?.constraints ?? []).map((each) => new ConstraintCheck(each)),
    );
    const found = new DeviceSearch(needs, constraints, this.#allocated).run();
    if (found) return claims.map((claim, i) => allocationOf(claim, found[i] ?? [], node, this.#newId));
    const isBroken = pools.some(({ state }) => state === 'invalid');
    return isBroken ? 'invalid resource pools were encountered' : 'cannot allocate all claims';
  }
}
