import t from 'tap';
import type { VolumeAttachment } from '../../../api/types/storage-v1.ts';
import {
  csiDrivers,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  volumeAttachments,
} from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startCluster } from '../testing/cluster.ts';

void t.test('volumes are attached to their pods’ nodes, unless the driver needs no attachment', async (t) => {
  const { store, create, client } = await startCluster(t, {
    controllers: ['persistentvolume-attach-detach-controller'],
    leaderElect: false,
  });
  create(csiDrivers, { metadata: { name: 'disks' }, spec: {} });
  create(csiDrivers, { metadata: { name: 'folders' }, spec: { attachRequired: false } });
  for (const driver of ['disks', 'folders']) {
    create(persistentVolumeClaims, { metadata: { name: driver }, spec: { volumeName: `pv-${driver}` } });
    create(persistentVolumes, { metadata: { name: `pv-${driver}` }, spec: { csi: { driver, volumeHandle: 'v' } } });
  }
  const volumes = ['disks', 'folders'].map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
  create(pods, { metadata: { name: 'pending' }, spec: { volumes } });
  create(pods, { metadata: { name: 'p' }, spec: { volumes, nodeName: 'n1' } });
  const attachments = (): VolumeAttachment[] => store.list(volumeAttachments, '') as VolumeAttachment[];
  await eventually('an attachment exists', () => attachments().length > 0);
  t.match(attachments(), [
    {
      // sha256 of volume, driver and node, concatenated
      metadata: { name: /^csi-[0-9a-f]{64}$/ },
      spec: { attacher: 'disks', nodeName: 'n1', source: { persistentVolumeName: 'pv-disks' } },
    },
  ]);
  t.equal(attachments().length, 1);
  await client.resource(pods).delete('p', 'default', { gracePeriodSeconds: 0 });
  await eventually('it is detached', () => attachments().length === 0);

  create(nodes, { metadata: { name: 'n2' }, status: { volumesInUse: ['kubernetes.io/csi/disks^v'] } });
  for (const nodeName of ['n1', 'n2']) {
    create(pods, { metadata: { name: nodeName }, spec: { volumes, nodeName }, status: { phase: 'Succeeded' } });
  }
  await eventually('an ended pod keeps a volume that is still mounted', () => attachments().length > 0);
  t.strictSame(
    attachments().map(({ spec }) => spec.nodeName),
    ['n2'],
  );
  await client.resource(nodes).patch('n2', 'merge', { status: { volumesInUse: [] } }, '', 'status');
  await eventually('the volume is detached once it is unmounted', () => attachments().length === 0);
});
