import { createHash } from 'node:crypto';
import type { CSIPersistentVolumeSource } from '../api/types/core-v1.ts';

/** Returns Kubernetes' name for the VolumeAttachment of a CSI volume on a node. */
export const attachmentName = ({ driver, volumeHandle }: CSIPersistentVolumeSource, nodeName: string): string =>
  `csi-${createHash('sha256').update(`${volumeHandle}${driver}${nodeName}`).digest('hex')}`;

/** Returns the name of a CSI volume in `status.volumesInUse` of a node. */
export const uniqueVolumeName = (driver: string, volumeHandle: string): string =>
  `kubernetes.io/csi/${driver}^${volumeHandle}`;
