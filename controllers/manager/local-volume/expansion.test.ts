import t from 'tap';
import type { PersistentVolume, PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import { provisionedBy, selectedNode } from '../../../api/volumes/binding.ts';
import { localProvisioner, removalAnnotation } from '../../../api/volumes/local-volumes.ts';
import { nodes, persistentVolumeClaims, persistentVolumes } from '../../../client/resources.ts';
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

void t.test('the folder of a deleted volume is removed, unless the volume is retained or bound', async (t) => {
  const controllers = ['local-volume-provisioner-controller'];
  const { server, store, create, patch } = await startCluster(t, { controllers, leaderElect: false });
  create(nodes, { metadata: { name: 'n1' } });
  await eventually('volumes are watched', () => server.requests.some((each) => /persistentvolumes.*watch=/.test(each)));
  const annotations = { [provisionedBy]: localProvisioner, [selectedNode]: 'n1' };
  const nameOf = (index: number): string => `pvc-0b0b0b0b-1111-4222-8333-44444444444${index}`;
  const cases = [
    ['Retain', 'Released'],
    ['Delete', 'Bound'],
    ['Delete', 'Released'],
  ];
  for (const [index, [persistentVolumeReclaimPolicy, phase]] of cases.entries()) {
    const name = nameOf(index);
    create(persistentVolumes, {
      metadata: { name, annotations },
      spec: { persistentVolumeReclaimPolicy },
      status: { phase },
    });
    store.delete(persistentVolumes, '', name, undefined);
  }
  const requests = () => Object.entries(store.get(nodes, '', 'n1').metadata?.annotations ?? {});
  await eventually('the node has a removal annotation', () => requests().length > 0);
  t.strictSame(requests(), [[removalAnnotation(nameOf(2)), 'remove']]);
  patch(nodes, 'n1', { metadata: { annotations: { [removalAnnotation(nameOf(2))]: 'removed' } } });
  await eventually('the annotation is cleared', () => requests().length === 0);
});
