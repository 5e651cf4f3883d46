import { isDeepStrictEqual } from 'node:util';
import type { LoadBalancerStatus, Node, Service } from '../../../api/types/core-v1.ts';
import { ifFound, messageOf } from '../../../client/api-errors.ts';
import type { EventRecorder, EventType } from '../../../client/events.ts';
import { nodes, services } from '../../../client/resources.ts';
import { keyOf, type Lister, type ResourceClient } from '../../../client/types.ts';
import { type Controller, type ControllerContext, getByKey } from '../../manager/controller-context.ts';
import { reconciler } from '../../manager/reconciler.ts';
import { changed, watch } from '../../manager/watch.ts';
import type { LoadBalancers } from '../provider.ts';
import {
  balancerFinalizer,
  balancerInput,
  hasFinalizer,
  needsCleanup,
  nodeInput,
  nodeSetText,
  nodesFor,
  wantsBalancer,
} from './plan.ts';

/** The initial and the maximum delay of the retry backoff. */
const retryMs = { first: 5_000, last: 300_000 };

/** Creates a load balancer for each Service that wants one, and deletes it when the Service no longer does. */
export function serviceController(context: ControllerContext, provider: LoadBalancers): Controller {
  const balancers = new ServiceBalancers(context, provider);
  return reconciler(context, {
    name: 'service',
    baseDelayMs: retryMs.first,
    maxDelayMs: retryMs.last,
    for: services,
    only: (service) => wantsBalancer(service) || needsCleanup(service) || balancers.has(keyOf(service)),
    when: changed((service) => [balancerInput(service), hasFinalizer(service)]),
    watches: [
      watch(nodes, { when: changed(nodeInput), wakes: () => balancers.outdated() }),
      watch(services, {
        on: ['updated'],
        when: changed(({ spec }) => spec?.type),
        wakes: (service) => balancers.invalidate(keyOf(service)),
      }),
    ],
    async reconcile(service, key) {
      await balancers.sync(service);
      // the nodes may have changed while we waited for the provider
      return balancers.outdated([key]).length > 0 ? { requeueAfterMs: 0 } : undefined;
    },
    gone: (key) => balancers.removeLeftover(key),
  });
}

interface KnownBalancer {
  service: Service;
  /** true once the load balancer and the status are known to match `service` */
  isApplied?: boolean;
  /** the last settings that the provider accepted. They keep getting the nodes while it refuses newer ones */
  accepted?: { readonly service: Service; readonly nodes: string };
}

class ServiceBalancers {
  readonly #balancers: LoadBalancers;
  readonly #services: Lister<Service>;
  readonly #nodes: Lister<Node>;
  readonly #client: ResourceClient<Service>;
  readonly #events: EventRecorder;
  /** each load balancer's settings, by the key of its Service */
  readonly #known = new Map<string, KnownBalancer>();

  constructor({ client, informers, recorder }: ControllerContext, balancers: LoadBalancers) {
    this.#balancers = balancers;
    this.#services = informers.informer(services).lister;
    this.#nodes = informers.informer(nodes).lister;
    this.#client = client.resource(services);
    this.#events = recorder('service-controller');
  }

  has(key: string): boolean {
    return this.#known.has(key);
  }

  /** A change of type clears the status, so `ensure` must run even if the type changes back. Returns `key`. */
  invalidate(key: string): string {
    const known = this.#known.get(key);
    // replace the entry, so that a running sync cannot mark it as applied
    if (known) this.#known.set(key, { service: known.service });
    return key;
  }

  /** Deletes the load balancer of a Service deleted without our finalizer. Keeps it if its Service has this `uid`. */
  async removeLeftover(key: string, uid?: string): Promise<void> {
    const old = this.#known.get(key)?.service;
    if (old === undefined || old.metadata?.uid === uid) return;
    await this.#balancers.delete(old);
    this.#known.delete(key);
  }

