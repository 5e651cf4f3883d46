import t from 'tap';
import { sleep, systemClock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { clusterRoles, configMaps, events, namespaces, secrets } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { FakeStatus } from '../../../client/testing/fake-store.ts';
import type { Intercept } from '../../../client/testing/fake-api-server.ts';
import { startCluster } from '../testing/cluster.ts';

const options = { controllers: ['garbage-collector-controller'], leaderElect: false };
const list = '/api/v1/configmaps';
const refuseList: Intercept = (_, path) =>
  path === list ? new FakeStatus(503, 'ServiceUnavailable', 'not now') : undefined;
const owned = (name: string, uid = 'no-such-uid') => ({
  metadata: { name, ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid }] },
});

void t.test(
  'a cluster-scoped object that names a namespaced owner is not deleted, and causes no other deletions',
  async (test) => {
    const { server, store, create } = await startCluster(test, options);
    await eventually('watches', () =>
      server.requests.some((line) => line.includes(`${list}?`) && /watch=true/.test(line)),
    );
    // Block the watch event for the owner, so that the collector sees the dependents first.
    server.intercept = refuseList;
    server.dropWatches();
    const uid = create(configMaps, { metadata: { name: 'owner' } }).metadata?.uid;
    create(clusterRoles, owned('role', uid));
    await eventually('the owner is looked up without a namespace', () => server.requests.includes(`GET ${list}/owner`));
    create(secrets, owned('kept', uid));
    create(secrets, owned('lost'));
    await eventually('the Secret "lost" is deleted', () => !store.find(secrets, 'default', 'lost'));
    await sleep(200);
    test.ok(store.find(secrets, 'default', 'kept'), 'its owner exists');
    test.ok(store.find(clusterRoles, '', 'role'));
  },
);

void t.test('a wrong reference from a cluster-scoped object does not block other deletions', async (test) => {
  const { server, store, create } = await startCluster(test, options);
  const noPath = new FakeStatus(404, 'NotFound', 'the server could not find the requested resource');
  server.intercept = (_, path) => (path === `${list}/owner` ? noPath : undefined);
  create(clusterRoles, owned('role'));
  await eventually('the owner is looked up without a namespace', () => server.requests.includes(`GET ${list}/owner`));
  create(secrets, owned('lost'));
  await eventually('the Secret "lost" is deleted', () => !store.find(secrets, 'default', 'lost'), 10_000);
  test.ok(store.find(clusterRoles, '', 'role'));
});

void t.test('a failing list request blocks orphaning, and delays other deletions by 30 s', async (test) => {
  let aheadMs = 0;
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + aheadMs };
  const { server, store, create } = await startCluster(test, { ...options, clock });
  server.intercept = refuseList;
  for (const propagationPolicy of ['Foreground', 'Orphan']) {
    const name = propagationPolicy.toLowerCase();
    create(secrets, { metadata: { name } });
    store.delete(secrets, 'default', name, { propagationPolicy });
  }
  const left = () => store.list(secrets, 'default').map(({ metadata }) => metadata?.name);
  create(secrets, owned('lost'));
  await eventually('a list is requested', () => server.requests.some((line) => line.includes(`${list}?`)));
  await sleep(300);
  test.equal(left().length, 3, 'nothing is deleted yet');
  aheadMs = 30_000;
  await eventually('two Secrets are deleted', () => left().length === 1);
  await sleep(300);
  test.strictSame(left(), ['orphan'], 'this owner stays, as unlisted objects may depend on it');
  server.intercept = () => undefined;
  await eventually('the owner is deleted', () => left().length === 0);
});

void t.test('an unknown owner kind triggers discovery at once, and the new kind causes no warning', async (test) => {
  const settings = { discoveryPeriodMs: 3_600_000 };
  const warnings: string[] = [];
  const log: Log = { debug() {}, info() {}, error() {}, warn: (_, text) => warnings.push(text), child: () => log };
  const { server, store, create } = await startCluster(test, { ...options, settings, log });
  const batch = '/apis/batch/v1';
  server.intercept = (_, path) => (path === batch ? new FakeStatus(503, 'ServiceUnavailable', 'not now') : undefined);
  await eventually('discovery of batch/v1 is requested', () => server.requests.includes(`GET ${batch}`));
  const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name: 'owner', uid: 'no-such-uid' }];
  create(secrets, { metadata: { name: 'lost', ownerReferences } });
  server.intercept = () => undefined;
  await eventually('the Secret "lost" is deleted', () => !store.find(secrets, 'default', 'lost'));
  test.notMatch(warnings.join(), /cannot be listed/);
});

