import type { Job } from '../../../api/types/batch-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { ifFound } from '../../../client/api-errors.ts';
import { apiVersionOf, jobs, pods } from '../../../client/resources.ts';
import { controllerOf, keyOf, type ResourceClient } from '../../../client/types.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import type { OwnedPods } from '../owned-pods.ts';
import { reconciler } from '../reconciler.ts';
import { watch } from '../watch.ts';
import { isJobFinished, isManagedHere, isTracked, trackingFinalizer } from './view.ts';

/** Removes the Job tracking finalizer from a pod, so that the pod can be deleted. */
export async function releasePod(client: ResourceClient<Pod>, pod: Pod): Promise<void> {
  const { name = '', namespace } = pod.metadata ?? {};
  const change = { metadata: { '$deleteFromPrimitiveList/finalizers': [trackingFinalizer] } };
  if (isTracked(pod)) await ifFound(client.patch(name, 'strategic', change, namespace));
}

const isOver = (job: Job | undefined): boolean => job === undefined || (isJobFinished(job) && isManagedHere(job));

/** Removes the tracking finalizer from pods that no Job will count: their Job is missing, finished or deleted. */
export function leftoverPodController(context: ControllerContext, owned: OwnedPods<Job>): Controller {
  const { lister } = context.informers.informer(pods);
  const client = context.client.resource(pods);
  return reconciler(context, {
    name: 'job_orphan_pod',
    for: pods,
    only: (pod) => isTracked(pod),
    when: (pod) => !controllerOf(pod) || (pod.metadata?.deletionTimestamp !== undefined && isOver(owned.ownerOf(pod))),
    watches: [
      watch(jobs, {
        on: ['updated', 'deleted'],
        when: (job, before) => before === undefined || isJobFinished(job),
        wakes: ({ metadata }) =>
          lister
            .ownedBy(metadata?.uid ?? '')
            .filter((pod) => isTracked(pod))
            .map(keyOf),
      }),
    ],
    async reconcile(pod) {
      const owner = controllerOf(pod);
      const isOurs = !owner || (owner.kind === jobs.kind && owner.apiVersion === apiVersionOf(jobs));
      if (isOurs && isOver(owned.ownerOf(pod))) await releasePod(client, pod);
    },
  });
}
