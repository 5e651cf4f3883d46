import type { PersistentVolume } from '../types/core-v1.ts';

/**
 * The local-path provisioner communicates with the nodes through Node annotations:
 *
 *     kuorum.dev/volumes-folder: /…/node-1/volumes      the node creates volume folders here
 *     kuorum.dev/volumes-id: <random>                   identifies that folder; the volumes in it carry the same ID
 *     kuorum.dev/block-volumes: 'true'                  the node can expose files there as block devices
 *     volumes.kuorum.dev/pvc-<uid>: remove              the provisioner asks the node to delete a folder
 *     volumes.kuorum.dev/pvc-<uid>: removed             the node has deleted it
 *
 * Nodes that share a disk have the same value of the label `kuorum.dev/shared-volumes` and the same folder, so each of
 * them can access all volumes on that disk.
 */
export const localProvisioner = 'kuorum.dev/local-path';
export const volumesFolderAnnotation = 'kuorum.dev/volumes-folder';
export const volumesIdAnnotation = 'kuorum.dev/volumes-id';
export const blockVolumesAnnotation = 'kuorum.dev/block-volumes';
export const sharedVolumesLabel = 'kuorum.dev/shared-volumes';

const removalPrefix = 'volumes.kuorum.dev/';
export type Removal = 'remove' | 'removed';

/** Matches the folder names that the provisioner creates. Nodes delete no other folders. */
const folderName = /^pvc-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

export const volumeNameOf = (claimUid: string): string => `pvc-${claimUid}`;

/**
 * Returns the last known path of a volume's data. `hostPath` is immutable, so after the data has moved or been copied
 * with a cluster, the volume's annotation `kuorum.dev/volumes-folder` names the new folder.
 */
export function lastPathOf({ metadata, spec }: PersistentVolume): string {
  const folder = metadata?.annotations?.[volumesFolderAnnotation];
  return folder === undefined ? (spec?.hostPath?.path ?? '') : `${folder}/${metadata?.name}`;
}

export const removalAnnotation = (volume: string): string => `${removalPrefix}${volume}`;

/** Returns the names of the volumes whose removal annotation has the value `at`. */
export const removalsOf = (annotations: Readonly<Record<string, string>> = {}, at: Removal): string[] =>
  Object.entries(annotations)
    .filter(([key, value]) => key.startsWith(removalPrefix) && value === at)
    .map(([key]) => key.slice(removalPrefix.length))
    .filter((name) => folderName.test(name));
