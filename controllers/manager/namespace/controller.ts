import type { Namespace } from '../../../api/types/core-v1.ts';
import { rfc3339, type Clock } from '../../../base/clock.ts';
import { ifFound, isNotFound, messageOf } from '../../../client/api-errors.ts';
import { replaceLists, retryOnConflict } from '../../../client/conflicts.ts';
import { discoverResources, type DiscoveredResource } from '../../../client/discovery.ts';
import { namespaces, resourcePath } from '../../../client/resources.ts';
import type { KubeClient, KubeObject } from '../../../client/types.ts';
import type { Requeue } from '../../../client/work-queue.ts';
import { combinedController } from '../combined.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { keyReconciler } from '../key-reconciler.ts';
import { reconciler } from '../reconciler.ts';
import { changed } from '../watch.ts';
import { isEmptied, namespaceConditions } from './plan.ts';

const finalizerName = 'kubernetes';
/**
 * The delays before a namespace is checked again. `soonMs` is the usual one, because most objects disappear as soon as
 * their grace period ends. `laterMs` applies if all remaining objects have finalizers.
 */
const soonMs = 500;
const laterMs = 2_000;
/** A namespace can be stuck for weeks, and each check lists all resources. So we slow down to Kubernetes' delay. */
const stuckAfterMs = 120_000;
const stuckMs = 8_000;
const parallelResources = 8;
/**
 * A create request that began before the deletion can end after it, for example if a webhook is slow. Kubernetes waits
 * this long before it empties the namespace. We empty it at once, and look for late objects this much later.
 */
const lateObjectsMs = 5_000;

const isContent = ({ namespaced, verbs }: DiscoveredResource): boolean =>
  namespaced && verbs.includes('delete') && verbs.includes('list');

const isPods = ({ group, resource }: DiscoveredResource): boolean => group === '' && resource === 'pods';

const isLeaving = ({ metadata, spec }: Namespace): boolean =>
  metadata?.deletionTimestamp !== undefined && (spec?.finalizers ?? []).includes(finalizerName);

/** Deletes everything in deleted namespaces, pods first, and then removes the namespace's finalizer. */
export function namespaceController(context: ControllerContext): Controller {
  const client = context.client.resource(namespaces);
  const emptier = new NamespaceEmptier(context);
  const firstCheckMs = new Map<string, number>();
  const sweeps = keyReconciler(context, {
    name: 'namespace-late-objects',
    workers: 1,
    reconcile: (name, signal) => emptier.deleteLateObjects(name, signal),
  });
  const deletions = reconciler(context, {
    name: 'namespace',
    for: namespaces,
    only: isLeaving,
    // Each check schedules the next one. Our own conditions must not trigger a check, because an error's text may vary.
    when: changed((namespace) => [namespace.metadata?.uid, isLeaving(namespace)]),
    async reconcile(_, name, signal) {
      // Read the namespace from the API server. The cache may still show a deleted namespace after its name was reused,
      // and we would then empty the new one.
      const namespace = await ifFound(client.get(name));
      if (!namespace || !isLeaving(namespace)) return undefined;
      const again = await ifFound(emptier.empty(namespace, name, signal));
      if (!again) sweeps.enqueue(name, lateObjectsMs);
      const nowMs = context.clock.monotonicMs();
      const sinceMs = firstCheckMs.getOrInsert(name, nowMs);
      return again && nowMs - sinceMs > stuckAfterMs ? { requeueAfterMs: stuckMs } : again;
    },
    forget: (name) => firstCheckMs.delete(name),
  });
  return combinedController(deletions, sweeps);
}

class NamespaceEmptier {
  readonly #client: KubeClient;
  readonly #clock: Clock;

  constructor({ client, clock }: ControllerContext) {
    this.#client = client;
    this.#clock = clock;
  }

