import { OnePerKey } from '../../../base/one-per-key.ts';
import { deepEqual } from '../../../api/meta/deep-equal.ts';
import { claimFinalizer, isReservedFor } from '../../../api/pods/pod-resource-claims.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { AllocationResult, ResourceClaim } from '../../../api/types/resource-v1.ts';
import { rfc3339, type Clock } from '../../../base/clock.ts';
import { ifFound, isNotFound } from '../../../client/api-errors.ts';
import { retryOnConflict } from '../../../client/conflicts.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { pods, resourceClaims } from '../../../client/resources.ts';
import { keyOf, type KubeClient, type ResourceClient } from '../../../client/types.ts';
import type { NodeInfo, PodInfo } from '../framework.ts';
import type { Reservation, ReservePlugin } from '../reservations.ts';
import { bindingState } from './binding-conditions.ts';
import type { ClusterDevices } from './cluster-devices.ts';
import { unwrittenClaim, type ExtendedNeeds } from './extended-resources.ts';
import { devicesOn, podDevices, unavailableOn } from './pod-devices.ts';
import { Waiters } from '../../../base/time/waiters.ts';

/** how often to check whether device preparation has timed out */
const recheckMs = 5_000;

/** Before a pod is bound, records its allocated devices in the status of its ResourceClaims. */
export class ClaimBinder implements ReservePlugin {
  readonly name = 'DynamicResources';
  readonly #client: KubeClient;
  readonly #devices: ClusterDevices;
  readonly #clock: Clock;
  readonly #boundMsOf: (pod: Pod) => number | undefined;
  readonly #recorderOf: (pod: Pod) => EventRecorder;
  /** the pods that wait for their devices to be allocated or prepared */
  readonly #waiting = new Waiters();
  /** pods that share a claim write it in turn, or most of them would fail with conflicts */
  readonly #turns = new OnePerKey();

  /** `boundMsOf` returns how long drivers may take to prepare a pod's devices. */
  constructor(
    client: KubeClient,
    devices: ClusterDevices,
    clock: Clock,
    boundMsOf: (pod: Pod) => number | undefined,
    recorderOf: (pod: Pod) => EventRecorder,
  ) {
    this.#boundMsOf = boundMsOf;
    this.#recorderOf = recorderOf;
    this.#client = client;
    this.#devices = devices;
    this.#clock = clock;
  }

