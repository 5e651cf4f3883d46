/** Tests a first `kuorum up` on a machine without a network: pods are simulated until their images are loaded. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { pods, serviceAccounts } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { busyboxImage } from '../../node/images/testing/busybox-image.ts';
import { named, pointerTo, writeLayout } from '../../node/images/testing/images.ts';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { kuorum, startCluster } from '../../testing/local-cluster.ts';

const image = 'docker.io/library/busybox:1';
const options = { skip: ociMissing() ?? false, timeout: 300_000 };

if (!hasOwnNetwork) void t.test('a cluster without a network', options, inOwnNetwork);
else {
  void t.test('pods of a new cluster are simulated until their image is loaded', options, async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'kuorum-offline-'));
    t.teardown(() => rm(folder, { recursive: true }));
    process.env['KUORUM_IMAGES'] = join(folder, 'images');
    const cluster = await startCluster({ replicas: 1, nodes: 1, runtime: 'auto' });
    t.teardown(() => cluster.destroy());
    const client = createKubeClient(loadKubeconfig(cluster.kubeconfig));
    t.teardown(() => client.close());
    const create = (name: string, annotations = {}): Promise<Pod> => {
      const command = ['sh', '-c', 'echo I run; exec sleep 1000'];
      const spec = { containers: [{ name: 'c', image: 'busybox:1', command }], terminationGracePeriodSeconds: 0 };
      return client.resource<Pod>(pods).create({ metadata: { name, annotations }, spec }, 'default');
    };
    const account = (): Promise<unknown> => client.resource(serviceAccounts).get('default', 'default');
    await eventually('the default service account exists', () => account().then(Boolean, () => false));
    await create('web');
    await create('pretended', { 'kuorum.dev/simulate': 'after=infinity' });
    const containerId = async (name: string): Promise<string> => {
      const { status } = await client.resource<Pod>(pods).get(name, 'default');
      return status?.phase === 'Running' ? (status.containerStatuses?.[0]?.containerID ?? '') : '';
    };
    const isSimulated = async (name: string): Promise<boolean> =>
      (await containerId(name)).startsWith('kuorum-embedded://');
    await eventually('the pod runs', () => isSimulated('web'));
    const why = /1 pod is simulated until its images can be pulled, as no registry has answered yet: busybox:1\./;
    await eventually('status says why the pod is simulated', async () => why.test(await cluster.run('status')));
    t.match((await cluster.status()).nodes, [{ runtime: /^kuorum:\/\//, runtimeNote: why }]);

    const busybox = await busyboxImage();
    await writeLayout(join(folder, 'layout'), [pointerTo(busybox, named(image))], [busybox]);
    t.match(await kuorum(['image', 'load', join(folder, 'layout')]), { code: 0 });
    await eventually('a real container runs', async () => (await containerId('web')).startsWith('kuorum://'));
    t.ok(await isSimulated('pretended'), 'a pod that asks to be simulated stays so');
    await eventually(
      'status reports no simulated pods',
      async () => !(await cluster.run('status')).includes('simulated'),
    );
  });
}
