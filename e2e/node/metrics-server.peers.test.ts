import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { request } from 'node:https';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { testRuntime } from '../../node/runtime/testing/runtime.ts';
import { startOneNode } from '../testing/one-node.ts';
import { findPeer } from '../../testing/peers.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

const program = findPeer('metrics-server');
const skip = program === undefined ? 'metrics-server is not installed' : (ociMissing() ?? false);
const port = 10_443;

interface PodMetrics {
  readonly items?: {
    readonly metadata: { readonly name: string };
    readonly containers: { readonly usage: { readonly cpu: string; readonly memory: string } }[];
  }[];
}

void t.test('metrics-server reads pods’ usage from the kubelet', { skip }, async (t) => {
  if (!hasOwnNetwork) {
    await inOwnNetwork(t);
    return;
  }
  const { endpoint } = await testRuntime(t, 'current');
  const node = await startOneNode(t, endpoint);
  const ca = join(node.folder, 'ca.crt');
  await writeFile(ca, node.ca.cert);
  const args = [
    `--kubeconfig=${node.kubeconfig}`,
    `--authentication-kubeconfig=${node.kubeconfig}`,
    `--authorization-kubeconfig=${node.kubeconfig}`,
    '--authentication-skip-lookup',
    `--client-ca-file=${ca}`,
    '--kubelet-use-node-status-port',
    '--kubelet-preferred-address-types=InternalIP',
    `--kubelet-certificate-authority=${ca}`,
    '--metric-resolution=10s',
    '--kubelet-request-timeout=5s',
    `--cert-dir=${node.folder}`,
    `--secure-port=${port}`,
  ];
  const server = spawn(program ?? '', args, { stdio: process.env['KUORUM_TEST_LOG'] ? 'inherit' : 'ignore' });
  const ended = once(server, 'exit');
  t.teardown(async () => {
    server.kill('SIGTERM');
    await ended;
  });
  const identity = await node.ca.issue('O=system:masters,CN=admin');
  const podMetrics = (): Promise<PodMetrics> =>
    new Promise((resolve) => {
      const path = '/apis/metrics.k8s.io/v1beta1/namespaces/default/pods';
      request({ host: '127.0.0.1', port, path, ...identity, rejectUnauthorized: false }, (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('end', () => {
          const text = Buffer.concat(chunks).toString();
          resolve(response.statusCode === 200 ? (JSON.parse(text) as PodMetrics) : {});
        });
      })
        .on('error', () => resolve({}))
        .end();
    });
  const command = ['sh', '-c', 'while true; do :; done'];
  const image = 'kuorum.test/images:busybox';
  await node.run('busy', { containers: [{ name: 'c', image, imagePullPolicy: 'Never', command }] });
  await eventually('the pod has metrics', async () => ((await podMetrics()).items ?? []).length > 0, 150_000);
  const [pod] = (await podMetrics()).items ?? [];
  t.equal(pod?.metadata.name, 'busy');
  t.match(pod?.containers, [{ usage: { cpu: /^[1-9]\d*n$/, memory: /^[1-9]\d*Ki$/ } }]);
});
