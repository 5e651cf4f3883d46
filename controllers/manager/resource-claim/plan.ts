import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import { claimFinalizer } from '../../../api/pods/pod-resource-claims.ts';
import { clone } from '../../../api/meta/clone.ts';
import type { Pod, PodResourceClaim } from '../../../api/types/core-v1.ts';
import type {
  ResourceClaim,
  ResourceClaimConsumerReference,
  ResourceClaimTemplate,
} from '../../../api/types/resource-v1.ts';
import { controllerOf } from '../../../client/types.ts';

/** a claim's annotation that names the entry in the pod's `spec.resourceClaims` for which it was created */
export const entryAnnotation = 'resource.kubernetes.io/pod-claim-name';
/** the maximum length of a claim's `generateName`, which leaves room for the random suffix */
const baseLengthMax = 57;

/** True if no container of the pod runs or will run. */
export const isPodOver = (pod: Pod): boolean =>
  isPodFinished(pod) || (pod.metadata?.deletionTimestamp !== undefined && !pod.spec?.nodeName);

/** Returns a claim's `generateName`. If it is too long, the pod name and the entry name are shortened in proportion. */
function baseNameOf(pod: string, entry: string): string {
  const full = `${pod}-${entry}-`;
  if (full.length <= baseLengthMax) return full;
  const part = (name: string): string => name.slice(0, Math.floor((name.length * baseLengthMax) / full.length));
  return `${part(pod)}-${part(entry)}`;
}

/** Builds the claim for an entry of `spec.resourceClaims`. The pod owns the claim, so both are deleted together. */
export function claimFromTemplate(pod: Pod, entry: PodResourceClaim, template: ResourceClaimTemplate): ResourceClaim {
  const { name = '', namespace, uid = '' } = pod.metadata ?? {};
  const { metadata, spec } = clone(template.spec ?? {});
  return {
    metadata: {
      generateName: baseNameOf(name, entry.name),
      namespace,
      labels: metadata?.labels,
      annotations: { ...metadata?.annotations, [entryAnnotation]: entry.name },
      ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name, uid, controller: true }],
    },
    spec,
  };
}

export const isPod = ({ apiGroup, resource }: ResourceClaimConsumerReference): boolean =>
  !apiGroup && resource === 'pods';

export interface ClaimPlan {
  /** the new status, if it changes. When no consumer remains, the allocation is dropped, which frees the devices */
  readonly status?: ResourceClaim['status'];
  /** true if nothing is allocated any more, so the finalizer can be removed */
  readonly release: boolean;
}

/** Plans the changes to a claim, given the consumers that still use it. Undefined if it needs no change. */
export function planClaim(
  claim: ResourceClaim,
  remaining: readonly ResourceClaimConsumerReference[],
): ClaimPlan | undefined {
  const { status, metadata } = claim;
  const isProtected = metadata?.finalizers?.includes(claimFinalizer) === true;
  const isFree = isProtected && remaining.length === 0;
  const hasLost = remaining.length < (status?.reservedFor?.length ?? 0);
  if (!hasLost && !(isFree && metadata?.deletionTimestamp)) return undefined;
  const allocation = isFree ? undefined : status?.allocation;
  const hasChanged = hasLost || status?.allocation !== undefined;
  return {
    status: hasChanged ? { ...status, allocation, reservedFor: [...remaining] } : undefined,
    release: isProtected && allocation === undefined,
  };
}

/**
 * True if the claim was created for a pod that no longer needs it. `pod` was looked up by the owner's name, so it may
 * be a newer pod with the same name.
 */
export function isLeftOver(claim: ResourceClaim, pod: Pod | undefined): boolean {
  const owner = controllerOf(claim);
  // The garbage collector deletes the claims of pods that are gone.
  if (owner?.kind !== 'Pod' || owner.apiVersion !== 'v1' || pod === undefined) return false;
  return pod.metadata?.uid !== owner.uid || isPodOver(pod);
}
