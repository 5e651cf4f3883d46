import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../api/types/core-v1.ts';
import type { VolumeAttributesClass } from '../../../api/types/storage-v1.ts';

/** True if only finalizers delay the pod's removal: its kubelet has stopped it, or the deletion was forced. */
const isShutDown = ({ metadata }: Pod): boolean =>
  metadata?.deletionTimestamp !== undefined && metadata.deletionGracePeriodSeconds === 0;

/**
 * Returns the claims that cannot be deleted because this pod uses them. An unscheduled pod blocks no deletion, because
 * no kubelet starts a pod whose claim is being deleted.
 */
export function claimsOf(pod: Pod): string[] {
  if (!pod.spec?.nodeName) return [];
  return (pod.spec.volumes ?? []).flatMap(({ name, persistentVolumeClaim, ephemeral }) => {
    if (persistentVolumeClaim) return [persistentVolumeClaim.claimName];
    return ephemeral && !isShutDown(pod) ? [`${pod.metadata?.name ?? ''}-${name}`] : [];
  });
}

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
