import { mkdirSync } from 'node:fs';
import t from 'tap';
import type { PersistentVolume, PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import { bindCompleted, provisionedBy } from '../../../api/volumes/binding.ts';
import { localProvisioner } from '../../../api/volumes/local-volumes.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { ociMissing } from '../../runtime/testing/busybox.ts';
import { hasLoopDevices } from './loop-device.ts';
import { startOciNode } from '../testing/oci-node.ts';
import { hasOwnNetwork, inOwnNetwork } from '../testing/own-network.ts';

const image = 'kuorum.test/busybox:1';
const options = { skip: ociMissing() ?? (!hasLoopDevices() && 'no loop devices here'), timeout: 300_000 };
t.setTimeout(300_000); // only catches a hang; busy machines are slow

if (!hasOwnNetwork) void t.test('block volumes of the default StorageClass', options, inOwnNetwork);
else {
  void t.test('a pod reads what an earlier pod wrote to a claim’s block device', options, async (t) => {
    const node = await startOciNode(t);
    await node.load(image);
    mkdirSync(`${node.dataDir}/volumes/v`);
    const claim = node.server.store.create(persistentVolumeClaims, 'default', {
      metadata: { name: 'disk', annotations: { [bindCompleted]: 'yes' } },
      spec: { volumeName: 'v', volumeMode: 'Block' },
    } as PersistentVolumeClaim);
    node.server.store.create(persistentVolumes, '', {
      metadata: { name: 'v', annotations: { [provisionedBy]: localProvisioner } },
      spec: {
        volumeMode: 'Block',
        capacity: { storage: '3Mi' },
        claimRef: { namespace: 'default', name: 'disk', uid: claim.metadata?.uid },
        hostPath: { path: `${node.dataDir}/volumes/v` },
      },
    } as PersistentVolume);
    const run = async (name: string, script: string): Promise<string> => {
      node.create(name, {
        restartPolicy: 'Never',
        containers: [
          { name: 'c', image, command: ['sh', '-c', script], volumeDevices: [{ name: 'd', devicePath: '/dev/disk' }] },
        ],
        volumes: [{ name: 'd', persistentVolumeClaim: { claimName: 'disk' } }],
      });
      await eventually(`${name} has ended`, () => node.phase(name) === 'Succeeded');
      const log = await node.logOf(name);
      await node.end(name);
      return log;
    };
    await run('writes', 'printf kept | dd of=/dev/disk conv=notrunc');
    t.match(await run('reads', 'head -c 4 /dev/disk; echo; wc -c </dev/disk'), /F kept\n.*F 3145728\n/);
  });
}
