import { isPodFinished } from '../../api/pods/pod-phase.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { isConflict, isInvalid, isNotFound } from '../../client/api-errors.ts';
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

/**
 * True if a write whose only precondition is the uid has found another pod with this name. The API server's own
 * conflict names the pod in its details, unlike a webhook's. kube-apiserver refuses such a patch as invalid instead.
 */
const isReplaced = (error: unknown, name: string): boolean =>
  (isConflict(error) && error.status?.details?.name === name) ||
  (isInvalid(error) && error.status?.details?.causes?.some(({ field }) => field === 'metadata.uid') === true);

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
    if (!isNotFound(error) && !isReplaced(error, name)) throw error;
  }
}
