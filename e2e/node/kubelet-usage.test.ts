import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { testRuntime } from '../../node/runtime/testing/runtime.ts';
import { ask, tokenFor } from '../testing/kubelet-port.ts';
import { startOneNode } from '../testing/one-node.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

const valueIn = (text: string, series: string): number | undefined => {
  const line = text.split('\n').find((each) => each.startsWith(`${series} `));
  return line === undefined ? undefined : Number(line.split(' ')[1]);
};

const skip = ociMissing() ?? false;

void t.test(
  "the kubelet's port reports the resource usage of real pods, and runs commands in them",
  { skip, timeout: 300_000 },
  async (t) => {
    if (!hasOwnNetwork) {
      await inOwnNetwork(t);
      return;
    }
    const { endpoint } = await testRuntime(t, 'current');
    const node = await startOneNode(t, endpoint);
    const token = await tokenFor(node, 'all', ['nodes/metrics', 'nodes/stats', 'nodes/proxy'], ['get', 'create']);
    const image = 'kuorum.test/images:busybox';
    await node.run('busy', {
      containers: [
        {
          name: 'c',
          image,
          imagePullPolicy: 'Never',
          command: ['sh', '-c', 'head -c 300000 /dev/zero > /data/file; while true; do :; done'],
          volumeMounts: [{ name: 'data', mountPath: '/data' }],
        },
      ],
      volumes: [{ name: 'data', emptyDir: {} }],
    });
    await node.untilPhase('busy', 'Running');
    const labels = '{container="c",namespace="default",pod="busy"}';
    await eventually('the pod has used 0.1 s of CPU time', async () => {
      const { text } = await ask(node, '/metrics/resource', token);
      return (valueIn(text, `container_cpu_usage_seconds_total${labels}`) ?? 0) > 0.1;
    });
    const resource = (await ask(node, '/metrics/resource', token)).text;
    t.equal(valueIn(resource, 'resource_scrape_error'), 0);
    t.ok((valueIn(resource, `container_memory_working_set_bytes${labels}`) ?? 0) > 0);
    t.ok((valueIn(resource, 'node_cpu_usage_seconds_total') ?? 0) > 0);

    const summary = JSON.parse((await ask(node, '/stats/summary', token)).text) as {
      pods: { podRef: { name: string }; volume: { name: string; usedBytes: number }[] }[];
    };
    t.hasStrict(summary.pods, [{ podRef: { name: 'busy', namespace: 'default' }, containers: [{ name: 'c' }] }]);
    const volume = summary.pods[0]?.volume.find(({ name }) => name === 'data');
    t.ok((volume?.usedBytes ?? 0) >= 300_000 && (volume?.usedBytes ?? 0) < 400_000, `${volume?.usedBytes} bytes`);

    const cadvisor = (await ask(node, '/metrics/cadvisor', token)).text;
    t.match(cadvisor, /^container_cpu_usage_seconds_total\{cpu="total",container="c",id="\/kubepods\/besteffort\/pod/m);
    t.match(cadvisor, /^machine_cpu_cores\{/m);

    const run = await ask(node, '/run/default/busy/c?cmd=echo+hello', token, 'POST');
    t.strictSame(run, { code: 200, text: 'hello\n' });
  },
);
