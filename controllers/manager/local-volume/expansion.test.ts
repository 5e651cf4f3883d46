import t from 'tap';
import type { PersistentVolume, PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import { provisionedBy } from '../../../api/volumes/binding.ts';
import { localProvisioner } from '../../../api/volumes/local-volumes.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startCluster } from '../testing/cluster.ts';

void t.test('a claim of a local volume can grow', async (t) => {
  const controllers = ['local-volume-provisioner-controller'];
  const { store, create, client } = await startCluster(t, { controllers, leaderElect: false });
  const capacity = { storage: '1Gi' };
  const claim = create(persistentVolumeClaims, {
    metadata: { name: 'c' },
    spec: { volumeName: 'v', resources: { requests: capacity } },
    status: { phase: 'Bound', capacity },
  });
  create(persistentVolumes, {
    metadata: { name: 'v', annotations: { [provisionedBy]: localProvisioner } },
    spec: { capacity, claimRef: { name: 'c', namespace: 'default', uid: claim.metadata?.uid } },
    status: { phase: 'Bound' },
  });
  const requests = { storage: '2Gi' };
  await client.resource(persistentVolumeClaims).patch('c', 'merge', { spec: { resources: { requests } } }, 'default');
  const volume = (): PersistentVolume => store.get(persistentVolumes, '', 'v');
  const claimed = (): PersistentVolumeClaim => store.get(persistentVolumeClaims, 'default', 'c');
  await eventually('the claim reports the new capacity', () => claimed().status?.capacity?.['storage'] === '2Gi');
  t.strictSame(volume().spec?.capacity, requests);
});
