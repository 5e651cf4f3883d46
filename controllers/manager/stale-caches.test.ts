/**
 * A controller must not delete objects based on a stale cache: an object that the cache lacks may just be new, and one
 * that the cache shows as deleted may have been recreated with the same name.
 */
import { generateKeyPairSync } from 'node:crypto';
import t from 'tap';
import type { Test } from 'tap';
import { isReady } from '../../api/meta/conditions.ts';
import type { Node } from '../../api/types/core-v1.ts';
import { sleep } from '../../base/clock.ts';
import {
  configMaps,
  endpoints,
  endpointSlices,
  jobs,
  leases,
  namespaces,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  secrets,
  serviceAccounts,
  services,
  pods,
  replicaSets,
  resourceClaims,
} from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { FakeStatus } from '../../client/testing/fake-store.ts';
import { startCluster, template, web } from './testing/cluster.ts';
import type { ControllerManagerOptions } from './controller-manager.ts';

async function start(test: Test, controller: string, settings?: ControllerManagerOptions['settings']) {
  const options = { controllers: [controller], leaderElect: false, ...(settings ? { settings } : {}) };
  const cluster = await startCluster(test, options);
  /** From now on no cache receives changes for this path. */
  const freeze = async (path: string): Promise<void> => {
    await eventually('the cache is filled', () =>
      cluster.server.requests.some((line) => line.startsWith(`GET ${path}?`) && line.includes('watch=true')),
    );
    cluster.server.intercept = (_, asked) =>
      asked === path ? new FakeStatus(503, 'ServiceUnavailable', 'not now') : undefined;
    cluster.server.dropWatches();
  };
  return { ...cluster, freeze };
}

void t.test('a recreated namespace is not emptied while the cache still shows the deleted one', async (test) => {
  const { store, server, freeze } = await start(test, 'namespace-controller');
  const finalizers = ['example.com/hold'];
  store.create(namespaces, '', { metadata: { name: 'team' } });
  store.create(configMaps, 'team', { metadata: { name: 'held', finalizers } });
  store.delete(namespaces, '', 'team', undefined);
  await eventually('it is being emptied', () =>
    Boolean(store.get(configMaps, 'team', 'held').metadata?.deletionTimestamp),
  );
  await freeze('/api/v1/namespaces');
  // another controller manager, or a user, has finalized the namespace
  store.patch(configMaps, 'team', 'held', { metadata: { finalizers: [] } }, '');
  store.patch(namespaces, '', 'team', { spec: { finalizers: [] } }, '');
  store.create(namespaces, '', { metadata: { name: 'team' } });
  store.create(configMaps, 'team', { metadata: { name: 'precious' } });
  const asked = server.requests.length;
  await eventually('the namespace is read again', () =>
    server.requests.slice(asked).includes('GET /api/v1/namespaces/team'),
  );
  await sleep(200);
  test.ok(store.find(configMaps, 'team', 'precious'));
});

void t.test('a volume is not released while its new claim is missing from the cache', async (test) => {
  const { store, create, freeze } = await start(test, 'persistentvolume-binder-controller');
  await freeze('/api/v1/persistentvolumeclaims');
  const claim = create(persistentVolumeClaims, { metadata: { name: 'data' }, spec: {}, status: { phase: 'Pending' } });
  const volume = (name: string, uid: string | undefined): void => {
    const claimRef = { kind: 'PersistentVolumeClaim', namespace: 'default', name: 'data', uid };
    create(persistentVolumes, { metadata: { name }, spec: { claimRef, persistentVolumeReclaimPolicy: 'Retain' } });
  };
  volume('kept', claim.metadata?.uid);
  volume('of-an-earlier-claim', 'gone');
  const phaseOf = (name: string): string | undefined =>
    (store.get(persistentVolumes, '', name) as { status?: { phase?: string } }).status?.phase;
  await eventually('the volume of the earlier claim is released', () => phaseOf('of-an-earlier-claim') === 'Released');
  test.equal(phaseOf('kept'), undefined);
});

