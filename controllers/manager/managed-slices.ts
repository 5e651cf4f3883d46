import { serviceNameLabel } from '../../api/meta/annotations.ts';
import type { EndpointSlice } from '../../api/types/discovery-v1.ts';
import { tryEach } from '../../base/try-each.ts';
import { isNamespaceTerminating } from '../../client/api-errors.ts';
import { deleteEach } from '../../client/delete-by-uid.ts';
import { endpointSlices } from '../../client/resources.ts';
import { controllerOf, type Informer, type KubeObject, type ResourceClient } from '../../client/types.ts';
import { splitKey, type ControllerContext } from './controller-context.ts';
import { managedByLabel, type SlicePlan } from './endpointslice/plan.ts';
import { Expectations } from './expectations.ts';
import type { Enqueue, Source } from './watch.ts';

const isLeaving = (object?: KubeObject): boolean => object?.metadata?.deletionTimestamp !== undefined;

/**
 * One controller's EndpointSlices, indexed by Service key (`namespace/name`). Enqueues that key when a slice changes.
 */
export class ManagedSlices implements Source {
  readonly #managedBy: string;
  readonly #informer: Informer<EndpointSlice>;
  readonly #client: ResourceClient<EndpointSlice>;
  /** Tracks writes that the cache lacks. Slices have generated names, so a repeated create would add a duplicate. */
  readonly #expectations: Expectations;

  constructor(context: ControllerContext, managedBy: string) {
    this.#managedBy = managedBy;
    this.#informer = context.informers.informer(endpointSlices);
    this.#client = context.client.resource(endpointSlices);
    this.#expectations = new Expectations(context.clock);
    this.#informer.addIndex(managedBy, (slice) => this.#keysOf(slice));
  }

  subscribe(enqueue: Enqueue): void {
    const wake = (...slices: EndpointSlice[]): void =>
      slices.flatMap((slice) => this.#keysOf(slice)).forEach((key) => enqueue(key));
    const deleted = (slice: EndpointSlice): void => {
      for (const key of this.#keysOf(slice)) this.#expectations.deletionObserved(key, slice.metadata?.uid ?? '');
      wake(slice);
    };
    this.#informer.addHandlers({
      added: (slice) => {
        for (const key of this.#keysOf(slice)) this.#expectations.creationObserved(key);
        wake(slice);
      },
      updated: (...slices) => {
        slices.filter(isLeaving).forEach(deleted); // a finalizer may keep a deleted slice for any time
        wake(...slices);
      },
      deleted,
    });
  }

  takeOverdue(): string[] {
    return this.#expectations.takeOverdue();
  }

  /** Returns the key of the slice's service, or none if another controller manages the slice. */
  #keysOf({ metadata }: EndpointSlice): string[] {
    const service = metadata?.labels?.[serviceNameLabel];
    return service && metadata?.labels?.[managedByLabel] === this.#managedBy
      ? [`${metadata.namespace ?? ''}/${service}`]
      : [];
  }

  /** Returns the Service's slices. If `owner` is being deleted, omits orphaned ones, which an update would adopt. */
  of(key: string, owner?: KubeObject): EndpointSlice[] {
    return this.#informer.lister
      .byIndex(this.#managedBy, key)
      .filter((slice) => !isLeaving(slice) && (!isLeaving(owner) || controllerOf(slice)));
  }

  /** True if the informer's cache reflects all our writes. If not, the key is enqueued when their events arrive. */
  isCurrent(key: string): boolean {
    return this.#expectations.satisfied(key);
  }

  async removeAll(key: string, isRemoved: (slice: EndpointSlice) => unknown = () => true): Promise<void> {
    this.#expectations.forget(key);
    await deleteEach(this.#client, this.of(key).filter(isRemoved));
  }

  /**
   * Carries out the plan. A deleted owner that a finalizer keeps still gets updates, but no new slices, because the
   * garbage collector may be deleting them.
   */
  async apply(key: string, owner: KubeObject, plan: SlicePlan): Promise<void> {
    const create = isLeaving(owner) ? [] : plan.create;
    const removedUids = plan.remove.map((slice) => slice.metadata?.uid ?? '');
    this.#expectations.expect(key, create.length, removedUids);
    let created = 0;
    try {
      await tryEach(plan.update, (slice) => this.#client.update(slice));
      for (const slice of create) {
        await this.#client.create(slice, splitKey(key).namespace);
        created++;
      }
      await deleteEach(this.#client, plan.remove);
    } catch (error) {
      // Keep waiting for the slices that we did create, or the retry would create them again.
      this.#expectations.creationObserved(key, create.length - created);
      for (const uid of removedUids) this.#expectations.deletionObserved(key, uid);
      if (!isNamespaceTerminating(error)) throw error;
    }
  }
}