  get #claims(): ResourceClient<ResourceClaim> {
    return this.#client.resource(resourceClaims);
  }

  /** Wakes the pods that wait for their devices. Must be called whenever a claim changes. */
  changed(): void {
    this.#waiting.wakeAll();
  }

  reserve({ pod, requests }: PodInfo, { node }: NodeInfo): Reservation | undefined {
    const wanted = podDevices(pod, requests, this.#devices);
    if (wanted === undefined) return undefined;
    const found = wanted.refusal ?? devicesOn(node, wanted);
    if (typeof found === 'string') throw new Error(found);
    const { allocations, extended } = found;
    if (allocations.length + wanted.allocated.length === 0) return undefined;
    for (const { claim, allocation } of allocations) this.#devices.assume(claim, allocation, pod);
    const assumedByOthers = new Set(wanted.allocated.filter((claim) => this.#devices.assumedFor(claim)));
    /** the claims that were written so far, to undo after a failure */
    const written: ResourceClaim[] = [];
    return {
      preBind: async (signal) => {
        for (const { claim, allocation } of allocations) {
          await this.#allocate(pod, claim, allocation, extended, written);
        }
        for (const claim of wanted.allocated) {
          const stored = assumedByOthers.has(claim) ? await this.#onceAllocated(claim, signal) : claim;
          written.push(await this.#write(stored, pod, undefined));
        }
        if (written.some((claim) => bindingState(claim, this.#clock.nowMs(), this.#boundMsOf(pod)) === 'waiting')) {
          const message = `waiting for binding conditions for device on node ${keyOf(node)}`;
          this.#recorderOf(pod).event(pods, pod, 'Normal', 'BindingConditionsPending', message);
        }
        await this.#prepared(written, this.#boundMsOf(pod), signal);
      },
      unreserve: async () => {
        for (const { claim, allocation } of allocations) this.#devices.forgetUnlessWritten(claim, allocation);
        this.changed();
        for (const claim of written) await this.#release(pod, claim);
      },
    };
  }

  /** Waits until another pod of the group has written the allocation that `claim` assumes. Returns the stored claim. */
  async #onceAllocated(claim: ResourceClaim, signal: AbortSignal): Promise<ResourceClaim> {
    const allocation = claim.status?.allocation;
    while (this.#devices.assumedFor(claim)?.allocation === allocation) {
      signal.throwIfAborted();
      await this.#waiting.wait(recheckMs, this.#clock, signal);
    }
    const stored = this.#devices.current(claim);
    if (stored === undefined || !deepEqual(stored.status?.allocation?.nodeSelector, allocation?.nodeSelector))
      throw new Error(`claim ${keyOf(claim)} did not get the allocation of its pod group`);
    return stored;
  }

  /**
   * Writes the allocation to the claim, and creates the claim first if it is for extended resources.
   * Adds the claim to `written` as soon as there is something to undo.
   */
  async #allocate(
    pod: Pod,
    claim: ResourceClaim,
    allocation: AllocationResult,
    extended: ExtendedNeeds | undefined,
    written: ResourceClaim[],
  ): Promise<void> {
    if (claim.metadata?.name !== unwrittenClaim) {
      written.push(await this.#write(claim, pod, allocation));
      return;
    }
    const { name: _, uid: __, ...metadata } = claim.metadata;
    const made = await this.#claims.create({ ...claim, metadata }, metadata.namespace);
    // move the assumed devices from the placeholder claim to the created one
    this.#devices.assume(made, allocation, pod);
    this.#devices.forget(claim);
    written.push(made);
    written[written.length - 1] = await this.#write(made, pod, allocation);
    const extendedResourceClaimStatus = {
      resourceClaimName: made.metadata?.name ?? '',
      requestMappings: extended?.mappings ?? [],
    };
    const body = { metadata: { uid: pod.metadata?.uid }, status: { extendedResourceClaimStatus } };
    await this.#client.resource(pods).patch(pod.metadata?.name ?? '', 'strategic', body, metadata.namespace, 'status');
  }

  /** Writes the allocation, if there is a new one, and reserves the claim for the pod. */
  async #write(claim: ResourceClaim, pod: Pod, allocation: AllocationResult | undefined): Promise<ResourceClaim> {
    try {
      const written = await this.#turns.run(keyOf(claim), () =>
        retryOnConflict(this.#claims, claim, (latest) => this.#writeOnce(latest, pod, allocation)),
      );
      if (allocation) this.#devices.wrote(written, allocation);
      return written;
    } catch (error) {
      if (allocation) {
        // The write may have succeeded, with an unknown version. Keep the devices reserved until we read the claim.
        this.#devices.wrote(claim, allocation, Infinity);
        await this.#recheck(claim);
      }
      throw error;
    }
  }

  /**
   * Asks the API server about each allocation that we tried to write and have not seen in the cache. The cache may
   * never show it, for example if the write failed. Resolves with true if a device may be free again.
   */
  async recheckAssumed(): Promise<boolean> {
    const claims = this.#devices.unconfirmed();
    for (const claim of claims) await this.#recheck(claim);
    return claims.some((claim) => !this.#devices.assumedFor(claim));
  }

  async #recheck(claim: ResourceClaim): Promise<void> {
    const { name = '', namespace, uid } = claim.metadata ?? {};
    const assumed = this.#devices.assumedFor(claim);
    if (assumed?.writtenVersion === undefined) return;
    try {
      const latest = await ifFound(this.#claims.get(name, namespace));
      if (latest && latest.metadata?.uid === uid) this.#devices.wrote(latest, assumed.allocation);
      else this.#devices.forget(claim);
    } catch {
      // the allocation stays assumed until the next check
    }
  }

  async #writeOnce(claim: ResourceClaim, pod: Pod, allocation: AllocationResult | undefined): Promise<ResourceClaim> {
    if (isReservedFor(claim, pod)) return claim;
    if (claim.metadata?.deletionTimestamp) throw new Error(`claim ${keyOf(claim)} got deleted in the meantime`);
    if (allocation && claim.status?.allocation)
      throw new Error(`claim ${keyOf(claim)} got allocated elsewhere in the meantime`);
    if (!allocation && !claim.status?.allocation)
      throw new Error(`claim ${keyOf(claim)} got deallocated elsewhere in the meantime`);
    const finalizers = claim.metadata?.finalizers ?? [];
    const isProtected = allocation === undefined || finalizers.includes(claimFinalizer);
    const kept = isProtected
      ? claim
      : await this.#claims.update({
          ...claim,
          metadata: { ...claim.metadata, finalizers: [...finalizers, claimFinalizer] },
        });
    const { name = '', uid = '' } = pod.metadata ?? {};
    const given = { allocationTimestamp: rfc3339(this.#clock.nowMs()), ...(allocation ?? kept.status?.allocation) };
    const reservedFor = [...(kept.status?.reservedFor ?? []), { resource: 'pods', name, uid }];
    return this.#claims.updateStatus({ ...kept, status: { ...kept.status, allocation: given, reservedFor } });
  }

  /** Resolves once the drivers have prepared all devices that need preparation before the binding. */
  async #prepared(claims: readonly ResourceClaim[], msMax: number | undefined, signal: AbortSignal): Promise<void> {
    for (;;) {
      const latest = claims.map((claim) => {
        const seen = this.#devices.current(claim);
        return seen?.status?.allocation ? seen : claim;
      });
      const states = latest.map((claim) => bindingState(claim, this.#clock.nowMs(), msMax));
      if (states.includes('failed')) throw new Error('the devices of the pod could not be prepared');
      if (!states.includes('waiting')) return;
      signal.throwIfAborted();
      await this.#waiting.wait(recheckMs, this.#clock, signal);
    }
  }

  /** Removes the pod's reservation from the claim. If the scheduler created the claim, deletes it instead. */
  async #release(pod: Pod, claim: ResourceClaim): Promise<void> {
    const { name = '', namespace, uid } = claim.metadata ?? {};
    if (claim.metadata?.generateName?.endsWith('-extended-resources-')) {
      await this.deleteClaim(claim);
      return;
    }
    const reservedFor = [{ $patch: 'delete', uid: pod.metadata?.uid }];
    const body = { metadata: { uid }, status: { reservedFor } };
    await this.#claims.patch(name, 'strategic', body, namespace, 'status');
  }

  async deleteClaim({ metadata }: ResourceClaim): Promise<void> {
    const { name = '', namespace } = metadata ?? {};
    try {
      const change = { metadata: { '$deleteFromPrimitiveList/finalizers': [claimFinalizer] } };
      await this.#claims.patch(name, 'strategic', change, namespace);
      await this.#claims.delete(name, namespace);
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
  }

  /**
   * Returns a function that deallocates one of the pod's claims, so that the next attempt finds other devices. It picks
   * a claim that no other pod uses and that is unavailable on at least one of `nodes`. If an earlier attempt left a
   * claim for extended resources, the function deletes that claim instead. Undefined if there is nothing to free.
   */
  freeFor({ pod, requests }: PodInfo, nodes: readonly NodeInfo[]): (() => Promise<void>) | undefined {
    const wanted = podDevices(pod, requests, this.#devices);
    if (wanted?.left) return () => this.deleteClaim(wanted.left!);
    const nowMs = this.#clock.nowMs();
    const isUsed = (claim: ResourceClaim): boolean =>
      this.#devices.assumedFor(claim) !== undefined ||
      claim.status?.reservedFor?.some(({ uid }) => uid !== pod.metadata?.uid) === true;
    const claim = wanted?.allocated.find(
      (each) =>
        !isUsed(each) &&
        nodes.some(
          ({ node }) => unavailableOn(node, { ...wanted, allocated: [each] }, nowMs, this.#boundMsOf(pod)).length > 0,
        ),
    );
    if (claim === undefined) return undefined;
    const { allocation: _, reservedFor: __, devices: ___, ...status } = claim.status ?? {};
    return async () => void (await this.#claims.updateStatus({ ...claim, status }));
  }
}
