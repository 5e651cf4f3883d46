import t from 'tap';
import type { PersistentVolume, PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import { bindCompleted } from '../../../api/volumes/binding.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../../client/resources.ts';
import { RestClient } from '../../../client/rest-client.ts';
import { TestCa } from '../../../testing/certificates.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startNode } from '../testing/node.ts';

void t.test("a claim's metrics survive a restart of the kubelet", async (t) => {
  const ca = await TestCa.make();
  const admin = await ca.issue('O=system:masters,CN=a');
  const node = await startNode(t, { server: { ...(await ca.issue('CN=system:node:n1')), clientCa: ca.cert, port: 0 } });
  const claim = node.server.store.create(persistentVolumeClaims, 'default', {
    metadata: { name: 'data', annotations: { [bindCompleted]: 'yes' } },
    spec: { volumeName: 'v' },
  } as PersistentVolumeClaim);
  node.server.store.create(persistentVolumes, '', {
    metadata: { name: 'v' },
    spec: { local: { path: t.testdir() }, claimRef: { namespace: 'default', name: 'data', uid: claim.metadata?.uid } },
  } as PersistentVolume);
  node.create('db', {
    containers: [{ name: 'c', image: 'app', volumeMounts: [{ name: 'd', mountPath: '/d' }] }],
    volumes: [{ name: 'd', persistentVolumeClaim: { claimName: 'data' } }],
  });
  const isMeasured = async (): Promise<boolean> => {
    const kubelet = new RestClient({ server: `https://127.0.0.1:${node.kubelet.port}`, ca: ca.cert, ...admin });
    const { text } = await kubelet.request('GET', '/metrics').finally(() => void kubelet.close());
    return /^kubelet_volume_stats_used_bytes.*persistentvolumeclaim="data"/m.test(text);
  };
  await eventually('the pod runs', () => node.phase('db') === 'Running');
  t.ok(await isMeasured());
  await node.restart();
  await eventually('the new kubelet measures the claim', isMeasured);
});
