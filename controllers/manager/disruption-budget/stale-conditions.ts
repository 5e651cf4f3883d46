import { conditionOf } from '../../../api/meta/conditions.ts';
import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { rfc3339 } from '../../../base/clock.ts';
import { asStored } from '../../../base/time/stored-times.ts';
import { pods } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { reconciler } from '../reconciler.ts';

const type = 'DisruptionTarget';
/** A client that sets DisruptionTarget is expected to delete the pod within this time. */
const announcedMs = 2 * 60_000;

/**
 * Returns the time (ms since 1970) at which the pod's DisruptionTarget condition becomes stale, or undefined if it
 * never does. A condition that a kubelet set never becomes stale, because stopping a pod can take a long time.
 */
export function staleFromMs(pod: Pod, correct = asStored): number | undefined {
  const condition = conditionOf(pod, type);
  if (condition?.status !== 'True' || condition.reason === 'TerminationByKubelet') return undefined;
  if (pod.metadata?.deletionTimestamp || isPodFinished(pod)) return undefined;
  return correct(pod.metadata?.uid ?? '', Date.parse(condition.lastTransitionTime ?? '') || 0) + announcedMs;
}

/** Resets the DisruptionTarget condition of pods that were not deleted after all. */
export function staleConditionController(context: ControllerContext): Controller {
  const { client, clock } = context;
  return reconciler(context, {
    name: 'stale_pod_disruption',
    for: pods,
    only: (pod) => staleFromMs(pod) !== undefined,
    async reconcile(pod, _key, _signal, correct) {
      const nowMs = clock.nowMs();
      const waitMs = (staleFromMs(pod, correct) ?? 0) - nowMs;
      if (waitMs > 0) return { requeueAfterMs: waitMs };
      const others = (pod.status?.conditions ?? []).filter((condition) => condition.type !== type);
      const observedGeneration = pod.metadata?.generation;
      const conditions = [...others, { type, status: 'False', lastTransitionTime: rfc3339(nowMs), observedGeneration }];
      await client.resource(pods).updateStatus({ ...pod, status: { ...pod.status, conditions } });
      return undefined;
    },
  });
}
