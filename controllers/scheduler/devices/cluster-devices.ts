import { randomUUID } from 'node:crypto';
import { isControlledBy, versionOf } from '../../../api/meta/kube-object.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type {
  AllocationResult,
  DeviceClass,
  DeviceTaintRule,
  ResourceClaim,
  ResourceSlice,
} from '../../../api/types/resource-v1.ts';
import type { Clock } from '../../../base/clock.ts';
import { keyOf, type Lister } from '../../../client/types.ts';
import { AllocatedDevices } from './allocated-devices.ts';
import { DeviceAllocator } from './device-allocator.ts';
import { withRules } from './device-taints.ts';
import { extendedResourceAnnotation } from './extended-resources.ts';

export interface DeviceListers {
  readonly deviceClaims: Lister<ResourceClaim>;
  readonly deviceClasses: Lister<DeviceClass>;
  readonly slices: Lister<ResourceSlice>;
  readonly taintRules: Lister<DeviceTaintRule>;
}

const implicitPrefix = 'deviceclass.resource.kubernetes.io/';

/** If two DeviceClasses name the same extended resource, the newer one provides it. Ties go to the first by name. */
const isPreferred = (a: DeviceClass, b: DeviceClass): boolean => {
  const made = a.metadata?.creationTimestamp ?? '';
  const other = b.metadata?.creationTimestamp ?? '';
  return made === other ? (a.metadata?.name ?? '') < (b.metadata?.name ?? '') : made > other;
};

/** An allocation that the cached claim does not show yet. */
export interface AssumedAllocation {
  readonly claim: ResourceClaim;
  readonly allocation: AllocationResult;
  /** the PodGroup of the pod that got the allocation */
  readonly group: string | undefined;
  /**
   * the claim's version after the write of the allocation; undefined until the write has ended, and Infinity if we do
   * not know its outcome
   */
  writtenVersion?: number;
}

/** The scheduler's view of the cluster's devices, and of the ResourceClaims with which pods request them. */
export class ClusterDevices {
  readonly #listers: DeviceListers;
  readonly #clock: Clock;
  /**
   * allocations that the cached claims do not show yet, by claim UID. A written allocation stays here until the cache
   * has caught up with the write, whether or not its pod is bound
   */
  readonly #assumed = new Map<string, AssumedAllocation>();
  #slices: readonly ResourceSlice[] | undefined;
  /** the DeviceClass that provides each extended resource, by resource name */
  #providers: Map<string, DeviceClass> | undefined;

  constructor(listers: DeviceListers, clock: Clock) {
    this.#listers = listers;
    this.#clock = clock;
  }

  /** Drops the cached data. Call it whenever a claim, class, slice or taint rule changes. */
  changed(): void {
    this.#slices = undefined;
    this.#providers = undefined;
  }

  nowMs(): number {
    return this.#clock.nowMs();
  }

  classNamed(name: string): DeviceClass | undefined {
    return this.#listers.deviceClasses.get(name);
  }

  /** Returns the class whose devices provide this extended resource. */
  providerOf(resource: string): DeviceClass | undefined {
    this.#providers ??= this.#findProviders();
    return this.#providers.get(resource);
  }

  /** Returns the claims that the pod names. Throws Kubernetes' error message if one of them is missing. */
  claimsOf(pod: Pod): ResourceClaim[] {
    const { namespace = '' } = pod.metadata ?? {};
    return (pod.spec?.resourceClaims ?? []).flatMap(({ name, resourceClaimName }) => {
      const made = pod.status?.resourceClaimStatuses?.find((status) => status.name === name);
      const claimName = resourceClaimName ?? made?.resourceClaimName;
      // a missing claim name means that the ResourceClaim controller found that this entry needs no claim
      if (claimName === undefined) return [];
      const claim = this.#listers.deviceClaims.get(claimName, namespace);
      if (claim === undefined) throw new Error(`resourceclaim.resource.k8s.io "${claimName}" not found`);
      if (claim.metadata?.deletionTimestamp) throw new Error(`resourceclaim "${claimName}" is being deleted`);
      if (resourceClaimName === undefined && !isControlledBy(claim, pod)) {
        const owned = `ResourceClaim ${keyOf(claim)} was not created for Pod ${keyOf(pod)}`;
        throw new Error(`${owned} (Pod is not owner)`);
      }
      return [this.#asSeenBy(pod, claim)];
    });
  }

  /** The pods of a group are placed before anything is written, so they share the allocations that are only assumed. */
  #asSeenBy({ spec }: Pod, claim: ResourceClaim): ResourceClaim {
    const assumed = this.assumedFor(claim);
    const isShared = assumed?.group !== undefined && assumed.group === spec?.schedulingGroup?.podGroupName;
    return isShared ? { ...claim, status: { ...claim.status, allocation: assumed.allocation } } : claim;
  }

