import { isPodFinished } from '../../api/pods/pod-phase.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { isConflict, isNotFound } from '../../client/api-errors.ts';
import type { ResourceClient } from '../../client/types.ts';

export interface Disruption {
  /** The reason of the DisruptionTarget condition (for a Job's podFailurePolicy). Absent for finished pods. */
  readonly reason?: string;
  readonly message?: string;
  /** true to set the pod's phase to Failed; needed if no kubelet will report that the pod terminated */
  readonly fail: boolean;
  readonly gracePeriodSeconds?: number;
}

/** Returns a strategic patch of the pod's status, with a condition that names the cause of the deletion. */
function disruptionPatch({ metadata }: Pod, { reason, message, fail }: Disruption, now: string): object {
  const { uid, generation: observedGeneration } = metadata ?? {};
  const condition = {
    type: 'DisruptionTarget',
    status: 'True',
    reason,
    message,
    lastTransitionTime: now,
    observedGeneration,
  };
  const status = {
    ...(reason !== undefined && { conditions: [condition] }),
    ...(fail && { phase: 'Failed', observedGeneration }),
  };
  return { metadata: { uid }, status };
}

/** Writes the reason into the pod's status, then deletes the pod. Succeeds if it is already gone. */
export async function disruptPod(
  resource: ResourceClient<Pod>,
  pod: Pod,
  disruption: Disruption,
  now: string,
): Promise<void> {
  const { name = '', namespace, uid } = pod.metadata ?? {};
  try {
    if (!isPodFinished(pod)) {
      await resource.patch(name, 'strategic', disruptionPatch(pod, disruption, now), namespace, 'status');
    }
    await resource.delete(name, namespace, {
      preconditions: { uid },
      gracePeriodSeconds: disruption.gracePeriodSeconds,
    });
  } catch (error) {
    // A conflict about the uid means that another pod has the name now.
    const isReplaced = isConflict(error) && error.message.toLowerCase().includes('uid');
    if (!isNotFound(error) && !isReplaced) throw error;
  }
}
