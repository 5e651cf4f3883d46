import { compareQuantities, parseQuantity } from '../../../api/meta/quantity.ts';
import type { PersistentVolume, PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import { isVolumeFor, provisionedBy } from '../../../api/volumes/binding.ts';
import { localProvisioner } from '../../../api/volumes/local-volumes.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../../client/resources.ts';
import type { KubeClient, Lister } from '../../../client/types.ts';

const isLarger = (size: string, than = '0'): boolean => compareQuantities(parseQuantity(size), parseQuantity(than)) > 0;

/** The requested size of a bound claim, if it is larger than the current one. */
export function wantedGrowth({ spec, status }: PersistentVolumeClaim): string | undefined {
  const size = spec?.resources?.requests?.['storage'];
  const isGrowing =
    spec?.volumeName && status?.phase === 'Bound' && size && isLarger(size, status.capacity?.['storage']);
  return isGrowing ? size : undefined;
}

/** Writes the new capacity to the PV and the PVC. The storage is a plain folder, so nothing on disk is resized. */
export async function growLocalVolume(
  client: KubeClient,
  claim: PersistentVolumeClaim,
  volumes: Lister<PersistentVolume>,
): Promise<void> {
  const storage = wantedGrowth(claim);
  const volume = storage === undefined ? undefined : volumes.get(claim.spec?.volumeName ?? '');
  const isOurs = volume?.metadata?.annotations?.[provisionedBy] === localProvisioner && isVolumeFor(volume, claim);
  if (storage === undefined || !isOurs) return;
  if (isLarger(storage, volume.spec?.capacity?.['storage'])) {
    const change = { spec: { capacity: { storage } } };
    await client.resource(persistentVolumes).patch(volume.metadata?.name ?? '', 'merge', change);
  }
  const { name = '', namespace, uid } = claim.metadata ?? {};
  const change = { metadata: { uid }, status: { capacity: { storage } } };
  await client.resource(persistentVolumeClaims).patch(name, 'merge', change, namespace, 'status');
}
