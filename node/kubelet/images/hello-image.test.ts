import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { pods } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { createCriClient } from '../../cri/client.ts';
import { ociMissing } from '../../runtime/testing/busybox.ts';
import { startNode } from '../testing/node.ts';
import { hasOwnNetwork, inOwnNetwork } from '../testing/own-network.ts';

const skip = ociMissing() ?? false;

void t.test(
  'kuorum.dev/hello runs without a registry, with probes and a shell',
  { skip, timeout: 300_000 },
  async (t) => {
    if (!hasOwnNetwork) {
      await inOwnNetwork(t);
      return;
    }
    const folder = await mkdtemp(join(tmpdir(), 'kuorum-hello-'));
    t.teardown(() => rm(folder, { recursive: true }));
    process.env['KUORUM_IMAGES'] = join(folder, 'images');
    const node = await startNode(t, { runtimeEndpoint: 'oci', podNetwork: 'current' });
    const readinessProbe = { httpGet: { port: 8080 }, periodSeconds: 1 };
    node.create('hello', {
      containers: [{ name: 'hello', image: 'kuorum.dev/hello:v2', readinessProbe }],
      terminationGracePeriodSeconds: 30,
    });
    const isReady = (): boolean => node.get('hello')?.status?.containerStatuses?.[0]?.ready === true;
    await eventually('the pod is ready', isReady);
    const answer = await fetch(`http://${node.get('hello')?.status?.podIP}:8080/`);
    t.match(await answer.text(), /^Hello from pod hello\nnode: {2}n1\nimage: kuorum.dev\/hello:v2\n$/);

    const cri = createCriClient(node.kubelet.runtimeEndpoint);
    t.teardown(() => cri.close());
    const [container] = (await cri.call('ListContainers', {})).containers;
    const cmd = ['bash', '-c', 'ls / && node --version && tar -cf - tmp | grep -c tmp && hostname'];
    const { stdout, stderr } = await cri.call('ExecSync', { containerId: container?.id ?? '', cmd, timeout: 60 });
    t.equal(Buffer.from(stderr).toString(), '');
    t.match(Buffer.from(stdout).toString(), new RegExp(`hello\\.cjs\n[^]*${process.version}\n1\nhello\n$`));

    await node.client.resource(pods).delete('hello', 'default', { gracePeriodSeconds: 0 });
    await eventually('the sandbox is removed', async () => (await cri.call('ListPodSandbox', {})).items.length === 0);
  },
);
