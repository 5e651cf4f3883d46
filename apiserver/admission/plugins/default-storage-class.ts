import { betaClass } from '../../../api/volumes/binding.ts';
import { defaultStorageClassOf } from '../../../api/volumes/default-storage-class.ts';
import type { PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import { type AdmissionPlugin } from '../../objects/admission-plugin.ts';

/** Sets the default class in claims without one. An explicit `storageClassName: ""` requests no class, and is kept. */
export const defaultStorageClass = (store: ObjectStore): AdmissionPlugin => ({
  name: 'DefaultStorageClass',
  resources: ['persistentvolumeclaims'],
  async mutate(request) {
    if (request.operation !== 'CREATE' || request.subresource !== '') return;
    const claim = request.object as unknown as PersistentVolumeClaim;
    if (claim.metadata?.annotations?.[betaClass] !== undefined) return;
    if (claim.spec === undefined || typeof claim.spec.storageClassName === 'string') return;
    const name = defaultStorageClassOf(await store.list('storage.k8s.io', 'storageclasses'));
    if (name !== undefined) claim.spec.storageClassName = name;
  },
});
