import type { Job } from '../../../api/types/batch-v1.ts';
import { asStored } from '../../../base/time/stored-times.ts';
import { ifFound } from '../../../client/api-errors.ts';
import { jobs } from '../../../client/resources.ts';
import { splitKey, type Controller, type ControllerContext } from '../controller-context.ts';
import { finalCondition } from '../job/view.ts';
import { reconciler } from '../reconciler.ts';

/** The ms until the Job's TTL ends; undefined if the Job has not finished, or has no TTL. */
function untilExpiryMs(job: Job, nowMs: number, correct = asStored): number | undefined {
  const { ttlSecondsAfterFinished } = job.spec ?? {};
  if (ttlSecondsAfterFinished === undefined || job.metadata?.deletionTimestamp) return undefined;
  const finishedMs = correct(job.metadata?.uid ?? '', Date.parse(finalCondition(job)?.lastTransitionTime ?? ''));
  return Number.isNaN(finishedMs) ? undefined : finishedMs + ttlSecondsAfterFinished * 1000 - nowMs;
}

/** Deletes finished Jobs and their dependents after ttlSecondsAfterFinished. */
export function ttlAfterFinishedController(context: ControllerContext): Controller {
  const client = context.client.resource(jobs);
  return reconciler(context, {
    name: 'ttl_jobs_to_delete',
    for: jobs,
    only: (job) => untilExpiryMs(job, 0) !== undefined,
    async reconcile(job, key, _, correct) {
      const waitMs = untilExpiryMs(job, context.clock.nowMs(), correct) ?? 0;
      if (waitMs > 0) return { requeueAfterMs: waitMs };
      const { namespace, name } = splitKey(key);
      // Read the Job from the API server instead of the cache, because its TTL may have been extended.
      const fresh = await ifFound(client.get(name, namespace));
      const leftMs = fresh && untilExpiryMs(fresh, context.clock.nowMs(), correct);
      if (leftMs === undefined) return undefined;
      if (leftMs > 0) return { requeueAfterMs: leftMs };
      const preconditions = { uid: fresh?.metadata?.uid };
      await ifFound(client.delete(name, namespace, { propagationPolicy: 'Foreground', preconditions }));
      return undefined;
    },
  });
}
