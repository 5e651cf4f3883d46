/** A cluster from the library's `startCluster()` can restore a snapshot, start from one, and advance its clock. */
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import type { Test } from 'tap';
import type { Deployment } from '../../api/types/apps-v1.ts';
import type { Job } from '../../api/types/batch-v1.ts';
import type { Node, Pod } from '../../api/types/core-v1.ts';
import { seededRandom } from '../../base/random.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { configMaps, events, deployments, jobs, namespaces, nodes, pods } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import type { KubeClient, KubeObject } from '../../client/types.ts';
import type * as library from '../../library/types.ts';
import { kuorum } from '../../testing/local-cluster.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

await kuorum(['--version']); // the first command builds dist/
const path = fileURLToPath(new URL('../../dist/library.cjs', import.meta.url));
const { startCluster } = createRequire(import.meta.url)(path) as typeof library;

const spec = { containers: [{ name: 'web', image: 'web' }] };
const web = (replicas: number): object => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    replicas,
    selector: { matchLabels: { app: 'web' } },
    template: { metadata: { labels: { app: 'web' } }, spec },
  },
});
const definition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'books.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'books', singular: 'book', kind: 'Book' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
};
const book = {
  apiVersion: 'example.com/v1',
  kind: 'Book',
  metadata: { name: 'one', finalizers: ['example.com/wait'] },
};

/** The first test saves a snapshot for the second. */
const saved = { file: join(t.testdir(), 'new-folder', 'prepared.db'), uids: [] as readonly string[] };
const books = '/apis/example.com/v1/namespaces/default/books/one';

const isReady = ({ status }: Node | Pod): boolean =>
  status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True') === true;
const identityOf = ({ metadata }: KubeObject): string =>
  `${metadata?.name} ${metadata?.uid} ${metadata?.creationTimestamp}`;

void t.test('restore rolls the cluster back to a snapshot, and open watches see ordinary events', async (t) => {
  const cluster = await startCluster();
  t.teardown(() => cluster.stop());
  const client = createKubeClient(loadKubeconfig(cluster.kubeconfig));
  t.teardown(() => client.close());
  const podsNow = async (): Promise<string[]> =>
    (await client.resource(pods).list({ namespace: 'default' })).items.map(
      (pod) =>
        `${identityOf(pod)} ${pod.status?.podIP} ${pod.status?.phase} ${pod.status?.containerStatuses?.[0]?.containerID}`,
    );
  const empty = await cluster.snapshot();
  await cluster.apply(definition, book, web(2));
  await eventually('two pods run', async () => (await podsNow()).filter((pod) => pod.includes('Running')).length === 2);
  const prepared = await cluster.snapshot();
  const podsBefore = await podsNow();
  const bookBefore = await client.request<KubeObject>('GET', books);

  const { metadata } = await client.resource(pods).list({ namespace: 'default' });
  const seen: string[] = [];
  const ended = new AbortController();
  t.teardown(() => ended.abort());
  const watching = (async () => {
    const { resourceVersion } = metadata;
    for await (const { type, object } of client
      .resource(pods)
      .watch({ namespace: 'default', resourceVersion, signal: ended.signal }))
      if (type === 'ADDED' || type === 'DELETED') seen.push(`${type} ${object.metadata?.name}`);
  })();

  // simulate the leftovers of a failed test: no pods, a Book that is stuck on its finalizer, and an extra namespace
  await cluster.apply(web(0), { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'left' } });
  await client.request('DELETE', books);
  await eventually('no pods are left', async () => (await podsNow()).length === 0);
  await cluster.restore(prepared);
  t.strictSame(await podsNow(), podsBefore, 'the same pods run again immediately');
  const bookNow = await client.request<KubeObject>('GET', books);
  t.equal(identityOf(bookNow), identityOf(bookBefore));
  t.equal(bookNow.metadata?.deletionTimestamp, undefined);
  await t.rejects(client.resource(namespaces).get('left'), { code: 404 });
  const names = podsBefore.map((pod) => pod.split(' ')[0]); // in the order of their names
  await eventually('the watch has seen both pods deleted and added again', () => Promise.resolve(seen.length >= 4));
  t.strictSame(
    seen.toSorted((a, b) => a.localeCompare(b)),
    [...names.map((name) => `ADDED ${name}`), ...names.map((name) => `DELETED ${name}`)],
  );

  await Promise.all([cluster.restore(empty), cluster.restore(prepared)]);
  t.strictSame(await podsNow(), podsBefore, 'of two overlapping restores, the later one wins');

  // controllers and nodes continue with the restored pods, and do not replace them
  await cluster.apply(web(3));
  await eventually('three pods run', async () => {
    const { status } = await client.resource(deployments).get('web', 'default');
    return status?.availableReplicas === 3;
  });
  const podsThen = await podsNow();
  t.equal(podsThen.length, 3);
  t.ok(podsBefore.every((pod) => podsThen.includes(pod)));

  await cluster.restore(empty);
  t.strictSame(await podsNow(), []);
  await t.rejects(client.request('GET', '/apis/example.com/v1/books'), { code: 404 });
  await cluster.restore(prepared);
  t.strictSame(await podsNow(), podsBefore);
  await prepared.save(saved.file);
  saved.uids = [...podsBefore.map((pod) => pod.split(' ')[1] ?? ''), bookBefore.metadata?.uid ?? ''];
  await prepared.delete();
  await t.rejects(cluster.restore(prepared), { message: 'this snapshot was deleted' });
  ended.abort();
  await watching;
});

