import pLimit from 'p-limit';
import type { Pod } from '../../../api/types/core-v1.ts';
import { rfc3339 } from '../../../base/clock.ts';
import { ifFound, messageOf } from '../../../client/api-errors.ts';
import { keyOf } from '../../../client/types.ts';
import { nodes, pods } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { disruptPod, type Disruption } from '../disruption.ts';
import { periodicController } from '../periodic.ts';
import { planPodGc } from './plan.ts';

/** Deletions run concurrently, because each may wait for a webhook that ran on the lost node. */
const deletionsMax = 50;
const forced: Disruption = { fail: true, gracePeriodSeconds: 0 };
const orphaned: Disruption = { ...forced, reason: 'DeletionByPodGC', message: 'PodGC: node no longer exists' };

/**
 * Deletes pods that nothing else would remove: pods on deleted nodes, terminating pods that are unscheduled or on
 * out-of-service nodes, and finished pods in excess of `terminatedPodsMax`.
 */
export function podGcController(context: ControllerContext): Controller {
  const { client, clock, settings, log } = context;
  const podLister = context.informers.informer(pods).lister;
  const nodeLister = context.informers.informer(nodes).lister;
  const podClient = client.resource(pods);
  const nodeClient = client.resource(nodes);
  const missingSinceMs = new Map<string, number>();

  const remove = async (pod: Pod, disruption: Disruption): Promise<void> => {
    try {
      await disruptPod(podClient, pod, disruption, rfc3339(clock.nowMs()));
    } catch (error) {
      log.warn({ pod: keyOf(pod), error: messageOf(error) }, 'could not delete a pod; trying again in the next round');
    }
  };
  const isGone = async (node: string): Promise<boolean> => (await ifFound(nodeClient.get(node))) === undefined;

  return periodicController(context, settings.podGcPeriodMs, async () => {
    const nowMs = clock.monotonicMs();
    const { podGcQuarantineMs: quarantineMs, terminatedPodsMax } = settings;
    const plan = planPodGc({
      pods: podLister.list(),
      nodeNamed: (name) => nodeLister.get(name),
      missingSinceMs,
      nowMs,
      quarantineMs,
      terminatedPodsMax,
    });
    for (const node of missingSinceMs.keys()) if (!plan.missingNodes.has(node)) missingSinceMs.delete(node);
    for (const node of plan.missingNodes) if (!missingSinceMs.has(node)) missingSinceMs.set(node, nowMs);
    const limit = pLimit(deletionsMax);
    for (const [node, own] of Map.groupBy(plan.orphaned, ({ spec }) => spec?.nodeName ?? ''))
      if (await isGone(node)) await limit.map(own, (pod) => remove(pod, orphaned));
    await limit.map([...plan.abandoned, ...plan.excess], (pod) => remove(pod, forced));
  });
}
