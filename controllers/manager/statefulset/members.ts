import { clone } from '../../../api/meta/clone.ts';
import type { StatefulSet } from '../../../api/types/apps-v1.ts';
import type { PersistentVolumeClaim, Pod, PodTemplateSpec } from '../../../api/types/core-v1.ts';
import type { OwnerReference } from '../../../api/types/meta-v1.ts';
import { apiVersionOf, pods, statefulSets } from '../../../client/resources.ts';
import type { ResourceRef } from '../../../client/types.ts';
import { controllerRef } from '../claim.ts';
import { podFromTemplate } from '../pod-from-template.ts';
import { revisionLabel } from '../revision-history.ts';

/** The labels by which Services select a single pod. */
const identityLabels = (name: string, ordinal: number): Record<string, string> => ({
  'statefulset.kubernetes.io/pod-name': name,
  'apps.kubernetes.io/pod-index': String(ordinal),
});

/** Returns both identity labels if the pod's pod-name label is wrong or missing; otherwise undefined. */
export function identityLabelsToRestore({ metadata }: Pod, ordinal: number): Record<string, string> | undefined {
  const labels = identityLabels(metadata?.name ?? '', ordinal);
  const key = 'statefulset.kubernetes.io/pod-name';
  return metadata?.labels?.[key] === labels[key] ? undefined : labels;
}

/** Builds the pod `<set>-<ordinal>`. Its subdomain is the set's `serviceName`. Each claim template adds a volume. */
export function memberPod(set: StatefulSet, ordinal: number, revision: string, template: PodTemplateSpec): Pod {
  const { metadata, spec } = podFromTemplate(statefulSets, set, template);
  const name = `${set.metadata?.name ?? ''}-${ordinal}`;
  const claimed = (set.spec?.volumeClaimTemplates ?? []).map((claim) => ({
    name: claim.metadata?.name ?? '',
    persistentVolumeClaim: { claimName: claimName(set, claim, ordinal) },
  }));
  const others = (spec?.volumes ?? []).filter((volume) => !claimed.some((claim) => claim.name === volume.name));
  const labels = { ...metadata?.labels, ...identityLabels(name, ordinal), [revisionLabel]: revision };
  return {
    metadata: { ...metadata, name, labels },
    spec: spec && { ...spec, hostname: name, subdomain: set.spec?.serviceName, volumes: [...claimed, ...others] },
  };
}

const claimName = (set: StatefulSet, claim: PersistentVolumeClaim, ordinal: number): string =>
  `${claim.metadata?.name ?? ''}-${set.metadata?.name ?? ''}-${ordinal}`;

/** Builds the claims of an ordinal's pod from the set's templates. */
export const memberClaims = (set: StatefulSet, ordinal: number): PersistentVolumeClaim[] =>
  (set.spec?.volumeClaimTemplates ?? []).map((template) => {
    const { metadata, spec } = clone(template);
    const labels = { ...metadata?.labels, ...set.spec?.selector?.matchLabels };
    const name = claimName(set, template, ordinal);
    return { metadata: { ...metadata, name, namespace: set.metadata?.namespace, labels }, spec };
  });

const refersTo = (reference: OwnerReference, ref: ResourceRef, name: string | undefined): boolean =>
  reference.apiVersion === apiVersionOf(ref) && reference.kind === ref.kind && reference.name === name;

const ofSetOrPod =
  (set: StatefulSet, pod: Pod) =>
  (reference: OwnerReference): boolean =>
    refersTo(reference, statefulSets, set.metadata?.name) || refersTo(reference, pods, pod.metadata?.name);

/** True if the claim's controller is neither the set nor the pod. The retention policy ignores such a claim. */
export const hasOtherController = (set: StatefulSet, pod: Pod, claim: PersistentVolumeClaim): boolean =>
  (claim.metadata?.ownerReferences ?? []).some((reference) => reference.controller && !ofSetOrPod(set, pod)(reference));

/**
 * Computes the owner references that make the garbage collector enforce a claim's retention policy: the claim is
 * deleted with the set (whenDeleted), or with a pod that a scale-down removes (whenScaled). Returns undefined if the
 * owners are correct, or if the claim belongs to an earlier set or pod of the same name.
 */
export function claimOwners(
  set: StatefulSet,
  pod: Pod,
  isScaledAway: boolean,
  claim: PersistentVolumeClaim,
): OwnerReference[] | undefined {
  const { whenDeleted, whenScaled } = set.spec?.persistentVolumeClaimRetentionPolicy ?? {};
  const before = claim.metadata?.ownerReferences ?? [];
  const isOurs = ofSetOrPod(set, pod);
  const ours = before.filter(isOurs);
  // The claim belongs to an earlier set or pod of the same name, so the garbage collector will delete it.
  if (ours.some(({ uid }) => uid !== set.metadata?.uid && uid !== pod.metadata?.uid)) return undefined;
  const others = before.filter((reference) => !isOurs(reference));
  const goesWithPod = whenScaled === 'Delete' && isScaledAway;
  const wanted = hasOtherController(set, pod, claim)
    ? []
    : [
        // the claim stays while the pod exists, so a pod that waited for it in a foreground deletion would wait forever
        ...(goesWithPod ? [{ ...controllerRef(pods, pod), blockOwnerDeletion: false }] : []),
        ...(whenDeleted === 'Delete' && !goesWithPod ? [controllerRef(statefulSets, set)] : []),
      ];
  const isRight =
    wanted.length === ours.length &&
    wanted.every(({ uid }) =>
      ours.some((o) => o.uid === uid && o.controller && !(goesWithPod && o.blockOwnerDeletion)),
    );
  return isRight ? undefined : [...others, ...wanted];
}

/**
 * True if the claim is being deleted, or is owned by a pod named `podName`. Such a claim is left from an earlier pod,
 * and must be gone before a new pod of that name is created.
 */
export const isStaleClaim = (claim: PersistentVolumeClaim, podName: string): boolean =>
  claim.metadata?.deletionTimestamp !== undefined ||
  (claim.metadata?.ownerReferences ?? []).some((reference) => refersTo(reference, pods, podName));
