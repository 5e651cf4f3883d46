import type { Job } from '../../../api/types/batch-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { ifFound } from '../../../client/api-errors.ts';
import { apiVersionOf, jobs, namespaces, pods } from '../../../client/resources.ts';
import { controllerOf, keyOf, type KubeObject, type ResourceClient } from '../../../client/types.ts';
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

const isDeleted = ({ metadata }: KubeObject): boolean => metadata?.deletionTimestamp !== undefined;

/**
 * Removes the tracking finalizer from pods that no Job will count: their Job is missing, finished or deleted. Also from
 * the pods of a terminating namespace: a failed pod may wait for its replacement, which the namespace refuses, while
 * the namespace deletes its Jobs only after its pods.
 */
export function leftoverPodController(context: ControllerContext, owned: OwnedPods<Job>): Controller {
  const { lister } = context.informers.informer(pods);
  const client = context.client.resource(pods);
  const spaces = context.informers.informer(namespaces).lister;
  const isLeftover = (pod: Pod): boolean => {
    const job = owned.ownerOf(pod);
    if (job === undefined) return true;
    const isTerminating = isDeleted(spaces.get(pod.metadata?.namespace ?? '') ?? {});
    return isManagedHere(job) && (isJobFinished(job) || (isTerminating && isDeleted(pod)));
  };
  const trackedKeys = (found: readonly Pod[]): string[] => found.filter((pod) => isTracked(pod)).map(keyOf);
  return reconciler(context, {
    name: 'job_orphan_pod',
    for: pods,
    only: (pod) => isTracked(pod),
    when: (pod) => !controllerOf(pod) || (isDeleted(pod) && isLeftover(pod)),
    watches: [
      watch(jobs, {
        on: ['updated', 'deleted'],
        when: (job, before) => before === undefined || isJobFinished(job),
        wakes: ({ metadata }) => trackedKeys(lister.ownedBy(metadata?.uid ?? '')),
      }),
      watch(namespaces, { when: isDeleted, wakes: ({ metadata }) => trackedKeys(lister.list(metadata?.name)) }),
    ],
    async reconcile(pod) {
      const owner = controllerOf(pod);
      const isOurs = !owner || (owner.kind === jobs.kind && owner.apiVersion === apiVersionOf(jobs));
      if (isOurs && isLeftover(pod)) await releasePod(client, pod);
    },
  });
}
