/** Long tests of the library: random changes and restores, and many clusters one after another. */
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import type { APIResourceList } from '../../api/types/meta-v1.ts';
import { sleep } from '../../base/clock.ts';
import { childrenOf } from '../../base/system/process-table.ts';
import { seededRandom, type Random } from '../../base/random.ts';
import { collectGarbage } from '../../base/system/release-memory.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { eventually } from '../../testing/eventually.ts';
import type { KubeClient, KubeList, KubeObject } from '../../client/types.ts';
import type * as library from '../../library/types.ts';
import { kuorum } from '../../testing/local-cluster.ts';

t.setTimeout(1_500_000); // busy machines are slow

await kuorum(['--version']); // the first command builds dist/
const path = fileURLToPath(new URL('../../dist/library.cjs', import.meta.url));
const { startCluster } = createRequire(import.meta.url)(path) as typeof library;

const apps = ['one', 'two', 'three'];
const clustersInARow = 20;
/** Heap growth is measured from this cluster on, so that one-time initialization does not count as a leak. */
const clustersToWarmUp = 10;
const heapBytesMax = 1.5 * 1024 * 1024;

const workload = (name: string, replicas: number): object[] => {
  const template = { metadata: { labels: { app: name } }, spec: { containers: [{ name: 'c', image: name }] } };
  const selector = { matchLabels: { app: name } };
  return [
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name }, spec: { replicas, selector, template } },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name },
      spec: { type: 'NodePort', selector: { app: name }, ports: [{ port: 80 }] },
    },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { replicas: String(replicas) } },
  ];
};

/** Makes a random change, as a user's test might, and does not wait for its effects. */
async function change(cluster: library.RunningCluster, client: KubeClient, random: Random): Promise<void> {
  const name = apps[random.below(apps.length)] ?? '';
  const inDefault = '/api/v1/namespaces/default';
  const actions: readonly (() => Promise<unknown>)[] = [
    () => cluster.apply(...workload(name, random.below(4))),
    () => client.request('DELETE', `/apis/apps/v1/namespaces/default/deployments/${name}`),
    () => client.request('DELETE', `${inDefault}/services/${name}`),
    () => client.request('DELETE', `${inDefault}/pods?labelSelector=app%3D${name}`),
    () => cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: `own-${name}` } }),
    () => client.request('DELETE', `/api/v1/namespaces/own-${name}`),
    () =>
      cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, finalizers: [`example.com/${name}`] } }),
    () => client.request('DELETE', `${inDefault}/configmaps/${name}`),
    () => sleep(random.below(400)),
  ];
  // ignore errors, because the object to delete may be gone already
  await actions[random.below(actions.length)]?.().catch(() => {});
}

/** These resources hold heartbeats or report the current state, so a restore does not reset them. */
const notCompared = new Set(['events', 'leases', 'nodes', 'componentstatuses']);

interface Condition {
  readonly type: string;
  readonly status: string;
}

/** Drops all but type and status from conditions, because a Deployment's conditions flap while its pods restart. */
const withoutTimes = (key: string, value: unknown): unknown =>
  key === 'conditions' && Array.isArray(value)
    ? (value as readonly Condition[])
        .map(({ type, status }) => `${type}=${status}`)
        .toSorted((a, b) => a.localeCompare(b))
    : value;

/** Returns all objects as strings, without the fields that change when an object is written again. */
async function contentOf(client: KubeClient): Promise<string[]> {
  const { groups } = await client.request<{ groups: { preferredVersion: { groupVersion: string } }[] }>('GET', '/apis');
  const versions = ['/api/v1', ...groups.map(({ preferredVersion }) => `/apis/${preferredVersion.groupVersion}`)];
  const content: string[] = [];
  for (const version of versions) {
    const { resources } = await client.request<APIResourceList>('GET', version);
    for (const { name, verbs } of resources) {
      if (name.includes('/') || !verbs.includes('list') || notCompared.has(name) || version.includes('metrics'))
        continue;
      const { items } = await client.request<KubeList<KubeObject>>('GET', `${version}/${name}`);
      for (const { metadata, ...object } of items) {
        const kept = { ...metadata, resourceVersion: '', managedFields: [] };
        const text = JSON.stringify({ ...object, metadata: kept }, withoutTimes);
        // also drop the resource versions and trigger times that controllers copy into other objects
        content.push(
          `${name} ${text.replaceAll(/"(resourceVersion|endpoints\.kubernetes\.io\/last-change-trigger-time)":"[^"]*"/g, '')}`,
        );
      }
    }
  }
  return content;
}