void t.test('an owner reference with a wrong namespace (which causes an event), name or kind dangles', async (test) => {
  const { store, create, patch } = await startCluster(test, options);
  store.create(namespaces, '', { metadata: { name: 'away' } });
  const uid = create(configMaps, { metadata: { name: 'owner' } }).metadata?.uid ?? '';
  const naming = (name: string, ...changes: object[]): object => ({
    metadata: {
      name,
      ownerReferences: changes.map((change) => ({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        name: 'owner',
        uid,
        ...change,
      })),
    },
  });
  store.create(secrets, 'away', naming('foreign', {}));
  create(secrets, naming('misnamed', { name: 'boss' }));
  create(secrets, naming('of-a-secret', { kind: 'Secret' }));
  create(secrets, naming('right', {}));
  create(secrets, naming('twice', {}, { name: 'boss' }));
  await eventually('the objects with wrong references are deleted', () =>
    ['misnamed', 'of-a-secret'].every((name) => !store.find(secrets, 'default', name)),
  );
  await eventually('the Secret in another namespace is gone', () => !store.find(secrets, 'away', 'foreign'));
  await eventually('only the right reference is left', () => ownersOf('twice').length === 1);
  test.hasStrict(ownersOf('twice'), [{ name: 'owner' }]);
  test.ok(store.find(secrets, 'default', 'right'));
  await eventually('an event', () => store.list(events, 'away').length > 0);
  test.match(store.list(events, 'away'), [
    {
      reason: /^OwnerRefInvalidNamespace$/,
      message: `ownerRef [v1/ConfigMap, namespace: away, name: owner, uid: ${uid}] does not exist in namespace "away"`,
      involvedObject: { kind: /^Secret$/, name: /^foreign$/ },
    },
  ]);
  patch(secrets, 'right', { metadata: { ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'x', uid }] } });
  await eventually(
    'an object is deleted when its reference becomes wrong',
    () => !store.find(secrets, 'default', 'right'),
  );

  function ownersOf(name: string): readonly object[] {
    return store.find(secrets, 'default', name)?.metadata?.ownerReferences ?? [];
  }
});

void t.test('a second foreground deletion of a terminating object ends like the first', async (test) => {
  const { store, create, patch } = await startCluster(test, options);
  const finalizers = ['example.com/x', 'foregroundDeletion'];
  const isDone = () => store.find(secrets, 'default', 's')?.metadata?.finalizers?.length === 1;
  create(secrets, { metadata: { name: 's', finalizers, deletionTimestamp: '2026-01-01T00:00:00Z' } });
  await eventually('the first one ends', isDone);
  patch(secrets, 's', { metadata: { finalizers } });
  await test.resolves(eventually('the second one ends', isDone));
});

void t.test('all dependents are deleted when many owners vanish together with their kind', async (test) => {
  const { server, store, create, list: listed } = await startCluster(test, options);
  const names = Array.from({ length: 1_100 }, (_, i) => (i === 0 ? 'owner' : `other-${i}`));
  const [owner] = names.map((name) => create(configMaps, { metadata: { name } }));
  create(secrets, owned('dependent', owner?.metadata?.uid));
  create(secrets, owned('lost'));
  await eventually('the collector runs', () => listed(secrets).length === 1);
  const noPath = new FakeStatus(404, 'NotFound', 'the server could not find the requested resource');
  server.intercept = (_, path) => (path.includes('/configmaps/') ? noPath : undefined);
  for (const name of names) store.delete(configMaps, 'default', name, undefined);
  await test.resolves(eventually('the dependent is deleted', () => listed(secrets).length === 0));
});

void t.test('retries for an owner kind that does not exist trigger discovery only once', async (test) => {
  let aheadMs = 0;
  let retries = 0;
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + aheadMs };
  /** each retry seems to come a minute after the previous one */
  const onMessage = (_: unknown, text: string): void => {
    if (!text.startsWith('sync failed')) return;
    retries++;
    aheadMs += 60_000;
  };
  const log: Log = { debug: onMessage, info() {}, error() {}, warn: onMessage, child: () => log };
  const settings = { discoveryPeriodMs: 3_600_000 };
  const { server, create } = await startCluster(test, { ...options, settings, clock, log });
  const ownerReferences = [{ apiVersion: 'example.com/v1', kind: 'Removed', name: 'owner', uid: 'no-such-uid' }];
  create(secrets, { metadata: { name: 'dependent', ownerReferences } });
  await eventually('nine attempts have failed', () => retries >= 9);
  const discoveries = server.requests.filter((line) => line === 'GET /apis').length;
  test.ok(discoveries <= 2, `${discoveries} discoveries, including the one at the start`);
});