void t.test('a new cluster begins with a saved snapshot', async (t) => {
  const missing = `${saved.file}.none`;
  await t.rejects(startCluster({ snapshot: missing }), { message: `${missing}: no such file` });
  const truncated = `${saved.file}.truncated`;
  writeFileSync(truncated, readFileSync(saved.file).subarray(0, 10_000));
  await t.rejects(startCluster({ snapshot: truncated }), { message: /^\S+ has no SHA-256 at its end .*$/ });
  const cluster = await startCluster({ snapshot: saved.file });
  t.teardown(() => cluster.stop());
  const client = createKubeClient(loadKubeconfig(cluster.kubeconfig));
  t.teardown(() => client.close());
  const book = await client.request<KubeObject>('GET', books);
  await eventually('the pods of the snapshot are ready', async () => {
    const { items } = await client.resource(pods).list({ namespace: 'default' });
    const uids = [...items.filter(isReady), book].map(({ metadata }) => metadata?.uid);
    return saved.uids.every((uid) => uids.includes(uid));
  });
  await t.test('clock.advance lets time pass, while nodes stay ready and tokens stay valid', (t) =>
    letTimePass(t, cluster, client),
  );

  await t.test('controllers react between jumps of the clock', async () => {
    const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'app', command: ['true'] }] } };
    const jobTemplate = { metadata: { labels: { of: 'hourly' } }, spec: { template } };
    const spec = { schedule: '@hourly', successfulJobsHistoryLimit: 100, jobTemplate };
    await cluster.apply({ apiVersion: 'batch/v1', kind: 'CronJob', metadata: { name: 'hourly' }, spec });
    for (let hour = 0; hour < 10; hour++) await cluster.clock.advance('1h');
    const runs = () => client.resource(jobs).list({ labelSelector: 'of=hourly' });
    // an overloaded machine may merge some jumps
    await eventually('most runs have a Job', async () => (await runs()).items.length >= 5);
    await cluster.patch('cronjob/hourly', { spec: { suspend: true } });
  });

  await t.test('after clock.advance, new events are kept, and autoscalers have waited', async (t) => {
    const labels = { app: 'timed' };
    const containers = [{ name: 'c', image: 'app', resources: { requests: { cpu: '100m' } } }];
    const target = { apiVersion: 'apps/v1', kind: 'Deployment' };
    const metadata = { name: 'timed' };
    const template = { metadata: { labels }, spec: { containers } };
    await cluster.apply({ ...target, metadata, spec: { selector: { matchLabels: labels }, template } });
    const scalings = async (): Promise<string[]> =>
      (await client.resource(events).list({ fieldSelector: 'involvedObject.name=timed' })).items.map(
        ({ message }) => message ?? '',
      );
    // the spam filter allows 25 events at once
    for (let replicas = 2; replicas <= 28; replicas++) {
      await cluster.clock.advance('2h');
      await cluster.patch('deployment/timed', { spec: { replicas } });
      await eventually('the event is there', async () =>
        (await scalings()).some((text) => text.endsWith(`to ${replicas}`)),
      );
    }
    await eventually('older events expire', async () => (await scalings()).length <= 1);
    t.equal((await scalings()).length, 1);

    const spec = { scaleTargetRef: { ...target, ...metadata }, maxReplicas: 30 };
    await cluster.apply({ apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler', metadata, spec });
    await cluster.waitUntil(
      async () => {
        await cluster.clock.advance('6m');
        return (await cluster.get<Deployment>('deployment/timed')).spec?.replicas === 1;
      },
      { timeoutMs: 120_000 },
    );
  });
});