for (const replicas of [1, 3] as const) {
  void t.test(`after random changes, restore returns to the snapshot (replicas: ${replicas})`, async (t) => {
    const cluster = await startCluster({ replicas, nodes: 1, runtime: 'simulated' });
    t.teardown(() => cluster.stop());
    const client = createKubeClient(loadKubeconfig(cluster.kubeconfig));
    t.teardown(() => client.close());
    await cluster.apply(...apps.flatMap((name, i) => workload(name, i + 1)));
    await eventually('all pods run', async () => {
      const { items } = await client.request<KubeList<KubeObject & { status?: { phase?: string } }>>(
        'GET',
        '/api/v1/pods',
      );
      return items.filter(({ status }) => status?.phase === 'Running').length === 6;
    });
    await eventually('Services route to all API servers', async () => {
      const path = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices';
      const selector = 'labelSelector=kubernetes.io/service-name%3Dkubernetes';
      const { items } = await client.request<KubeList<KubeObject>>('GET', `${path}?${selector}`);
      const { subsets = [] } = await client.request<{ subsets?: unknown[] }>(
        'GET',
        '/api/v1/namespaces/default/endpoints/kubernetes',
      );
      // Each API server has its own slice and subset, because their ports differ.
      return items.length === replicas && subsets.length === replicas;
    });
    const snapshot = await cluster.snapshot();
    const wanted = await contentOf(client);
    for (const seed of [1, 2, 3, 4]) {
      const random = seededRandom(seed);
      for (let changes = 5 + random.below(15); changes > 0; changes--) await change(cluster, client, random);
      await cluster.restore(snapshot);
      let differences: string[] = [];
      const isEqual = async (): Promise<boolean> => {
        const now = await contentOf(client);
        differences = [
          ...wanted.filter((each) => !now.includes(each)).map((each) => `-${each}`),
          ...now.filter((each) => !wanted.includes(each)).map((each) => `+${each}`),
        ];
        return differences.length === 0;
      };
      await eventually('the cluster has settled', isEqual).catch(() => {});
      await sleep(1000); // give slow controllers time to make a wrong change
      await isEqual();
      t.strictSame(differences, [], `seed ${seed}`);
    }
  });
}

void t.test(`${clustersInARow} clusters in a row leave nothing behind`, async (t) => {
  const folder = t.testdir();
  const before = { TMPDIR: process.env['TMPDIR'] };
  process.env['TMPDIR'] = `${folder}/tmp`;
  mkdirSync(`${folder}/tmp`);
  t.teardown(() => {
    if (before.TMPDIR === undefined) delete process.env['TMPDIR'];
    else process.env['TMPDIR'] = before.TMPDIR;
  });
  const children = childrenOf(process.pid);
  const resources = process.getActiveResourcesInfo().toSorted();
  let heapBytes = 0;
  for (let i = 1; i <= clustersInARow; i++) {
    const cluster = await startCluster(i % 2 === 0 ? { controllers: false } : {});
    await cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'test' } });
    if (i % 5 === 0) await cluster.restore(await cluster.snapshot());
    await cluster.stop();
    t.notOk(existsSync(cluster.dataDir));
    await t.rejects(fetch(cluster.server), { cause: { code: 'ECONNREFUSED' } }, 'its port is free');
    if (i !== clustersToWarmUp && i !== clustersInARow) continue;
    collectGarbage();
    const { heapUsed } = process.memoryUsage();
    if (i === clustersToWarmUp) heapBytes = heapUsed;
    else t.ok(heapUsed - heapBytes < heapBytesMax, `${heapUsed - heapBytes} bytes of heap growth`);
  }
  t.strictSame(childrenOf(process.pid), children, 'no child process is left');
  t.strictSame(readdirSync(`${folder}/tmp`), [], 'no temporary folder is left');
  await eventually('timers and sockets are gone', () =>
    Promise.resolve(process.getActiveResourcesInfo().length <= resources.length + 1),
  );
});
