/** Tests the dashboard's view "What changed" under faults: it shows each write of the store once, and in order. */
import { createRequire } from 'node:module';
import t from 'tap';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { configMaps } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { Cluster } from '../../cluster/cluster.ts';
import { ApiAccess } from '../../dashboard/proxy/api-access.ts';
import { ClusterRecord } from '../../diagnosis/record/cluster-record.ts';
import { RecordFeed } from '../../dashboard/proxy/record/feed-record.ts';
import type * as library from '../../library/types.ts';
import { buildOnce } from '../../testing/local-cluster.ts';
import { sleep } from '../../base/clock.ts';

t.setTimeout(900_000); // busy machines are slow
const timeoutMs = 180_000;

buildOnce();
const { startCluster } = createRequire(import.meta.url)('../../dist/library.cjs') as typeof library;

void t.test("the dashboard's history matches the store's despite kills, pauses and partitions", async (t) => {
  const cluster = await startCluster({ replicas: 3, controllers: false });
  const api = new ApiAccess(loadKubeconfig(cluster.kubeconfig));
  const end = new AbortController();
  t.teardown(async () => {
    end.abort();
    await api.close();
    await cluster.stop();
  });
  const record = new ClusterRecord();
  const feed = new RecordFeed(api, record, 'default', () => Promise.resolve());
  void feed.run(end.signal);
  await eventually('the dashboard follows the cluster', () => feed.hasPast, timeoutMs);

  const maps = api.client.resource(configMaps);
  const namespace = 'default';
  const { resourceVersion } = (await maps.list({ namespace })).metadata;
  const mapOf = (name: string, v: number) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name },
    data: { v: `${v}` },
  });
  let count = 0;
  const stop = new AbortController();
  const writing = (async () => {
    for (let v = 0; !stop.signal.aborted; v++) {
      const name = `map-${v % 3}`;
      const write = v % 7 === 6 ? maps.delete(name, namespace) : maps.patch(name, 'apply', mapOf(name, v), namespace);
      // ignore errors: the store's history later shows whether a failed write took effect
      await write.then(() => count++).catch(() => {});
      await sleep(50);
    }
  })();
  const someWrites = (wanted = count + 10) => eventually('writes succeed', () => count >= wanted, timeoutMs);
  // kill each replica in turn, to be sure to hit the one that the dashboard is connected to
  const faults = [
    ...['replica-1', 'replica-2', 'replica-3'].map((name) => async () => {
      await Cluster.open(cluster.dataDir).kill(name);
      return () => cluster.start(name);
    }),
    () => cluster.killLeader().then((name) => () => cluster.start(name)),
    () => cluster.pause().then((name) => () => cluster.resume(name)),
    () => cluster.partition().then((name) => () => cluster.heal(name)),
  ];
  for (const begin of faults) {
    await someWrites();
    const repair = await begin();
    await someWrites();
    await repair();
  }
  stop.abort();
  await writing;
  await cluster.apply(mapOf('last', -1));

  // reconstruct the store's history without a watch, by comparing the lists at consecutive revisions
  const stored: string[] = [];
  let before = new Map<string | undefined, string | undefined>();
  for (let revision = Number(resourceVersion); !before.has('last'); revision++) {
    const { items } = await maps.list({ namespace, resourceVersion: `${revision}`, resourceVersionMatch: 'Exact' });
    const now = new Map(items.map(({ metadata, data }) => [metadata?.name, data?.['v']]));
    for (const [name, v] of now)
      if (before.get(name) !== v) stored.push(`${name} ${before.has(name) ? 'changed' : 'created'} ${v}`);
    for (const [name, v] of before) if (!now.has(name)) stored.push(`${name} deleted ${v}`);
    before = now;
  }
  const shown = (): string[] =>
    [...record.changes()]
      .filter(({ object: { link } }) => link.kind === 'configmaps' && link.namespace === namespace)
      .map((change) => {
        const { before, after = before } = record.versionsOf(change);
        return `${change.object.link.name} ${change.type} ${(after as { data: { v: string } }).data.v}`;
      })
      .reverse();
  await eventually('the dashboard has the last write', () => shown().includes('last created -1'), timeoutMs);
  t.ok(stored.length >= count);
  t.strictSame(shown(), stored);
});