async function letTimePass(t: Test, cluster: library.RunningCluster, client: KubeClient): Promise<void> {
  const template = {
    spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'app', command: ['sleep', '600'] }] },
  };
  const jobTemplate = { spec: { ttlSecondsAfterFinished: 3600, template } };
  const cronJob = {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'daily' },
    spec: { schedule: '@daily', jobTemplate },
  };
  await cluster.apply(cronJob);
  const account = '/api/v1/namespaces/default/serviceaccounts/default/token';
  const { status: given } = await client.request<{ status: { token: string } }>('POST', account, {});
  await eventually('the node is ready', async () => (await client.resource(nodes).list()).items.some(isReady));
  const jobsNow = async (): Promise<Job[]> => (await client.resource(jobs).list({ namespace: 'default' })).items;

  await cluster.clock.advance('24h');
  await eventually('a Job runs', async () => (await jobsNow())[0]?.status?.ready === 1);
  await cluster.clock.advance('10m');
  await eventually('the Job is complete', async () => (await jobsNow())[0]?.status?.succeeded === 1);
  const uidsNow = async () => (await jobsNow()).map(({ metadata }) => metadata?.uid);
  const [uid] = await uidsNow();
  await cluster.clock.advance('1h');
  // the next day's Job may already be there
  await eventually('the Job is gone', async () => !(await uidsNow()).includes(uid));

  t.ok(isReady(await client.resource(nodes).get('node-1')));
  const holder = createKubeClient({
    ...loadKubeconfig(cluster.kubeconfig),
    cert: undefined,
    key: undefined,
    token: given.token,
  });
  t.teardown(() => holder.close());
  const review = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
  const who = await holder.request('POST', review, {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'SelfSubjectReview',
  });
  t.hasStrict(who, { status: { userInfo: { username: 'system:serviceaccount:default:default' } } });
  await t.rejects(cluster.clock.advance(5000 as never), { message: /^5000 is not a duration such as 90s/ });
  await t.rejects(cluster.clock.advance('9999999d'), { message: /at most 1000 years$/ });
  await t.rejects(cluster.clock.advance('soon'), { message: /^"soon" is not a duration such as 90s/ });
}

void t.test('a watch that resumes after any event of a restore gets all later events', async (t) => {
  const cluster = await startCluster();
  t.teardown(() => cluster.stop());
  const client = createKubeClient(loadKubeconfig(cluster.kubeconfig));
  t.teardown(() => client.close());
  const maps = client.resource(configMaps);
  const namespace = 'default';
  const random = seededRandom(1);
  const write = (name: string, value: string) =>
    cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { value } });
  const eventsAfter = async (resourceVersion: string | undefined) => {
    const events = [];
    for await (const { type, object } of maps.watch({ namespace, resourceVersion })) {
      const { metadata }: KubeObject = object;
      if (metadata?.name === 'end') break;
      events.push({ type, name: metadata?.name, version: metadata?.resourceVersion });
    }
    return events;
  };

  const names = Array.from({ length: 180 }, (_, i) => `map-${i}`);
  const old = names.filter(() => random.below(3) > 0);
  await Promise.all(old.map((name) => write(name, 'old')));
  const snapshot = await cluster.snapshot();
  await Promise.all(
    names.map((name) =>
      old.includes(name) && random.below(2) === 0 ? maps.delete(name, namespace) : write(name, 'new'),
    ),
  );
  const { metadata } = await maps.list({ namespace });
  await cluster.restore(snapshot);
  await write('end', '');

  const events = await eventsAfter(metadata.resourceVersion);
  t.equal(events.length, names.length);
  let missed = 0;
  for (const [i, { version }] of events.entries())
    missed += events.length - i - 1 - (await eventsAfter(version)).length;
  t.equal(missed, 0);
});
