import type { StorageClass } from '../../../api/types/storage-v1.ts';
import { defaultStorageClassAnnotation } from '../../../api/volumes/default-storage-class.ts';
import { localProvisioner } from '../../../api/volumes/local-volumes.ts';
import { storageClasses } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { createIfMissing } from './create-if-missing.ts';

/** Our default storage class. Its name and behaviour are the same as in a `kind` (Kubernetes in Docker) cluster. */
const standard: StorageClass = {
  metadata: { name: 'standard', annotations: { [defaultStorageClassAnnotation]: 'true' } },
  provisioner: localProvisioner,
  reclaimPolicy: 'Delete',
  volumeBindingMode: 'WaitForFirstConsumer',
  allowVolumeExpansion: true,
};

/** Creates a default storage class if the cluster has no storage class at all. */
export async function ensureDefaultStorageClass(client: KubeClient): Promise<void> {
  const classes = client.resource(storageClasses);
  const { items } = await classes.list();
  const ours = items.find(
    ({ metadata, provisioner }) => metadata?.name === 'standard' && provisioner === localProvisioner,
  );
  if (ours && ours.allowVolumeExpansion === undefined) {
    // older versions created the class without volume expansion
    await classes.patch('standard', 'merge', { allowVolumeExpansion: true });
  }
  if (items.length === 0) await createIfMissing(classes, standard);
}
