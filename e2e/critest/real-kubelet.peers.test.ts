import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import t from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import { eventually } from '../../testing/eventually.ts';
import { createCriClient } from '../../node/cri/client.ts';
import { containerState, type CriContainer } from '../../node/cri/types.ts';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { isolatedKubeletConfig } from '../testing/modest-kubelet.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import { serveRuntime } from './served-runtime.ts';

const run = promisify(execFile);
const timeout = 600_000;
const port = 10_255;

const configuration = (folder: string): object => ({
  ...isolatedKubeletConfig,
  staticPodPath: join(folder, 'manifests'),
  podLogsDir: join(folder, 'logs'),
  address: '127.0.0.1',
  readOnlyPort: port,
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: 'AlwaysAllow' },
});

const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web', namespace: 'default' },
  spec: {
    terminationGracePeriodSeconds: 1,
    containers: [
      {
        name: 'hello',
        image: 'kuorum.dev/hello',
        readinessProbe: { httpGet: { port: 8080, path: '/' }, periodSeconds: 1 },
        livenessProbe: { exec: { command: ['sh', '-c', 'exit 0'] }, periodSeconds: 1 },
      },
      {
        name: 'shell',
        image: 'registry.k8s.io/e2e-test-images/busybox:1.29-2',
        command: ['sh', '-c', 'echo hello; exec sleep 1000'],
      },
    ],
  },
};

const hasExited = ({ state }: CriContainer): boolean => state === containerState.exited;

const skip = ociMissing() ?? skipUnlessInstalled('kubelet');
if (!hasOwnNetwork)
  void t.test("Kubernetes' kubelet with kuorum cri", { skip, timeout }, (t) => inOwnNetwork(t, timeout));
else {
  void t.test("Kubernetes' kubelet runs a pod, probes it and removes it", { timeout }, async (t) => {
    // the kubelet writes to fixed paths under these folders, which no flag can change
    for (const path of ['/var/lib', '/var/log']) await run('mount', ['-t', 'tmpfs', 'tmpfs', path]);
    const endpoint = await serveRuntime(t);
    const folder = await mkdtemp(join(tmpdir(), 'kuorum-kubelet-'));
    await mkdir(join(folder, 'manifests'));
    await writeFile(join(folder, 'config.json'), JSON.stringify(configuration(folder)));
    const manifest = join(folder, 'manifests', 'web.json');
    await writeFile(manifest, JSON.stringify(pod));
    const flags = [
      `--config=${join(folder, 'config.json')}`,
      `--container-runtime-endpoint=${endpoint}`,
      `--root-dir=${join(folder, 'root')}`,
      `--cert-dir=${join(folder, 'pki')}`,
      '--hostname-override=node',
    ];
    const kubelet = spawn(findPeer('kubelet') ?? '', flags, { stdio: 'ignore' });
    t.teardown(async () => {
      const ended = once(kubelet, 'exit');
      kubelet.kill('SIGKILL');
      await ended;
      // the kubelet turns its root folder into a mount point
      await run('umount', ['--lazy', join(folder, 'root')]);
      await rm(folder, { recursive: true, force: true });
    });
    const read = async (path: string): Promise<string> => (await fetch(`http://127.0.0.1:${port}${path}`)).text();
    const podsThere = async (): Promise<readonly Pod[]> =>
      (JSON.parse(await read('/pods').catch(() => '{}')) as { items?: Pod[] }).items ?? [];
    await eventually(
      'both containers are ready',
      async () => {
        const ready = (await podsThere())[0]?.status?.containerStatuses?.filter((each) => each.ready);
        return ready?.length === 2;
      },
      300_000,
    );
    const [found] = await podsThere();
    t.match(found?.status?.podIP, /^10\.99\.1\./);
    const log = join(folder, 'logs', `default_web-node_${found?.metadata?.uid}`, 'shell', '0.log');
    t.match(await readFile(log, 'utf8'), /stdout F hello\n$/);
    await rm(manifest);
    const client = createCriClient(endpoint);
    t.teardown(() => client.close());
    const isGone = async (): Promise<boolean> => (await client.call('ListContainers', {})).containers.every(hasExited);
    await eventually('its containers have ended', isGone, 300_000);
  });
}
