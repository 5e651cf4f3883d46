import { ephemeralClaimName } from '../../../api/pods/pod-references.ts';
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../api/types/core-v1.ts';
import type { VolumeAttributesClass } from '../../../api/types/storage-v1.ts';
import { controllerOf, keyOf } from '../../../client/types.ts';

/** True if only finalizers delay the pod's removal: its kubelet has stopped it, or the deletion was forced. */
const isShutDown = ({ metadata }: Pod): boolean =>
  metadata?.deletionTimestamp !== undefined && metadata.deletionGracePeriodSeconds === 0;

/**
 * Returns a key for each claim that this pod keeps from being deleted. An unscheduled pod keeps none, because no
 * pod is scheduled while its claim is being deleted. An ephemeral volume's key includes the pod's uid, because the pod
 * cannot use a claim of that name that it does not own, such as that of an earlier pod.
 */
export function usesOf(pod: Pod): string[] {
  if (!pod.spec?.nodeName) return [];
  const { namespace, uid } = pod.metadata ?? {};
  return (pod.spec.volumes ?? []).flatMap((volume) => {
    if (volume.persistentVolumeClaim) return [`${namespace}/${volume.persistentVolumeClaim.claimName}`];
    return volume.ephemeral && !isShutDown(pod) ? [`${namespace}/${ephemeralClaimName(pod, volume)}/${uid}`] : [];
  });
}

/** Returns the keys under which `usesOf` may report this claim. */
export const useKeysOf = (claim: PersistentVolumeClaim): string[] => [
  keyOf(claim),
  `${keyOf(claim)}/${controllerOf(claim)?.uid}`,
];

export const isVolumeUsed = ({ status }: PersistentVolume): boolean => status?.phase === 'Bound';

const classesOfClaim = ({ spec, status }: PersistentVolumeClaim): (string | undefined)[] => [
  spec?.volumeAttributesClassName,
  status?.currentVolumeAttributesClassName,
  status?.modifyVolumeStatus?.targetVolumeAttributesClassName,
];

/** True if a volume or a claim uses the VolumeAttributesClass. */
export function isClassUsed(
  { metadata }: VolumeAttributesClass,
  volumes: readonly PersistentVolume[],
  claims: readonly PersistentVolumeClaim[],
): boolean {
  const name = metadata?.name;
  return (
    volumes.some(({ spec }) => spec?.volumeAttributesClassName === name) ||
    claims.some((claim) => classesOfClaim(claim).includes(name))
  );
}
