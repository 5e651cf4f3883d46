import t, { type Test } from 'tap';
import { eventually } from '../testing/eventually.ts';
import type { KubeObject } from '../api/meta/kube-object.ts';
import { sleep } from '../base/clock.ts';
import { seededRandom, type Random } from '../base/random.ts';
import type { RestClient } from '../client/rest-client.ts';
import { startTestServer } from '../testing/api-server.ts';
import { TestCa } from '../testing/certificates.ts';
import { EtcdError, type EtcdClient } from './storage/etcd-client.ts';
import { cronTabs, definitionsPath, waitServed } from './testing/custom-definitions.ts';
import { MemoryEtcd } from './testing/memory-etcd.ts';

const ca = await TestCa.make();
const { key: signingKey } = await ca.issue('CN=tokens');

/** Starts a server whose caches of the `lagging` prefixes get their events only after they ask for progress. */
async function startLagging(t: Test, etcd: MemoryEtcd, lagging: RegExp) {
  const client = etcd.client();
  const faults = { isLagging: false, progressDelayMs: 0, losesDelete: false };
  const flushes: (() => void)[] = [];
  const etcdClient: EtcdClient = {
    ...client,
    async write(request) {
      if (!faults.losesDelete || !request.operations.some((each) => 'delete' in each)) return client.write(request);
      faults.losesDelete = false;
      throw new EtcdError('unknown-outcome', 'the request is lost');
    },
    watch(prefix, revision, observer) {
      if (!lagging.test(prefix)) return client.watch(prefix, revision, observer);
      const held: (() => void)[] = [];
      const flush = (): void => held.splice(0).forEach((deliver) => deliver());
      flushes.push(flush);
      return client.watch(prefix, revision, {
        ...observer,
        events(events, upTo) {
          held.push(() => observer.events(events, upTo));
          if (!faults.isLagging) flush();
        },
        progress(upTo) {
          held.push(() => observer.progress(upTo));
          void sleep(faults.progressDelayMs).then(flush);
        },
      });
    },
  };
  const server = await startTestServer({ ca, etcdClient, serviceAccounts: { signingKey } });
  t.teardown(server.stop);
  faults.isLagging = true;
  return { admin: server.admin, server, faults, flush: () => flushes.forEach((flush) => flush()) };
}

const none = /^$/;
const sets = '/apis/apps/v1/namespaces/default/replicasets';
const leases = '/apis/coordination.k8s.io/v1/namespaces/default/leases';

type Request = Parameters<RestClient['request']>;

/** Returns a request for the object `a`. The few values make many writes no-ops, at least for an outdated object. */
function randomRequest(random: Random, collection: string): Request {
  const path = `${collection}/a`;
  const value = random.below(2);
  const labels = { value: `${value}` };
  const metadata = { name: 'a', labels, finalizers: random.below(4) === 0 ? ['example.com/hold'] : [] };
  const pod = { metadata: { labels: { app: 'a' } }, spec: { containers: [{ name: 'a', image: 'a' }] } };
  const spec = { selector: { matchLabels: { app: 'a' } }, template: pod };
  const body =
    collection === sets
      ? { apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata, spec }
      : { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata };
  const query = random.below(5) === 0 ? '?dryRun=All' : '?';
  const merge = (to: string, body: object): Request => [
    'PATCH',
    to + query,
    { body, contentType: 'application/merge-patch+json' },
  ];
  const test = [{ op: 'test', path: '/metadata/labels', value: labels }];
  const requests: Request[] = [
    ['GET', path],
    ['GET', collection],
    ['GET', `${path}/scale`],
    ['POST', collection + query, { body }],
    ['PUT', path + query, { body }],
    ['PATCH', `${path}${query}&fieldManager=m${value}`, { body, contentType: 'application/apply-patch+yaml' }],
    ['PATCH', path + query, { body: test, contentType: 'application/json-patch+json' }],
    merge(path, { metadata }),
    merge(`${path}/scale`, { spec: { replicas: value } }),
    merge(`${path}/status`, { status: { replicas: value } }),
    ['DELETE', path + query],
    ['DELETE', path + query],
    ['DELETE', `${collection}${query}&labelSelector=value=${value}`],
  ];
  return requests[random.below(requests.length)]!;
}

/** Returns the response without the values that differ from one cluster to another. */
async function outcomeOf(client: RestClient, request: Request): Promise<string> {
  const { status, text } = await client.request(...request);
  const varying = /^(uid|resourceVersion|managedFields|\w+Timestamp)$/;
  if (status >= 400) return `${status}`;
  return `${status} ${JSON.stringify(JSON.parse(text), (key, value: unknown) => (varying.test(key) ? key : value))}`;
}

