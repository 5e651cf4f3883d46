/** A cluster whose node runs real containers: `nodes.runtime` names the socket of a containerd that the test starts. */
import { createKubeClient } from '../../client/kube-client.ts';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import type { Deployment } from '../../api/types/apps-v1.ts';
import type { Node, Pod } from '../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../api/types/discovery-v1.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { deployments, endpointSlices, nodes, pods, services } from '../../client/resources.ts';
import { machineAddresses } from '../../cluster/state/layout/machine-addresses.ts';
import { containerdMissing, startContainerd, testImage } from '../../node/kubelet/testing/containerd.ts';
import { placeCluster } from '../../testing/local-cluster.ts';
import { sendRequest } from '../testing/send-request.ts';

const web = (image: string): Deployment => ({
  metadata: { name: 'web' },
  spec: {
    replicas: 2,
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: {
        terminationGracePeriodSeconds: 1,
        containers: [
          {
            name: 'httpd',
            image,
            imagePullPolicy: 'Never',
            command: [
              'sh',
              '-c',
              'mkdir -p /www && echo "I am $NAME" > /www/index.html && exec httpd -f -p 8080 -h /www',
            ],
            env: [{ name: 'NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }],
            readinessProbe: { httpGet: { path: '/', port: 8080 }, periodSeconds: 1 },
          },
        ],
      },
    },
  },
});

void t.test('a node on containerd runs real containers', { skip: containerdMissing() ?? false }, async (t) => {
  const containerd = await startContainerd();
  t.teardown(() => containerd.close());
  const cluster = await placeCluster(1);
  t.teardown(() => cluster.destroy());
  const file = join(cluster.dataDir, 'cluster.yaml');
  writeFileSync(file, `replicas: 1\nport: ${cluster.port}\nnodes: { count: 1, runtime: '${containerd.endpoint}' }\n`);
  await cluster.run('up', '--detach', '-f', file);
  const [address] = machineAddresses('10.244.0.0/16');
  const lack = /pods with hostNetwork have the address 127\.0\.0\.1/;
  t.equal(
    lack.test(await cluster.run('status')),
    address === undefined,
    '`kuorum status` warns only if the machine has no network address',
  );
  const client = createKubeClient(loadKubeconfig(cluster.kubeconfig));
  t.teardown(() => client.close());

  const node = await client.resource<Node>(nodes).get('node-1');
  t.match(node.status?.nodeInfo?.containerRuntimeVersion, /^containerd:\/\//, 'the node reports its container runtime');
  t.match(node.status?.addresses, [{ type: /^InternalIP$/, address: address ?? '127.0.0.1' }]);

  await client.resource<Deployment>(deployments).create(web(testImage), 'default');
  const ready = await eventually('two ready pods', async () => {
    const { items } = await client.resource<Pod>(pods).list({ namespace: 'default', labelSelector: 'app=web' });
    const isReady = (pod: Pod) => pod.status?.conditions?.some((c) => c.type === 'Ready' && c.status === 'True');
    return items.length === 2 && items.every(isReady) ? items : undefined;
  });
  for (const pod of ready) {
    const { text: body } = await sendRequest(`http://${pod.status?.podIP ?? ''}:8080/`);
    t.equal(body.trim(), `I am ${pod.metadata?.name ?? ''}`, 'each pod answers at its own address');
  }

  if (address !== undefined) {
    const labels = { app: 'host' };
    const command = ['sh', '-c', 'echo I run; exec sleep 1000'];
    const containers = [{ name: 'c', image: testImage, imagePullPolicy: 'Never', command }];
    const spec = { hostNetwork: true, terminationGracePeriodSeconds: 0, containers };
    await client.resource<Pod>(pods).create({ metadata: { name: 'host', labels }, spec }, 'default');
    const service = { metadata: { name: 'host' }, spec: { selector: labels, ports: [{ port: 80 }] } };
    await client.resource(services).create(service, 'default');
    await eventually('a pod on the host’s network is an endpoint', async () => {
      const { items } = await client.resource<EndpointSlice>(endpointSlices).list({ namespace: 'default' });
      return (
        items.some(({ endpoints }) => endpoints?.some(({ addresses }) => addresses.includes(address))) || undefined
      );
    });
    await eventually('the API server reaches the kubelet, which listens on loopback', async () => {
      const log = await client.request<unknown>('GET', '/api/v1/namespaces/default/pods/host/log').catch(String);
      return String(log).includes('I run') || undefined;
    });
    await client.resource<Pod>(pods).delete('host', 'default');
  }

  const job: Pod = {
    metadata: { name: 'fails' },
    spec: {
      restartPolicy: 'Never',
      containers: [{ name: 'c', image: testImage, imagePullPolicy: 'Never', command: ['sh', '-c', 'exit 7'] }],
    },
  };
  await client.resource<Pod>(pods).create(job, 'default');
  const ended = await eventually('a pod that fails', async () => {
    const pod = await client.resource<Pod>(pods).get('fails', 'default');
    return pod.status?.phase === 'Failed' ? pod : undefined;
  });
  t.equal(ended.status?.containerStatuses?.[0]?.state?.terminated?.exitCode, 7, 'the status has the exit code');

  await client.resource<Deployment>(deployments).delete('web', 'default', { propagationPolicy: 'Background' });
  await client.resource<Pod>(pods).delete('fails', 'default', { gracePeriodSeconds: 0 });
  await eventually('no pod is left', async () => {
    const { items } = await client.resource<Pod>(pods).list({ namespace: 'default' });
    return items.length === 0 ? true : undefined;
  });
});
