import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:tls';
import t from 'tap';
import { withClusterLock } from '../../cluster/members/changes/cluster-lock.ts';
import { renewKubeconfigs } from '../../cluster/state/kubeconfig/merged-contexts.ts';
import { loadState } from '../../cluster/state/layout/state.ts';
import type { Layout } from '../../cluster/state/layout/layout.ts';
import { ensurePki } from '../../cluster/state/pki/cluster-pki.ts';
import { readPair } from '../../cluster/state/pki/pem-files.ts';
import { eventually } from '../../testing/eventually.ts';
import { startCluster } from '../../testing/local-cluster.ts';
import { RestClient } from '../../client/rest-client.ts';
import { sleep } from '../../base/clock.ts';

t.setTimeout(700_000); // only catches hangs; busy machines are slow
const lifeMs = 60_000;
const dayMs = 86_400_000;
const names = [
  'replica-1-etcd',
  'apiserver',
  'apiserver-etcd-client',
  'apiserver-kubelet-client',
  'node-1',
  'node-1-server',
  'controller-manager',
  'scheduler',
  'admin',
  'front-proxy-client',
];

/** Replaces all certificates with new ones that expire soon. */
async function shorten(layout: Layout, toMs = lifeMs): Promise<void> {
  const { config, pkiDir } = layout;
  const short = { ...layout, config: { ...config, tls: { ...config.tls, certificateDays: toMs / dayMs } } };
  for (const name of names) rmSync(join(pkiDir, `${name}.crt`));
  t.equal((await ensurePki(short)).length, names.length);
}

/** the remaining validity of the certificate that a port presents */
const leftMs = (url: string, layout: Layout): Promise<number> =>
  new Promise((resolve, reject) => {
    const { hostname: host, port } = new URL(url);
    const socket = connect({
      host,
      port: Number(port),
      rejectUnauthorized: false,
      ...readPair(layout.pkiDir, 'admin'),
    });
    socket.on('error', reject).once('secureConnect', () => {
      resolve(Date.parse(socket.getPeerCertificate().valid_to) - Date.now());
      socket.destroy();
    });
  });

void t.test('a running cluster renews its certificates without a restart', async (t) => {
  const cluster = await startCluster({ replicas: 1, nodes: 1 });
  t.teardown(() => cluster.destroy());
  const layout = loadState(cluster.dataDir);
  const api = layout.replicas[0]!.apiUrl;
  const before = (await cluster.status()).replicas[0]?.pid;
  // the lock keeps the balancer from renewing the certificates before the port has served them
  const endMs = await withClusterLock(layout.dataDir, async () => {
    await shorten(layout);
    const endMs = Date.now() + lifeMs;
    const isServed = async (): Promise<boolean> => (await leftMs(api, layout)) < lifeMs;
    await eventually('the port serves the short-lived certificate', isServed, 60_000);
    return endMs;
  });

  const again = await cluster.tryRun('up', '--detach');
  t.equal(again.code, 0, again.stderr);
  await eventually('the port serves a renewed certificate', async () => (await leftMs(api, layout)) > dayMs, 60_000);

  await sleep(Math.max(0, endMs + 2000 - Date.now()));
  const rest = RestClient.of(cluster.kubeconfig);
  t.teardown(() => rest.close());
  const labels = { app: 'late' };
  const spec = {
    replicas: 1,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'nginx' }] } },
  };
  const made = await rest.request('POST', '/apis/apps/v1/namespaces/default/deployments', {
    body: { metadata: { name: 'late' }, spec },
  });
  t.equal(made.status, 201, made.text);
  const pods = async () => {
    const { json } = await rest.request('GET', '/api/v1/namespaces/default/pods');
    return json['items'] as { metadata: { name: string }; status?: { phase?: string } }[];
  };
  await eventually(
    'controllers, scheduler and kubelet work',
    async () => (await pods())[0]?.status?.phase === 'Running',
    120_000,
  );
  const log = await rest.request('GET', `/api/v1/namespaces/default/pods/${(await pods())[0]?.metadata.name}/log`);
  t.equal(log.status, 200, log.text);
  t.equal((await cluster.status()).replicas[0]?.pid, before, 'the replica was not restarted');

  await t.test('the cluster heals by itself after its certificates have expired, as after a suspend', async () => {
    await withClusterLock(layout.dataDir, async () => {
      await shorten(layout, 1);
      renewKubeconfigs(layout);
      await eventually('the port serves an expired certificate', async () => (await leftMs(api, layout)) < 0, 60_000);
    });
    await eventually('the port serves a renewed certificate', async () => (await leftMs(api, layout)) > dayMs, 120_000);
    const healed = RestClient.of(cluster.kubeconfig);
    t.teardown(() => healed.close());
    await eventually('the kubeconfig works', async () => (await healed.request('GET', '/api/v1/nodes')).status === 200);
  });

  await t.test('a key that does not match its certificate is replaced, and so is the certificate', async (t) => {
    writeFileSync(join(layout.pkiDir, 'scheduler.key'), readPair(layout.pkiDir, 'admin').key);
    t.strictSame(await ensurePki(layout), ['scheduler']);
    t.strictSame(await ensurePki(layout), []);
  });
});
