import { claimProtection, volumeProtection } from '../../../api/volumes/binding.ts';
import { qualified } from '../../../api/meta/status.ts';
import type { AdmissionPlugin } from '../../objects/admission-plugin.ts';

/** Adds a finalizer to new objects, which blocks their deletion until a controller finds them unused and removes it. */
const protection = (name: string, finalizers: Readonly<Record<string, string>>): AdmissionPlugin => ({
  name,
  resources: Object.keys(finalizers),
  mutate(request) {
    if (request.operation !== 'CREATE' || request.subresource !== '' || request.object === undefined) return;
    const finalizer = finalizers[qualified(request.entry.info)];
    if (finalizer === undefined) return;
    const { metadata } = request.object;
    const own = metadata?.finalizers ?? [];
    if (!own.includes(finalizer)) request.object.metadata = { ...metadata, finalizers: [...own, finalizer] };
  },
});

export const storageObjectInUseProtection = protection('StorageObjectInUseProtection', {
  persistentvolumes: volumeProtection,
  persistentvolumeclaims: claimProtection,
  'volumeattributesclasses.storage.k8s.io': 'kubernetes.io/vac-protection',
});

export const podGroupProtection = protection('PodGroupProtection', {
  'podgroups.scheduling.k8s.io': 'scheduling.k8s.io/podgroup-protection',
});
