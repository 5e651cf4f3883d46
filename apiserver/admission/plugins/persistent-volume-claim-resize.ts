import { quantityList } from '../../../api/meta/quantity-list.ts';
import type { PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import { storageClassOf } from '../../../api/volumes/binding.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import { refusal } from '../admission.ts';
import { type AdmissionPlugin } from '../../objects/admission-plugin.ts';

const sizeOf = ({ spec }: PersistentVolumeClaim): bigint =>
  quantityList(spec?.resources?.requests).get('storage')?.nano ?? 0n;

/** Lets a claim's requested size grow only if the claim is bound and its class allows expansion. */
export const persistentVolumeClaimResize = (store: ObjectStore): AdmissionPlugin => ({
  name: 'PersistentVolumeClaimResize',
  resources: ['persistentvolumeclaims'],
  async validate(request) {
    if (request.operation !== 'UPDATE' || request.subresource !== '') return;
    const claim = request.object as unknown as PersistentVolumeClaim;
    const old = request.old as unknown as PersistentVolumeClaim;
    if (sizeOf(claim) <= sizeOf(old)) return;
    if (old.status?.phase !== 'Bound') throw refusal(request, 'Only bound persistent volume claims can be expanded');
    const name = storageClassOf(claim);
    const found =
      name !== '' && name === storageClassOf(old)
        ? await store.get('storage.k8s.io', 'storageclasses', '', name)
        : undefined;
    if (found?.['allowVolumeExpansion'] === true) return;
    const why =
      'only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize';
    throw refusal(request, why);
  },
});
