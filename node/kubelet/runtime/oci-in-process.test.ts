import t from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import { createCriClient } from '../../cri/client.ts';
import { startRegistry } from '../../images/testing/registry.ts';
import { ociMissing } from '../../runtime/testing/busybox.ts';
import { startOciNode } from '../testing/oci-node.ts';
import { hasOwnNetwork, inOwnNetwork } from '../testing/own-network.ts';

const image = 'kuorum.test/busybox:1';
const container = { name: 'c', image, command: ['sh', '-c', 'echo hello; exec sleep 1000'] };
const options = { skip: ociMissing() ?? false, timeout: 300_000 };
const ofReal = /^kuorum:\/\//;
const ofSimulator = /^kuorum-embedded:\/\//;

if (!hasOwnNetwork) void t.test('a kubelet with an in-process OCI runtime', options, inOwnNetwork);
else {
  void t.test('a node runs pods in real containers, unless they ask to be simulated', options, async (t) => {
    const node = await startOciNode(t);
    await node.load(image);
    t.match(node.kubelet.runtimeVersion, ofReal);
    const probed = { ...container, image: 'absent', readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 1 } };
    node.create('real', { containers: [container] });
    node.create('simulated', { containers: [probed] }, { 'kuorum.dev/simulate': 'ready=false' });
    for (const [name, prefix] of Object.entries({ real: ofReal, simulated: ofSimulator })) {
      await eventually(`the ${name} pod runs`, () => node.phase(name) === 'Running');
      t.match(node.statusOf(name)?.containerID, prefix);
      const hasPrinted = async (): Promise<boolean> => (await node.logOf(name)).endsWith('stdout F hello\n');
      await eventually(`the ${name} pod has logged hello`, hasPrinted);
    }
    t.equal(node.statusOf('simulated')?.ready, false, 'the annotation sets the result of the probe');
    const lastOctet = (name: string): number =>
      Number(/^10\.9\.1\.(\d+)$/.exec(node.get(name)?.status?.podIP ?? '')?.[1]);
    t.ok(lastOctet('real') < 128 && lastOctet('simulated') >= 128, 'each runtime uses its own half of the pod CIDR');

    const before = ['real', 'simulated'].map((name) => node.statusOf(name)?.containerID);
    await node.restart();
    const cri = createCriClient(node.kubelet.runtimeEndpoint);
    const { containers } = await cri.call('ListContainers', {}).finally(() => cri.close());
    t.strictSame(
      containers.map(({ id }) => `kuorum://${id}`),
      [before[0]],
    );
    await node.end('real');
    t.equal(node.phase('simulated'), 'Running');
    t.equal(node.statusOf('simulated')?.containerID, before[1]);
  });

  void t.test('without a registry, a pod is simulated until its image is loaded', options, async (t) => {
    const node = await startOciNode(t, { simulatesOfflineSinceMs: 1 });
    node.create('web', { containers: [{ ...container, imagePullPolicy: 'Always' }] });
    await eventually('the pod runs', () => node.phase('web') === 'Running');
    t.match(node.statusOf('web')?.containerID, ofSimulator);
    const why = /no registry has answered this cluster yet, and image "kuorum\.test\/busybox:1" is not here \(.+\)/;
    const condition = () => node.get('web')?.status?.conditions?.find(({ type }) => type === 'kuorum.dev/Simulated');
    t.match(condition(), { status: /^True$/, reason: /^ImagesMissing$/, message: why });
    await eventually('the simulator has logged hello', async () => (await node.logOf('web')).includes('hello'));
    t.match(await node.logOf('web'), why);
    await eventually('there is an event', () => node.reasons().includes('Simulated'));

    await node.restart();
    await node.load(image);
    await eventually('the pod is real', () => ofReal.test(node.statusOf('web')?.containerID ?? ''));
    await eventually('the real container has logged hello', async () => (await node.logOf('web')).includes('hello'));
    t.notMatch(await node.logOf('web'), why);
    t.not(condition()?.status, 'True');
    await node.end('web');
  });

  void t.test('once a registry has answered, a pod waits for its image and is not simulated', options, async (t) => {
    const node = await startOciNode(t, { simulatesOfflineSinceMs: 1 });
    const registry = await startRegistry();
    t.teardown(() => registry.close());
    node.create('early', { containers: [container] });
    await eventually('the earlier pod runs', () => node.phase('early') === 'Running');
    const waitsForImage = (name: string) => (): boolean =>
      /ImagePull/.test(node.statusOf(name)?.state?.waiting?.reason ?? '');
    node.create('web', { containers: [{ ...container, image: `${registry.host}/app:1` }] });
    await eventually('the pod waits', waitsForImage('web'));
    await eventually('the pod that was simulated waits as well', waitsForImage('early'));
    await node.end('web');
    await node.end('early');
  });
}
