/** Checks that our controller answers ResourcePoolStatusRequests as kube-controller-manager does. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import type { Feature } from '../../api/schema/features.ts';
import type { ResourcePoolStatusRequest } from '../../api/types/resource-v1alpha3.ts';
import { startTestServer, type TestServer } from '../../testing/api-server.ts';
import { silentLog } from '../../base/log.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { eventually } from '../../testing/eventually.ts';
import { startControllerManager } from '../../controllers/manager/controller-manager.ts';
import { claims, requests, rules, slices } from '../../controllers/manager/pool-status/testing/pools.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { startRealComponent } from '../testing/upstream/real-component.ts';

t.setTimeout(300_000);
const controller = 'resourcepoolstatusrequest-controller';
const features: readonly Feature[] = ['DRAResourcePoolStatus', 'DRAPartitionableDevicesType'];
const api = '/apis/resource.k8s.io';
const asked = `${api}/v1alpha3/resourcepoolstatusrequests`;

async function startWithPools(t: Test): Promise<TestServer> {
  const server = await startTestServer({
    featureGates: new Map(features.map((feature) => [feature, true])),
    runtimeConfig: new Map([['resource.k8s.io/v1alpha3', true]]),
  });
  t.teardown(() => server.stop());
  const send = async (method: string, path: string, body: object): Promise<void> => {
    const { status, text } = await server.admin.request(method, path, {
      body,
      contentType: method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    });
    if (status >= 300) throw new Error(`${method} ${path}: ${text}`);
  };
  const labels = { 'resource.kubernetes.io/admin-access': 'true' };
  await send('PATCH', '/api/v1/namespaces/default', { metadata: { labels } });
  for (const slice of slices) await send('POST', `${api}/v1/resourceslices`, slice);
  for (const rule of rules) await send('POST', `${api}/v1/devicetaintrules`, rule);
  const path = `${api}/v1/namespaces/default/resourceclaims`;
  for (const { status, ...claim } of claims) {
    await send('POST', path, claim);
    await send('PATCH', `${path}/${claim.metadata?.name}/status`, { status });
  }
  for (const request of requests) await send('POST', asked, request);
  return server;
}

/** Returns each request's status by request name, with the timestamps blanked. */
async function answersOf(server: TestServer): Promise<Record<string, unknown>> {
  let items: readonly ResourcePoolStatusRequest[] = [];
  await eventually('all requests are answered', async () => {
    items = (await server.admin.request('GET', asked)).json['items'] as readonly ResourcePoolStatusRequest[];
    return items.every(({ status }) => status !== undefined);
  });
  const text = JSON.stringify(items.map(({ metadata, status }) => [metadata?.name, status]));
  return Object.fromEntries(
    JSON.parse(text.replaceAll(/"lastTransitionTime":"[^"]+"/g, '"lastTransitionTime":""')) as [],
  );
}

void t.test('pool statuses match upstream', { skip: skipUnlessInstalled('kube-controller-manager') }, async (t) => {
  const theirs = await startWithPools(t);
  const ours = await startWithPools(t);
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-pools-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const real = startRealComponent(
    'kube-controller-manager',
    [
      `--kubeconfig=${await theirs.kubeconfig()}`,
      `--controllers=${controller}`,
      '--secure-port=0',
      '--leader-elect=false',
      `--feature-gates=${features.map((feature) => `${feature}=true`).join()}`,
    ],
    folder,
  );
  t.teardown(() => real.stop());
  const client = createKubeClient(loadKubeconfig(await ours.kubeconfig()));
  const manager = startControllerManager({
    client,
    identity: 'ours',
    leaderElect: false,
    controllers: [controller],
    log: silentLog,
  });
  t.teardown(() => manager.stop().then(() => client.close()));
  const expected = await answersOf(theirs);
  const found = await answersOf(ours);
  for (const [name, answer] of Object.entries(expected)) t.strictSame(found[name], answer, name);
});