  async empty(namespace: Namespace, name: string, signal: AbortSignal): Promise<Requeue> {
    const discovery = await discoverResources(this.#client, signal);
    const resources = discovery.resources.filter(isContent);
    const deleteFailures: string[] = [];
    const remaining = new Map<string, (KubeObject['metadata'] | undefined)[]>();
    const emptyAll = async (work: DiscoveredResource[]): Promise<void> => {
      for (let resource = work.shift(); resource && !signal.aborted; resource = work.shift()) {
        try {
          const left = await this.#emptyOf(resource, name);
          if (left.length > 0)
            remaining.set(
              `${resource.resource}.${resource.group}`,
              left.map((object) => object.metadata),
            );
        } catch (error) {
          if (!isNotFound(error)) deleteFailures.push(`${resource.resource}.${resource.group}: ${messageOf(error)}`);
        }
      }
    };
    // delete pods first, so that none runs without its ConfigMaps or network policies: https://kep.k8s.io/5080
    await emptyAll(resources.filter(isPods));
    if (remaining.size === 0 && deleteFailures.length === 0) {
      const others = resources.filter((resource) => !isPods(resource));
      await Promise.all(Array.from({ length: parallelResources }, () => emptyAll(others)));
    }
    if (signal.aborted) return undefined;
    const discoveryFailures = discovery.failures.map(({ groupVersion, message }) => `${groupVersion}: ${message}`);
    const findings = { discoveryFailures, deleteFailures: deleteFailures.sort(), remaining };
    const conditions = namespaceConditions(namespace, findings, rfc3339(this.#clock.nowMs()));
    const client = this.#client.resource(namespaces);
    const marked = conditions ? await replaceLists(client, namespace, 'status', { conditions }) : namespace;
    if (isEmptied(findings)) return retryOnConflict(client, marked, (latest) => this.#finalize(latest, name));
    const isHeld = [...remaining.values()].flat().every((metadata) => (metadata?.finalizers ?? []).length > 0);
    return { requeueAfterMs: remaining.size > 0 && isHeld ? laterMs : soonMs };
  }

  /** Deletes the objects in a namespace that no longer exists. Skips a resource whose list fails. */
  async deleteLateObjects(namespace: string, signal: AbortSignal): Promise<void> {
    const findNamespace = (): Promise<Namespace | undefined> =>
      ifFound(this.#client.resource(namespaces).get(namespace));
    if (await findNamespace()) return;
    const { resources } = await discoverResources(this.#client, signal);
    for (const resource of resources.filter(isContent)) {
      const client = this.#client.resource<KubeObject>(resource, { metadataOnly: true });
      // Do not retry: a broken API would keep every deleted namespace in the queue, and late objects are rare.
      const late = await client.list({ namespace }).catch(() => undefined);
      for (const { metadata: { name = '', uid } = {} } of late?.items ?? []) {
        // Check again after the list, because the object may belong to a new namespace with the same name.
        if (await findNamespace()) return;
        await ifFound(client.delete(name, namespace, { propagationPolicy: 'Background', preconditions: { uid } }));
      }
    }
  }

  /** Deletes the objects of one resource and returns the remaining ones. */
  async #emptyOf(resource: DiscoveredResource, namespace: string): Promise<KubeObject[]> {
    const client = this.#client.resource<KubeObject>(resource, { metadataOnly: true });
    const before = await client.list({ namespace });
    if (before.items.length === 0) return [];
    if (resource.verbs.includes('deletecollection')) {
      await client.deleteCollection({ namespace }, { propagationPolicy: 'Background' });
    } else {
      for (const { metadata } of before.items)
        await ifFound(client.delete(metadata?.name ?? '', namespace, { propagationPolicy: 'Background' }));
    }
    return (await client.list({ namespace })).items;
  }

  async #finalize(namespace: Namespace, name: string): Promise<void> {
    const finalizers = (namespace.spec?.finalizers ?? []).filter((finalizer) => finalizer !== finalizerName);
    const body = { ...namespace, apiVersion: 'v1', kind: 'Namespace', spec: { ...namespace.spec, finalizers } };
    await this.#client.request('PUT', resourcePath(namespaces, '', name, 'finalize'), body);
  }
}
