import { allContainers } from '../../../api/pods/containers.ts';
import type { Pod, Volume } from '../../../api/types/core-v1.ts';

/** Returns the volumes that at least one container uses. The pod does not wait for unused volumes. */
export function mountedVolumes(pod: Pod): Volume[] {
  const used = new Set(
    allContainers(pod).flatMap(({ volumeMounts = [], volumeDevices = [], env = [] }) => [
      ...[...volumeMounts, ...volumeDevices].map(({ name }) => name),
      ...env.map(({ valueFrom }) => valueFrom?.fileKeyRef?.volumeName),
    ]),
  );
  return (pod.spec?.volumes ?? []).filter(({ name }) => used.has(name));
}

/** Returns true if a container mounts the volume for writing. */
export const isWritten = (pod: Pod, volume: Volume): boolean =>
  allContainers(pod).some(({ volumeMounts }) =>
    volumeMounts?.some(({ name, readOnly }) => name === volume.name && !readOnly),
  );

/** Returns true for volumes whose files come from API objects. Such volumes are read-only. */
export const isMadeOfObjects = ({ configMap, secret, downwardAPI, projected }: Volume): boolean =>
  (configMap ?? secret ?? downwardAPI ?? projected) !== undefined;
