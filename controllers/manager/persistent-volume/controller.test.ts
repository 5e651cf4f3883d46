import t from 'tap';
import type { PersistentVolume, PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import { sleep } from '../../../base/clock.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { FakeStatus } from '../../../client/testing/fake-api-server.ts';
import { startCluster } from '../testing/cluster.ts';

void t.test('a claim is bound despite a conflict, and again after its volume has lost the claimRef', async (test) => {
  const controllers = ['persistentvolume-binder-controller'];
  const { server, store, create, patch } = await startCluster(test, { controllers, leaderElect: false });
  let conflicts = 0;
  server.intercept = (method, path) =>
    method === 'PUT' && path.includes('/persistentvolumes/') && conflicts++ === 0
      ? new FakeStatus(409, 'Conflict', 'modified')
      : undefined;
  const accessModes = ['ReadWriteOnce'];
  const capacity = { storage: '1Gi' };
  create(persistentVolumes, {
    metadata: { name: 'v' },
    spec: { accessModes, capacity, persistentVolumeReclaimPolicy: 'Retain' },
    status: { phase: 'Available' },
  });
  create(persistentVolumeClaims, {
    metadata: { name: 'c' },
    spec: { accessModes, resources: { requests: capacity }, storageClassName: '' },
    status: { phase: 'Pending' },
  });
  const claim = (): PersistentVolumeClaim => store.get(persistentVolumeClaims, 'default', 'c');
  await eventually('bound', () => claim().status?.phase === 'Bound', 20_000);
  test.ok(conflicts > 1);

  await sleep(200); // let the controller handle the events of the binding
  patch(persistentVolumes, 'v', { spec: { claimRef: null } });
  const volume = (): PersistentVolume => store.get(persistentVolumes, '', 'v');
  await eventually('bound again', () => volume().spec?.claimRef?.name === 'c');
});