  /** Returns the Services whose load balancers have an outdated set of nodes. */
  outdated(keys = [...this.#known.keys()]): string[] {
    const all = this.#nodes.list();
    return keys.flatMap((key) => {
      const accepted = this.#known.get(key)?.accepted;
      const service = getByKey(this.#services, key);
      return service && accepted && nodeSetText(nodesFor(service, all)) !== accepted.nodes ? key : [];
    });
  }

  async sync(service: Service): Promise<void> {
    try {
      await this.removeLeftover(keyOf(service), service.metadata?.uid);
      if (wantsBalancer(service)) await this.#ensure(service);
      else await this.#remove(service);
    } catch (error) {
      const text = `Error syncing load balancer: ${messageOf(error)}`;
      this.#recordEvent(service, 'Warning', 'SyncLoadBalancerFailed', text);
      throw error;
    }
  }

  async #ensure(service: Service): Promise<void> {
    const key = keyOf(service);
    const current = nodesFor(service, this.#nodes.list());
    const nodeSet = nodeSetText(current);
    const known = this.#known.get(key);
    // `kubectl replace` drops the finalizer
    const isNew = !hasFinalizer(service);
    if (!isNew && known?.isApplied && balancerInput(known.service) === balancerInput(service)) {
      if (known.accepted?.nodes === nodeSet) return;
      known.isApplied = false; // a failed update may have taken effect, so its retry must call `ensure`
      await this.#balancers.update(service, current);
      Object.assign(known, { service, isApplied: true, accepted: { service, nodes: nodeSet } });
      this.#recordEvent(service, 'Normal', 'UpdatedLoadBalancer', 'Updated load balancer with new hosts');
      return;
    }
    if (isNew) {
      this.#recordEvent(service, 'Normal', 'EnsuringLoadBalancer', 'Ensuring load balancer');
      // add the finalizer first, so that deleting the Service cannot leave a load balancer behind
      const stillExists = await this.#changeFinalizers(service, { finalizers: [balancerFinalizer] });
      if (!stillExists) return;
    }
    const entry: KnownBalancer = { service, accepted: known?.accepted };
    this.#known.set(key, entry);
    const status = await this.#balancers.ensure(service, current).catch(async (error: unknown) => {
      const { accepted } = entry;
      if (accepted === undefined || accepted.nodes === nodeSet) throw error;
      await this.#balancers.update(accepted.service, current).then(
        () => (entry.accepted = { ...accepted, nodes: nodeSet }),
        () => {}, // report why the settings were refused; the retry repeats the update
      );
      throw error;
    });
    entry.accepted = { service, nodes: nodeSet };
    const isChanged = await this.#writeStatus(service, status);
    entry.isApplied = true;
    if (isNew || isChanged) this.#recordEvent(service, 'Normal', 'EnsuredLoadBalancer', 'Ensured load balancer');
  }

  async #remove(service: Service): Promise<void> {
    this.#recordEvent(service, 'Normal', 'DeletingLoadBalancer', 'Deleting load balancer');
    await this.#balancers.delete(service);
    this.#known.delete(keyOf(service));
    if (!service.metadata?.deletionTimestamp) await this.#writeStatus(service, {});
    await this.#changeFinalizers(service, { '$deleteFromPrimitiveList/finalizers': [balancerFinalizer] });
    this.#recordEvent(service, 'Normal', 'DeletedLoadBalancer', 'Deleted load balancer');
  }

  /** `change` is a strategic patch of the metadata. Resolves with false if the Service is gone. */
  async #changeFinalizers(service: Service, change: object): Promise<boolean> {
    const { name = '', namespace, uid } = service.metadata ?? {};
    const patched = await ifFound(this.#client.patch(name, 'strategic', { metadata: { uid, ...change } }, namespace));
    return patched !== undefined;
  }

  /** Resolves with true if the status has changed. */
  async #writeStatus({ metadata, status }: Service, wanted: LoadBalancerStatus): Promise<boolean> {
    if (isDeepStrictEqual(status?.loadBalancer?.ingress ?? [], wanted.ingress ?? [])) return false;
    const { name = '', namespace, uid } = metadata ?? {};
    const loadBalancer = { ingress: wanted.ingress ?? null };
    // include the uid, so that the patch fails if the Service has been recreated under the same name
    const change = { metadata: { uid }, status: { loadBalancer } };
    await ifFound(this.#client.patch(name, 'merge', change, namespace, 'status'));
    return true;
  }

  #recordEvent(service: Service, type: EventType, reason: string, message: string): void {
    this.#events.event(services, service, type, reason, message);
  }
}
