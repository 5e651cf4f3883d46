import type { EndpointSlice } from '../../api/types/discovery-v1.ts';
import { isNamespaceTerminating } from '../../client/api-errors.ts';
import { endpointSlices } from '../../client/resources.ts';
import type { Informer, ResourceClient } from '../../client/types.ts';
import { splitKey } from './controller-context.ts';
import type { ControllerContext } from './controller-context.ts';
import { deleteByUid } from './delete-exactly.ts';
import { managedByLabel, serviceNameLabel } from './endpointslice/plan.ts';
import type { SlicePlan } from './endpointslice/plan.ts';
import { Expectations } from './expectations.ts';
import type { Enqueue, Source } from './watch.ts';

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
    this.#informer.addHandlers({
      added: (slice) => {
        for (const key of this.#keysOf(slice)) this.#expectations.creationObserved(key);
        wake(slice);
      },
      updated: wake,
      deleted: (slice) => {
        for (const key of this.#keysOf(slice)) this.#expectations.deletionObserved(key, slice.metadata?.uid ?? '');
        wake(slice);
      },
    });
  }

  /** Returns the key of the slice's service, or none if another controller manages the slice. */
  #keysOf({ metadata }: EndpointSlice): string[] {
    const service = metadata?.labels?.[serviceNameLabel];
    return service && metadata?.labels?.[managedByLabel] === this.#managedBy
      ? [`${metadata.namespace ?? ''}/${service}`]
      : [];
  }

  of(key: string): EndpointSlice[] {
    return this.#informer.lister.byIndex(this.#managedBy, key).filter((slice) => !slice.metadata?.deletionTimestamp);
  }

  /** True if the informer's cache reflects all our writes. If not, the key is enqueued when their events arrive. */
  isCurrent(key: string): boolean {
    return this.#expectations.satisfied(key);
  }

  async removeAll(key: string): Promise<void> {
    this.#expectations.forget(key);
    for (const slice of this.of(key)) await deleteByUid(this.#client, slice);
  }

  async apply(key: string, plan: SlicePlan): Promise<void> {
    this.#expectations.expect(
      key,
      plan.create.length,
      plan.remove.map((slice) => slice.metadata?.uid ?? ''),
    );
    try {
      for (const slice of plan.update) await this.#client.update(slice);
      for (const slice of plan.create) await this.#client.create(slice, splitKey(key).namespace);
      for (const slice of plan.remove) await deleteByUid(this.#client, slice);
    } catch (error) {
      this.#expectations.forget(key);
      if (!isNamespaceTerminating(error)) throw error;
    }
  }
}
