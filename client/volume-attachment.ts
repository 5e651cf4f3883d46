import { createHash } from 'node:crypto';
import type { CSIPersistentVolumeSource, Node } from '../api/types/core-v1.ts';
import type { VolumeAttachment } from '../api/types/storage-v1.ts';

/** Returns Kubernetes' name for the VolumeAttachment of a CSI volume on a node. */
export const attachmentName = ({ driver, volumeHandle }: CSIPersistentVolumeSource, nodeName: string): string =>
  `csi-${createHash('sha256').update(`${volumeHandle}${driver}${nodeName}`).digest('hex')}`;

/** Returns the name of a CSI volume in `status.volumesInUse` of a node. */
export const uniqueVolumeName = (driver: string, volumeHandle: string): string =>
  `kubernetes.io/csi/${driver}^${volumeHandle}`;

/** Returns the attachment's entry in the node's `volumesInUse`, if any. The PersistentVolume need not exist. */
export function mountedNameOf({ metadata, spec }: VolumeAttachment, node: Node | undefined): string | undefined {
  const { attacher: driver, nodeName } = spec;
  const prefix = uniqueVolumeName(driver, '');
  return node?.status?.volumesInUse?.find(
    (name) =>
      name.startsWith(prefix) &&
      attachmentName({ driver, volumeHandle: name.slice(prefix.length) }, nodeName) === metadata?.name,
  );
}
