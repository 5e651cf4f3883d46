import { isDeclined, isNamespaceTerminating } from '../../../client/api-errors.ts';
import { deleteByUid } from '../../../client/delete-by-uid.ts';
import { endpoints, pods, services } from '../../../client/resources.ts';
import { keyOf, type KubeObject } from '../../../client/types.ts';
import { type Controller, type ControllerContext, getByKey } from '../controller-context.ts';
import { reconciler } from '../reconciler.ts';
import { podsOf, podsOfServices } from '../service-index.ts';
import { hasManagedEndpoints } from '../service-ports.ts';
import { TriggerTimes, withTriggerTime } from '../trigger-times.ts';
import { watch } from '../watch.ts';
import { desiredEndpoints, sameEndpoints } from './plan.ts';

/** Maintains the Endpoints object of each service with a selector. */
export function endpointsController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const known = informers.informer(endpoints).lister;
  const podLister = informers.informer(pods).lister;
  const resource = client.resource(endpoints);
  const triggerTimes = new TriggerTimes();
  /** for each deleted Service, the uid of the Endpoints that it had at that moment */
  const abandoned = new Map<string, string | undefined>();
  /** the keys of Endpoints that we have updated, until the cache shows the update */
  const updated = new Set<string>();
  /** the keys of Endpoints that we have or may have created, until the cache shows them */
  const created = new Set<string>();
  return reconciler(context, {
    name: 'endpoints',
    for: services,
    watches: [
      podsOfServices(informers.informer(services).lister),
      watch(endpoints, { on: ['deleted'], wakes: keyOf }),
      // the Service may be deleted before its new Endpoints reach the cache
      watch(endpoints, {
        on: ['added'],
        when: (one) => created.delete(keyOf(one)) && !hasService(context, one),
        wakes: keyOf,
      }),
      // sync again when our update reaches the cache, because a sync in between saw the old Endpoints
      watch(endpoints, { on: ['updated'], when: (object) => updated.delete(keyOf(object)), wakes: keyOf }),
    ],
    // Also check all existing Endpoints, because their Service may have been deleted while no controller was running.
    listKeys: () => known.list().map(keyOf),
    async reconcile(service, key) {
      abandoned.delete(key);
      if (!hasManagedEndpoints(service)) return;
      const current = getByKey(known, key);
      const own = podsOf(service, podLister);
      const triggerTime = triggerTimes.next(service, own);
      const desired = desiredEndpoints(service, own, current);
      if (sameEndpoints(current, desired)) return;
      const object = withTriggerTime(desired, triggerTime);
      if (current) {
        updated.add(key);
        await resource.update(object);
        return;
      }
      if (service.metadata?.deletionTimestamp) return;
      const isRepeated = created.has(key);
      created.add(key);
      try {
        await resource.create(object, service.metadata?.namespace);
      } catch (error) {
        if (!isRepeated && isDeclined(error)) created.delete(key);
        // ignore the error if the namespace is being deleted, because the Service will be deleted too
        if (!isNamespaceTerminating(error)) throw error;
      }
    },
    forget(key) {
      triggerTimes.forget(key);
      abandoned.set(key, getByKey(known, key)?.metadata?.uid);
    },
    async gone(key) {
      // not in `forget`: a new Service with this name must still sync when our update reaches the cache
      updated.delete(key);
      const left = getByKey(known, key);
      // Keep other programs' Endpoints that never had a Service: they may be locks, or their Service may come later.
      const isOurs = left?.metadata?.labels?.['endpoints.kubernetes.io/managed-by'] === 'endpoint-controller';
      const wasAbandoned = abandoned.has(key) && abandoned.get(key) === left?.metadata?.uid;
      if (left && (isOurs || wasAbandoned)) await deleteByUid(resource, left);
      abandoned.delete(key);
    },
  });
}

function hasService({ informers }: ControllerContext, { metadata }: KubeObject): boolean {
  return informers.informer(services).lister.get(metadata?.name ?? '', metadata?.namespace) !== undefined;
}
