import { isControlledBy } from '../../../api/meta/kube-object.ts';
import { conditionOf } from '../../../api/meta/conditions.ts';
import { allContainerStatuses } from '../../../api/pods/containers.ts';
import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import { claimNamesOf } from '../../../api/pods/pod-references.ts';
import type { PersistentVolumeClaim, PersistentVolumeClaimCondition, Pod } from '../../../api/types/core-v1.ts';
import { rfc3339 } from '../../../base/clock.ts';
import { ifFound } from '../../../client/api-errors.ts';
import { persistentVolumeClaims, pods } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { reconciler } from '../reconciler.ts';
import { changed, watch } from '../watch.ts';

const type = 'Unused';
export const claimIndex = 'persistentVolumeClaim';

/** Returns the keys of the claims that a pod references, even if the pod is not scheduled yet. */
export const claimKeysOf = (pod: Pod): string[] =>
  claimNamesOf(pod).map((name) => `${pod.metadata?.namespace}/${name}`);

const runsContainer = (pod: Pod): boolean => allContainerStatuses(pod).some(({ state }) => state?.running);

/** True if the pod has finished, or is being deleted and runs no container. */
const isOver = (pod: Pod): boolean =>
  isPodFinished(pod) || (pod.metadata?.deletionTimestamp !== undefined && !runsContainer(pod));

/** True if the pod names the claim. For an ephemeral volume, the pod must own the claim instead. */
const mayUse = (pod: Pod, claim: PersistentVolumeClaim): boolean => {
  const names = (pod.spec?.volumes ?? []).map(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName);
  return names.includes(claim.metadata?.name) || isControlledBy(claim, pod);
};

/** Returns the claim's new Unused condition; undefined if the current one is correct. */
export function unusedCondition(
  claim: PersistentVolumeClaim,
  users: readonly Pod[],
  now: string,
): PersistentVolumeClaimCondition | undefined {
  const isUsed = users.some((pod) => !isOver(pod) && mayUse(pod, claim));
  const status = isUsed ? 'False' : 'True';
  if (conditionOf(claim, type)?.status === status) return undefined;
  const [reason, message] = isUsed
    ? ['PodUsingPVC', 'A pod is currently referencing this PVC']
    : ['NoPodsUsingPVC', 'No pods are currently referencing this PVC'];
  return { type, status, reason, message, lastTransitionTime: now };
}

/** Maintains the Unused condition of bound claims, which helps users find volumes that are no longer needed. */
export function unusedClaimController(context: ControllerContext): Controller {
  const { client, clock, informers } = context;
  const podInformer = informers.informer(pods);
  podInformer.addIndex(claimIndex, claimKeysOf);
  return reconciler(context, {
    name: 'pvcunused',
    for: persistentVolumeClaims,
    // Skip unbound claims, because only the volume binder may write their status.
    only: ({ metadata, status }) => status?.phase === 'Bound' && metadata?.deletionTimestamp === undefined,
    watches: [watch(pods, { when: changed(isOver), wakes: claimKeysOf })],
    async reconcile(claim, key) {
      const condition = unusedCondition(claim, podInformer.lister.byIndex(claimIndex, key), rfc3339(clock.nowMs()));
      if (condition === undefined) return;
      const { name = '', namespace, uid, resourceVersion } = claim.metadata ?? {};
      const others = (claim.status?.conditions ?? []).filter((other) => other.type !== type);
      const change = { metadata: { uid, resourceVersion }, status: { conditions: [...others, condition] } };
      await ifFound(client.resource(persistentVolumeClaims).patch(name, 'merge', change, namespace, 'status'));
    },
  });
}
