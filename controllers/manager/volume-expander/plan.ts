import type { PersistentVolume } from '../../../api/types/core-v1.ts';

/**
 * The former in-tree volume types, keyed by their field in `spec`. Each value names the old plugin and the CSI driver
 * that replaced it.
 */
const replacedPlugins = {
  awsElasticBlockStore: ['kubernetes.io/aws-ebs', 'ebs.csi.aws.com'],
  azureDisk: ['kubernetes.io/azure-disk', 'disk.csi.azure.com'],
  azureFile: ['kubernetes.io/azure-file', 'file.csi.azure.com'],
  cinder: ['kubernetes.io/cinder', 'cinder.csi.openstack.org'],
  gcePersistentDisk: ['kubernetes.io/gce-pd', 'pd.csi.storage.gke.io'],
  portworxVolume: ['kubernetes.io/portworx-volume', 'pxd.portworx.com'],
  vsphereVolume: ['kubernetes.io/vsphere-volume', 'csi.vsphere.vmware.com'],
} as const;

export interface Expander {
  /** a message for the claim's owner */
  readonly message: string;
  /** the CSI driver whose resizer must be notified */
  readonly driver?: string;
}

/**
 * Says which external component must expand a volume. Kubernetes no longer has any in-tree plugin that expands volumes.
 */
export function expanderOf({ spec }: PersistentVolume): Expander {
  for (const [field, [plugin, driver]] of Object.entries(replacedPlugins)) {
    if (spec?.[field as keyof typeof replacedPlugins] === undefined) continue;
    return { message: `CSI migration enabled for ${plugin}; waiting for external resizer to expand the pvc`, driver };
  }
  return { message: 'waiting for an external controller to expand this PVC' };
}