void t.test('an owner of a kind that is not served yet does not count as deleted', async (test) => {
  const { store, server, create } = await start(test, 'garbage-collector-controller');
  let asked = 0;
  server.intercept = (_, path) => {
    if (!path.endsWith('/configmaps/owner')) return undefined;
    asked++;
    return new FakeStatus(404, 'NotFound', 'the server could not find the requested resource');
  };
  const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: 'unseen' };
  create(secrets, { metadata: { name: 'kept', ownerReferences: [owner] } });
  await eventually('the owner is looked up', () => asked > 2);
  test.ok(store.find(secrets, 'default', 'kept'));
  server.intercept = () => undefined;
  await eventually('deleted once the owner is known to be gone', () => !store.find(secrets, 'default', 'kept'));
});

void t.test('a token is not deleted while its new service account is missing from the cache', async (test) => {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const serviceAccountKey = privateKey.export({ type: 'pkcs8', format: 'pem' });
  const { store, create, freeze } = await start(test, 'serviceaccount-token-controller', { serviceAccountKey });
  create(serviceAccounts, { metadata: { name: 'robot' } });
  await freeze('/api/v1/serviceaccounts');
  store.delete(serviceAccounts, 'default', 'robot', undefined);
  const uid = create(serviceAccounts, { metadata: { name: 'robot' } }).metadata?.uid ?? '';
  const annotations = {
    'kubernetes.io/service-account.name': 'robot',
    'kubernetes.io/service-account.uid': uid,
  };
  create(secrets, { metadata: { name: 'token', annotations }, type: 'kubernetes.io/service-account-token' });
  const data = (): Record<string, string> | undefined =>
    (store.get(secrets, 'default', 'token') as { data?: Record<string, string> }).data;
  await eventually('it has a token', () => data()?.['token'] !== undefined);
});

void t.test('a node stays ready while the renewal of its Lease is missing from the cache', async (test) => {
  const settings = { nodeMonitorPeriodMs: 20, nodeMonitorGraceMs: 100 };
  const { store, server, create, freeze } = await start(test, 'node-lifecycle-controller', settings);
  await freeze('/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases');
  const lease = { metadata: { name: 'alive' }, spec: { renewTime: '2026-01-01T00:00:00Z' } };
  store.create(leases, 'kube-node-lease', lease);
  const { intercept } = server;
  server.intercept = (method, path) =>
    path.endsWith('/leases/unreadable') ? new FakeStatus(500, 'InternalError', 'corrupt') : intercept(method, path, '');
  for (const name of ['unreadable', 'alive', 'dead'])
    create(nodes, { metadata: { name }, status: { conditions: [{ type: 'Ready', status: 'True' }] } });
  const node = (name: string): Node => store.get(nodes, '', name);
  await eventually('the node without a Lease is not ready', () => !isReady(node('dead')));
  test.ok(isReady(node('alive')));
  test.ok(isReady(node('unreadable')), 'a failed read of a Lease changes nothing');
});

void t.test('Endpoints are deleted if they reach the cache after the deletion of their Service', async (test) => {
  const { store, server, create, list, freeze } = await start(test, 'endpoints-controller');
  await freeze('/api/v1/endpoints');
  create(services, { metadata: { name: 'web' }, spec: { selector: { app: 'web' } } });
  await eventually('they exist', () => list(endpoints).length === 1);
  store.delete(services, 'default', 'web', undefined);
  await sleep(200);
  server.intercept = () => undefined;
  await test.resolves(eventually('they are gone', () => list(endpoints).length === 0));
});

void t.test('a recreated pod keeps its devices while the cache still shows the old pod', async (test) => {
  const { store, create, list, freeze } = await start(test, 'resourceclaim-controller');
  create(pods, { metadata: { name: 'p' } });
  await sleep(200);
  await freeze('/api/v1/pods');
  store.delete(pods, 'default', 'p', undefined);
  create(pods, { metadata: { name: 'p', uid: 'p' } });
  const reservedFor = ['p', 'gone'].map((name) => ({ resource: 'pods', name, uid: name }));
  create(resourceClaims, { metadata: { name: 'c' }, status: { reservedFor } });
  const users = () => (list(resourceClaims)[0]?.status?.reservedFor ?? []).map(({ name }) => name);
  await eventually('the claim is handled', () => !users().includes('gone'));
  test.strictSame(users(), ['p']);
});

