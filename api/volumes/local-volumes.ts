/**
 * The provisioner of local folders and the nodes communicate by annotations of the Node:
 *
 *     kuorum.dev/volumes-folder: /…/node-1/volumes      the node offers this place for folders
 *     kuorum.dev/volumes-id: <random>                   the identity of that place; volumes that are made for it have it, too
 *     kuorum.dev/block-volumes: 'true'                  the node can make files there block devices
 *     volumes.kuorum.dev/pvc-<uid>: remove              the provisioner asks the node to delete a folder
 *     volumes.kuorum.dev/pvc-<uid>: removed             the node has deleted it
 *
 * Nodes that share a disk have the same value of the label `kuorum.dev/shared-volumes` and the same folder, so each of
 * them has all its volumes.
 */
export const localProvisioner = 'kuorum.dev/local-path';
export const volumesFolderAnnotation = 'kuorum.dev/volumes-folder';
export const volumesIdAnnotation = 'kuorum.dev/volumes-id';
export const blockVolumesAnnotation = 'kuorum.dev/block-volumes';
export const sharedVolumesLabel = 'kuorum.dev/shared-volumes';

const removalPrefix = 'volumes.kuorum.dev/';
export type Removal = 'remove' | 'removed';

/** The provisioner's names. Nodes delete no other folders. */
const folderName = /^pvc-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

export const volumeNameOf = (claimUid: string): string => `pvc-${claimUid}`;
export const removalAnnotation = (volume: string): string => `${removalPrefix}${volume}`;

/** Returns the volumes whose removal is in this state. */
export const removalsOf = (annotations: Readonly<Record<string, string>> = {}, at: Removal): string[] =>
  Object.entries(annotations)
    .filter(([key, value]) => key.startsWith(removalPrefix) && value === at)
    .map(([key]) => key.slice(removalPrefix.length))
    .filter((name) => folderName.test(name));