  /** Returns the pod's claim for extended resources if an earlier scheduling attempt left one behind. */
  leftClaimOf(pod: Pod): ResourceClaim | undefined {
    return this.#listers.deviceClaims
      .ownedBy(pod.metadata?.uid ?? '')
      .find(({ metadata }) => metadata?.annotations?.[extendedResourceAnnotation] === 'true');
  }

  current(claim: ResourceClaim): ResourceClaim | undefined {
    return this.#listers.deviceClaims.get(claim.metadata?.name ?? '', claim.metadata?.namespace);
  }

  assumedFor({ metadata }: ResourceClaim): AssumedAllocation | undefined {
    return this.#assumed.get(metadata?.uid ?? '');
  }
  /** Returns the claims whose allocation is assumed although its write has ended. */
  unconfirmed(): ResourceClaim[] {
    return [...this.#assumed.values()].flatMap(({ claim, writtenVersion }) => (writtenVersion ? claim : []));
  }
  assume(claim: ResourceClaim, allocation: AllocationResult, pod: Pod): void {
    this.#assumed.set(claim.metadata?.uid ?? '', { claim, allocation, group: pod.spec?.schedulingGroup?.podGroupName });
  }
  forget({ metadata }: ResourceClaim): void {
    this.#assumed.delete(metadata?.uid ?? '');
  }
  /** Forgets only this `allocation`, because a later pod may have assumed another one for the same claim. */
  forgetUnlessWritten(claim: ResourceClaim, allocation: AllocationResult): void {
    const assumed = this.assumedFor(claim);
    if (assumed?.allocation === allocation && assumed.writtenVersion === undefined) this.forget(claim);
  }

  /** Call it when the write of an assumed allocation has ended, with a version of the claim from after the write. */
  wrote(claim: ResourceClaim, allocation: AllocationResult, version = versionOf(claim)): void {
    const assumed = this.assumedFor(claim);
    if (assumed?.allocation !== allocation) return;
    assumed.writtenVersion = Math.min(version, assumed.writtenVersion ?? Infinity);
    const cached = this.current(claim);
    if (cached) this.observe(cached);
  }

  /** Call it when a claim reaches the cache. After a relist, the claim may already have lost the allocation again. */
  observe(claim: ResourceClaim): void {
    const writtenVersion = this.assumedFor(claim)?.writtenVersion ?? Infinity;
    if (claim.status?.allocation || versionOf(claim) >= writtenVersion) this.forget(claim);
  }

  /** Returns an allocator for the present state. */
  allocator(): DeviceAllocator {
    const rules = this.#listers.taintRules.list();
    this.#slices ??= this.#listers.slices.list().map((slice) => withRules(slice, rules));
    const written = this.#listers.deviceClaims.list().flatMap(({ status }) => status?.allocation ?? []);
    const assumed = [...this.#assumed.values()].map(({ allocation }) => allocation);
    const allocated = new AllocatedDevices([...written, ...assumed]);
    return new DeviceAllocator(this.#slices, allocated, (name) => this.classNamed(name), randomUUID);
  }

  #findProviders(): Map<string, DeviceClass> {
    const providers = new Map<string, DeviceClass>();
    for (const each of this.#listers.deviceClasses.list()) {
      providers.set(`${implicitPrefix}${each.metadata?.name}`, each);
      const resource = each.spec?.extendedResourceName;
      const other = resource === undefined ? undefined : providers.get(resource);
      if (resource !== undefined && (other === undefined || isPreferred(each, other))) providers.set(resource, each);
    }
    return providers;
  }
}