void t.test('Endpoints whose creation seemed to fail are deleted with their Service', async (test) => {
  const { store, server, create, list, freeze } = await start(test, 'endpoints-controller');
  await freeze('/api/v1/endpoints');
  const storeObject = store.create.bind(store);
  store.create = (ref, ...rest) => {
    const stored = storeObject(ref, ...rest);
    if (ref.resource === 'endpoints') throw new FakeStatus(504, 'Timeout', 'the outcome is unknown');
    return stored;
  };
  create(services, { metadata: { name: 'web' }, spec: { selector: { app: 'web' } } });
  await eventually('they exist', () => list(endpoints).length === 1);
  store.delete(services, 'default', 'web', undefined);
  await sleep(200);
  server.intercept = () => undefined;
  await test.resolves(eventually('they are gone', () => list(endpoints).length === 0));
});

void t.test('an EndpointSlice is not created again because a later write fails', async (test) => {
  const { server, create, list, freeze } = await start(test, 'endpointslice-controller');
  await freeze('/apis/discovery.k8s.io/v1/endpointslices');
  const frozen = server.intercept;
  let creations = 0;
  server.intercept = (method, path) =>
    method === 'POST' && path.endsWith('/endpointslices') && ++creations === 2
      ? new FakeStatus(500, 'InternalError', 'not now')
      : frozen(method, path, '');
  create(services, { metadata: { name: 'web' }, spec: { selector: { app: 'web' }, ipFamilies: ['IPv4', 'IPv6'] } });
  await eventually('the second creation fails', () => creations >= 2);
  await sleep(1500);
  server.intercept = () => undefined;
  await eventually('both families have a slice', () => list(endpointSlices).length >= 2);
  test.equal(server.requests.filter((line) => /^POST .*\/endpointslices/.test(line)).length, 3);
});

void t.test('a Job stays while the cache lacks the extension of its TTL', async (test) => {
  const { store, server, create, patch, freeze } = await start(test, 'ttl-after-finished-controller');
  const path = '/apis/batch/v1/namespaces/default/jobs/done';
  const conditions = [{ type: 'Complete', status: 'True', lastTransitionTime: '2020-01-01T00:00:00Z' }];
  const reads = (): number => server.requests.filter((line) => line === `GET ${path}`).length;
  server.intercept = (_, asked) => (asked === path ? new FakeStatus(500, 'InternalError', 'not now') : undefined);
  create(jobs, { metadata: { name: 'done' }, spec: { ttlSecondsAfterFinished: 0 }, status: { conditions } });
  await eventually('the cache has the Job', () => reads() > 0);
  await freeze('/apis/batch/v1/jobs');
  patch(jobs, 'done', { spec: { ttlSecondsAfterFinished: 2_000_000_000 } });
  const before = reads();
  await eventually('the Job is read again', () => reads() > before);
  await sleep(200);
  test.ok(store.find(jobs, 'default', 'done'));
});

for (const fate of ['being deleted', 'recreated']) {
  void t.test(`a ReplicaSet adopts no pod while the cache does not show that it is ${fate}`, async (test) => {
    const { store, server, create, freeze } = await start(test, 'replicaset-controller');
    const finalizers = fate === 'recreated' ? [] : ['orphan'];
    create(replicaSets, { ...web(0), metadata: { name: 'web', finalizers } });
    await eventually('the set is synced', () => 'status' in store.get(replicaSets, 'default', 'web'));
    await freeze('/apis/apps/v1/replicasets');
    store.delete(replicaSets, 'default', 'web', undefined);
    if (fate === 'recreated') create(replicaSets, web(1));
    const asked = server.requests.length;
    const { metadata, spec } = template('web:1');
    create(pods, { metadata: { ...metadata, name: 'orphan' }, spec });
    await eventually('the set is read again', () =>
      server.requests.slice(asked).includes('GET /apis/apps/v1/namespaces/default/replicasets/web'),
    );
    await sleep(200);
    test.equal(store.get(pods, 'default', 'orphan').metadata?.ownerReferences, undefined);
  });
}
