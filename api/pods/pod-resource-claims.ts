/** Finds the ResourceClaims through which a pod gets devices. */
import type { Pod, PodResourceClaim } from '../types/core-v1.ts';
import type { ResourceClaim } from '../types/resource-v1.ts';

/**
 * The scheduler adds this finalizer to allocated claims, so that their devices stay allocated until no pod uses them.
 */
export const claimFinalizer = 'resource.kubernetes.io/delete-protection';

export interface ClaimOfPod {
  readonly name: string;
  /**
   * true if the claim was created for this pod. Callers must check `isOwnedBy`: another claim may now have this name
   */
  readonly isOwn: boolean;
}

/**
 * Returns the ResourceClaim that an entry of `spec.resourceClaims` refers to. The result is `missing` until the claim
 * is created from its template, and `needless` if the pod's status says that the entry needs no claim.
 */
export function claimOfEntry(pod: Pod, entry: PodResourceClaim): ClaimOfPod | 'missing' | 'needless' {
  if (entry.resourceClaimName !== undefined) return { name: entry.resourceClaimName, isOwn: false };
  const created = pod.status?.resourceClaimStatuses?.find(({ name }) => name === entry.name);
  if (created === undefined) return 'missing';
  return created.resourceClaimName === undefined ? 'needless' : { name: created.resourceClaimName, isOwn: true };
}

/** Returns the first entry whose claim is not yet created from its template. */
export const entryWithoutClaim = (pod: Pod): PodResourceClaim | undefined =>
  pod.spec?.resourceClaims?.find((entry) => claimOfEntry(pod, entry) === 'missing');

/**
 * Returns all claims that exist for the pod, including the one that the scheduler created for its extended resources.
 */
export function claimsOfPod(pod: Pod): ClaimOfPod[] {
  const claims = (pod.spec?.resourceClaims ?? []).flatMap((entry) => {
    const claim = claimOfEntry(pod, entry);
    return typeof claim === 'string' ? [] : [claim];
  });
  const extended = pod.status?.extendedResourceClaimStatus?.resourceClaimName;
  return extended ? [...claims, { name: extended, isOwn: true }] : claims;
}

export const isOwnedBy = ({ metadata }: ResourceClaim, pod: Pod): boolean =>
  metadata?.ownerReferences?.some(({ controller, uid }) => controller && uid === pod.metadata?.uid) === true;

export const isReservedFor = ({ status }: ResourceClaim, pod: Pod): boolean =>
  status?.reservedFor?.some(({ uid }) => uid === pod.metadata?.uid) === true;
