import type { ResourcePoolStatusRequest } from '../../../api/types/resource-v1alpha3.ts';
import { rfc3339 } from '../../../base/clock.ts';
import { isInvalid, messageOf } from '../../../client/api-errors.ts';
import { deleteByUid } from '../../../client/delete-by-uid.ts';
import {
  deviceTaintRules,
  resourceClaims,
  resourcePoolStatusRequests,
  resourceSlices,
} from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { reconciler } from '../reconciler.ts';
import { watch } from '../watch.ts';
import { endMsOf, failedStatus, poolsStatus } from './plan.ts';

/** Fills in the status of each ResourcePoolStatusRequest once, and deletes the request an hour later. */
export function poolStatusController(context: ControllerContext): Controller {
  const { client, clock, informers } = context;
  const requests = informers.informer(resourcePoolStatusRequests, { mayBeForbidden: true });
  const slices = informers.informer(resourceSlices, { mayBeUnknown: true });
  const claims = informers.informer(resourceClaims, { mayBeUnknown: true }).lister;
  const rules = informers.informer(deviceTaintRules, { mayBeUnknown: true }).lister;
  const resource = client.resource(resourcePoolStatusRequests);

  async function answer(request: ResourcePoolStatusRequest): Promise<void> {
    const now = rfc3339(clock.nowMs());
    const devices = { slices: slices.lister.list(), claims: claims.list(), rules: rules.list() };
    const status = poolsStatus(request.spec, devices, now);
    if (status === undefined) return;
    try {
      await resource.updateStatus({ ...request, status });
    } catch (error) {
      if (!isInvalid(error)) throw error;
      await resource.updateStatus({ ...request, status: failedStatus(messageOf(error), now) });
    }
  }

  const waiting = (): string[] =>
    requests.lister.list().flatMap(({ metadata, status }) => (status ? [] : (metadata?.name ?? [])));
  return reconciler(context, {
    name: 'resource-pool-status',
    for: requests,
    watches: [watch(slices, { wakes: waiting })],
    async reconcile(request) {
      const leftMs = endMsOf(request) - clock.nowMs();
      if (leftMs <= 0) return deleteByUid(resource, request);
      if (request.status === undefined) await answer(request);
      return { requeueAfterMs: leftMs };
    },
  });
}
