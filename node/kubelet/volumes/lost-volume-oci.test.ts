import { existsSync, mkdirSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import t from 'tap';
import type { PersistentVolume, PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import { bindCompleted, provisionedBy } from '../../../api/volumes/binding.ts';
import { localProvisioner, volumesIdAnnotation } from '../../../api/volumes/local-volumes.ts';
import { nodes, persistentVolumeClaims, persistentVolumes } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { ociMissing } from '../../runtime/testing/busybox.ts';
import { startOciNode } from '../testing/oci-node.ts';
import { hasOwnNetwork, inOwnNetwork } from '../testing/own-network.ts';

const image = 'kuorum.test/busybox:1';
const options = { skip: ociMissing(), timeout: 300_000 };
t.setTimeout(300_000); // only catches a hang; busy machines are slow

if (!hasOwnNetwork) void t.test('lost volumes of the default StorageClass', options, inOwnNetwork);
else {
  void t.test('a container does not restart until its deleted volume is back', options, async (t) => {
    const node = await startOciNode(t, { statusUpdateMs: 100 });
    await node.load(image);
    await node.kubelet.registered;
    const { store } = node.server;
    const publishedId = () => store.get(nodes, '', 'n1').metadata?.annotations?.[volumesIdAnnotation];
    const folder = `${node.dataDir}/volumes`;
    const claim = store.create(persistentVolumeClaims, 'default', {
      metadata: { name: 'data', annotations: { [bindCompleted]: 'yes' } },
      spec: { volumeName: 'v' },
    } as PersistentVolumeClaim);
    const id = publishedId();
    store.create(persistentVolumes, '', {
      metadata: { name: 'v', annotations: { [provisionedBy]: localProvisioner, [volumesIdAnnotation]: id } },
      spec: { claimRef: { namespace: 'default', name: 'data', uid: claim.metadata?.uid } },
    } as PersistentVolume);
    const script = '[ -e /d/restored ] && exit; touch /d/rows; while [ -e /d/rows ]; do sleep 0.05; done; exit 1';
    node.create('db', {
      restartPolicy: 'OnFailure',
      containers: [{ name: 'c', image, command: ['sh', '-c', script], volumeMounts: [{ name: 'd', mountPath: '/d' }] }],
      volumes: [{ name: 'd', persistentVolumeClaim: { claimName: 'data' } }],
    });
    await eventually('the container has written', () => existsSync(`${folder}/v/rows`));
    rmSync(folder, { recursive: true });
    await eventually('an event reports the loss', () =>
      node.events().some(({ message }) => message?.includes('the data of volume "v" is missing')),
    );
    t.notOk(existsSync(`${folder}/v`), 'no empty folder replaces the volume');
    await eventually('the node publishes another id', () => publishedId() !== id);
    t.equal(publishedId(), readlinkSync(`${folder}/.made/id`));
    mkdirSync(`${folder}/v`);
    writeFileSync(`${folder}/v/restored`, '');
    await eventually('the container has found the restored data', () => node.phase('db') === 'Succeeded');
    await node.end('db');
  });
}