void t.test('three servers with lagging caches answer like a single server', async (t) => {
  const etcd = new MemoryEtcd();
  const single = await startLagging(t, new MemoryEtcd(), none);
  const servers = await Promise.all([1, 2, 3].map(() => startLagging(t, etcd, /replicasets|\/leases/)));
  for (const [seed, collection] of [sets, leases].entries()) {
    const random = seededRandom(seed);
    const differences: string[][] = [];
    for (let step = 0; step < 400 && differences.length === 0; step++) {
      const request = randomRequest(random, collection);
      const { admin, faults, flush } = servers[random.below(servers.length)]!;
      if (random.below(8) === 0) flush();
      faults.losesDelete = random.below(8) === 0;
      const [found, wanted] = await Promise.all([outcomeOf(admin, request), outcomeOf(single.admin, request)]);
      if (found !== wanted) differences.push([`step ${step}: ${request[0]} ${request[1]}`, found, wanted]);
    }
    t.strictSame(differences, [], collection);
  }
});

/** Starts two servers on one store. The cache of `b` has a new object, and lags from then on. */
async function startWithCached(t: Test, collection: string, name = 'a') {
  const etcd = new MemoryEtcd();
  const { admin: a } = await startLagging(t, etcd, none);
  const { admin: b, faults } = await startLagging(t, etcd, new RegExp(`/${collection.split('/').at(-1)}/`));
  const create = async (): Promise<KubeObject> =>
    (await a.request('POST', collection, { body: { metadata: { name } } })).json;
  await create();
  await b.request('GET', collection);
  return { a, b, faults, create, path: `${collection}/${name}` };
}

void t.test('a delete whose request is lost does not take an earlier deletion for its own', async (t) => {
  const secrets = '/api/v1/namespaces/default/secrets';
  for (const deleted of [`${secrets}/a`, secrets, `${secrets}?resourceVersion=0`]) {
    const { a, b, faults, create, path } = await startWithCached(t, secrets);
    await a.request('DELETE', path);
    await create();
    faults.losesDelete = true;
    t.equal((await b.request('DELETE', deleted)).status, 200);
    t.equal((await a.request('GET', path)).status, 404, deleted);
  }
});

void t.test('a token is for the current service account and bound object', async (t) => {
  const accounts = '/api/v1/namespaces/default/serviceaccounts';
  const mint = (b: RestClient, spec: object, uid?: string) =>
    b.request('POST', `${accounts}/a/token`, { body: { metadata: { uid }, spec } });
  for (const collection of [accounts, '/api/v1/namespaces/default/secrets']) {
    const { a, b, create, path } = await startWithCached(t, collection);
    await a.request('POST', accounts, { body: { metadata: { name: 'a' } } });
    await a.request('DELETE', path);
    const uid = (await create()).metadata?.uid;
    const boundObjectRef = { apiVersion: 'v1', kind: 'Secret', name: 'a', uid };
    const { status } = await (collection === accounts ? mint(b, {}, uid) : mint(b, { boundObjectRef }));
    t.equal(status, 201, collection);
  }
});

void t.test('a namespace admin can bind a role that was just created through another server', async (t) => {
  const etcd = new MemoryEtcd();
  const { admin } = await startLagging(t, etcd, none);
  const lagging = await startLagging(t, etcd, /\/roles\//);
  const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default';
  const binding = (kind: string, name: string) => ({
    body: { metadata: { name }, roleRef: { kind, name }, subjects: [{ kind: 'User', name: 'ann' }] },
  });
  await admin.request('POST', `${rbac}/rolebindings`, binding('ClusterRole', 'admin'));
  const ann = await lagging.server.clientFor('CN=ann');
  await eventually('ann is an admin', async () => (await ann.request('GET', `${rbac}/roles`)).status === 200);
  await admin.request('POST', `${rbac}/roles`, { body: { metadata: { name: 'new' }, rules: [] } });
  t.equal((await ann.request('POST', `${rbac}/rolebindings`, binding('Role', 'new'))).status, 201);
});

void t.test('a namespace accepts objects as soon as it is created again', async (t) => {
  const { a, b, create, path } = await startWithCached(t, '/api/v1/namespaces');
  const post = async () => (await b.request('POST', `${path}/secrets`, { body: { metadata: { name: 's' } } })).status;
  const deleted = (await a.request('DELETE', path)).json;
  await b.request('GET', '/api/v1/namespaces');
  t.equal(await post(), 403);
  await a.request('PUT', `${path}/finalize`, { body: { ...deleted, spec: {} } });
  await create();
  t.equal(await post(), 201);
});

void t.test('a custom object is not reported missing while its definition is on its way to the cache', async (t) => {
  const etcd = new MemoryEtcd();
  const { admin: a } = await startLagging(t, etcd, none);
  const { admin: b, faults } = await startLagging(t, etcd, /customresourcedefinitions/);
  faults.progressDelayMs = 1_000;
  await a.request('POST', definitionsPath, { body: cronTabs() });
  await waitServed(a, 'crontabs.stable.example.com');
  const collection = '/apis/stable.example.com/v1/namespaces/default/crontabs';
  const body = { apiVersion: 'stable.example.com/v1', kind: 'CronTab', metadata: { name: 'a' } };
  t.equal((await a.request('POST', collection, { body })).status, 201);
  t.match(`${(await b.request('GET', `${collection}/a`)).status}`, /^(200|503)$/);
});
