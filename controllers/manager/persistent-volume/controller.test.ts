import t from 'tap';
import type { PersistentVolume, PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import { sleep } from '../../../base/clock.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { FakeStatus } from '../../../client/testing/fake-store.ts';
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

void t.test('a reserved volume is freed when its claim takes another volume', async (test) => {
  const controllers = ['persistentvolume-binder-controller'];
  const { store, create } = await startCluster(test, { controllers, leaderElect: false });
  const volume = (name: string): PersistentVolume => store.get(persistentVolumes, '', name);
  const accessModes = ['ReadWriteOnce'];
  const capacity = { storage: '2Gi' };
  const { metadata } = create(persistentVolumeClaims, {
    metadata: { name: 'c' },
    spec: { accessModes, resources: { requests: capacity }, storageClassName: '' },
    status: { phase: 'Pending' },
  });
  const claimRef = { namespace: 'default', name: 'c', uid: metadata?.uid };
  create(persistentVolumes, {
    metadata: { name: 'small' },
    spec: { accessModes, capacity: { storage: '1Gi' }, claimRef },
  });
  // Keys are handled in order, so once this marker is handled, the small volume is too.
  create(persistentVolumes, { metadata: { name: 'the-marker' }, spec: { accessModes, capacity: { storage: '1Gi' } } });
  await eventually('handled', () => volume('the-marker').status?.phase === 'Available');

  create(persistentVolumes, { metadata: { name: 'large' }, spec: { accessModes, capacity } });
  await eventually('bound', () => volume('large').status?.phase === 'Bound');
  await eventually('freed', () => volume('small').status?.phase === 'Available');
  test.equal(volume('small').spec?.claimRef?.uid, undefined);
});
