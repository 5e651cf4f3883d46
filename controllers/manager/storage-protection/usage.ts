import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../api/types/core-v1.ts';
import type { VolumeAttributesClass } from '../../../api/types/storage-v1.ts';

/** True if the pod waits only for finalizers: its kubelet has finished, or the deletion was forced. */
const isShutDown = ({ metadata }: Pod): boolean =>
  metadata?.deletionTimestamp !== undefined && metadata.deletionGracePeriodSeconds === 0;

/**
 * Returns the claims that a pod protects.
 * Pods without a node protect none, because no kubelet starts a pod whose claim is being deleted.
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

/** True if a volume or a claim uses the class. */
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
