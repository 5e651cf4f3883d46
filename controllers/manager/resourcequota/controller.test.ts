import t from 'tap';
import type { ResourceQuota } from '../../../api/types/core-v1.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { configMaps, pods, resourceQuotas } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { FakeStatus } from '../../../client/testing/fake-store.ts';
import { startCluster } from '../testing/cluster.ts';
import type { ControllerContext } from '../controller-context.ts';
import { CountedResources } from './counted-resources.ts';
import { secondCheckMs } from './quota-usage.ts';

/** slightly longer than `secondCheckMs`, the delay after which the controller rechecks a quota that it has updated */
const quietMs = 2500;

void t.test('the controllers can stop while a quota waits for a list request that keeps failing', async (test) => {
  const controllers = ['resourcequota-controller'];
  const { create, server, manager } = await startCluster(test, { controllers, leaderElect: false });
  const isList = (path: string): boolean => path.endsWith('/configmaps');
  server.intercept = (method, path) =>
    method === 'GET' && isList(path) ? new FakeStatus(503, 'ServiceUnavailable', 'not now') : undefined;
  create(resourceQuotas, { metadata: { name: 'q' }, spec: { hard: { 'count/configmaps': '1' } } });
  await eventually('a list request', () => server.requests.some((line) => isList(line.split(/[ ?]/)[1] ?? '')));
  await manager.stop();
  test.pass('stopped');
});

void t.test('a kind that cannot be listed does not delay other quotas', async (test) => {
  const controllers = ['resourcequota-controller'];
  const { create, server, store } = await startCluster(test, { controllers, leaderElect: false });
  server.intercept = (_, path) =>
    path === '/api/v1/configmaps' ? new FakeStatus(503, 'ServiceUnavailable', 'not now') : undefined;
  const used = (name: string): object | undefined =>
    (store.get(resourceQuotas, 'default', name) as ResourceQuota).status?.used;
  const counting = (name: string): object =>
    create(resourceQuotas, { metadata: { name }, spec: { hard: { 'count/configmaps': '1' } } });
  counting('q1');
  await eventually('a list request', () => server.requests.some((line) => line.startsWith('GET /api/v1/configmaps')));
  for (const name of ['q2', 'q3', 'q4', 'q5']) counting(name);
  create(resourceQuotas, { metadata: { name: 'other' }, spec: { hard: { pods: '1' } } });
  await eventually('the other quota has its usage', () => used('other') !== undefined, 20_000);
  server.intercept = () => undefined;
  await eventually('q1 has its usage after the list', () => JSON.stringify(used('q1')) === '{"count/configmaps":"0"}');
});

void t.test('a quota counts a resource that discovery lists only later', async (test) => {
  const controllers = ['resourcequota-controller'];
  const { create, server, store } = await startCluster(test, { controllers, leaderElect: false });
  const status = (): ResourceQuota['status'] => (store.get(resourceQuotas, 'default', 'q') as ResourceQuota).status;
  server.intercept = (_, path) => (/^\/api(\/v1)?$/.test(path) ? new FakeStatus(404, 'NotFound', 'no') : undefined);
  create(resourceQuotas, { metadata: { name: 'q' }, spec: { hard: { 'count/configmaps': '1' } } });
  await eventually('the quota has a status', () => status()?.hard !== undefined);
  test.equal(status()?.used?.['count/configmaps'], undefined);
  server.intercept = () => undefined;
  await eventually('the resource is counted', () => status()?.used?.['count/configmaps'] === '0', 60_000);
});

void t.test('a deleted pod’s quota usage is released, even if a late write charges it again', async (test) => {
  const controllers = ['resourcequota-controller'];
  const { create, store, patch } = await startCluster(test, { controllers, leaderElect: false });
  const quota = (): ResourceQuota => store.get(resourceQuotas, 'default', 'q');
  const used = (): string | undefined => quota().status?.used?.['pods'];
  create(resourceQuotas, { metadata: { name: 'q' }, spec: { hard: { pods: '1' } } });
  create(pods, { metadata: { name: 'p' }, spec: { containers: [] } });
  await eventually('the pod is counted', () => used() === '1');
  await sleep(quietMs);
  patch(resourceQuotas, 'q', { status: { used: { pods: '0' } } });
  store.delete(pods, 'default', 'p', undefined);
  await sleep(300);
  patch(resourceQuotas, 'q', { status: { used: { pods: '1' } } });
  await eventually('the usage is released', () => used() === '0');
});

void t.test(
  'a recount keeps a charge whose pod is not stored yet, and drops it if the pod never comes',
  async (test) => {
    const controllers = ['resourcequota-controller'];
    const { create, store, patch } = await startCluster(test, { controllers, leaderElect: false });
    const status = (): ResourceQuota['status'] => (store.get(resourceQuotas, 'default', 'q') as ResourceQuota).status;
    create(resourceQuotas, { metadata: { name: 'q' }, spec: { hard: { pods: '1' } } });
    await eventually('the quota is counted', () => status()?.used?.['pods'] === '0');
    const chargedMs = performance.now();
    // the change of the spec causes a recount
    patch(resourceQuotas, 'q', { spec: { hard: { pods: '2' } }, status: { used: { pods: '1' } } });
    await eventually('the charge is dropped', () => status()?.used?.['pods'] === '0', 30_000);
    test.ok(performance.now() - chargedMs >= secondCheckMs);
    test.strictSame(status()?.hard, { pods: '2' });
  },
);

void t.test('a deleted quota still releases usage while a finalizer keeps it', async (test) => {
  const { create, store } = await startCluster(test, { controllers: ['resourcequota-controller'], leaderElect: false });
  const used = () => (store.get(resourceQuotas, 'default', 'q') as ResourceQuota).status?.used?.['pods'];
  create(pods, { metadata: { name: 'p' }, spec: { containers: [] } });
  create(resourceQuotas, { metadata: { name: 'q', finalizers: ['example.com/keep'] }, spec: { hard: { pods: '1' } } });
  store.delete(resourceQuotas, 'default', 'q', undefined);
  await eventually('the pod is counted', () => used() === '1');
  store.delete(pods, 'default', 'p', undefined);
  await eventually('its usage is released', () => used() === '0');
});

void t.test('concurrent counts all wait for the first discovery', async (test) => {
  const { client } = await startCluster(test, { controllers: ['resourcequota-controller'], leaderElect: false });
  const settings = { discoveryPeriodMs: 60_000 };
  const informer = { synced: async () => {}, addHandlers: () => {}, lister: { list: () => [] }, isWatching: true };
  const informers = { has: () => true, informer: () => informer };
  const context = { client, informers, settings, clock: systemClock };
  const counted = new CountedResources(context as unknown as ControllerContext, () => {});
  const lists = await Promise.all(['a', 'b'].map((namespace) => counted.list('', 'configmaps', namespace)));
  await counted.stop();
  test.strictSame(lists, [[], []]);
});

void t.test('a quota is not counted from a cache whose watch is interrupted', async (test) => {
  const controllers = ['resourcequota-controller'];
  const { create, server, store, patch } = await startCluster(test, { controllers, leaderElect: false });
  const status = (): ResourceQuota['status'] => (store.get(resourceQuotas, 'default', 'q') as ResourceQuota).status;
  create(resourceQuotas, { metadata: { name: 'q' }, spec: { hard: { 'count/configmaps': '1' } } });
  await eventually('the quota is counted', () => status()?.used?.['count/configmaps'] === '0');
  server.intercept = (_, path) =>
    path === '/api/v1/configmaps' ? new FakeStatus(404, 'NotFound', 'not served now') : undefined;
  server.dropWatches();
  create(configMaps, { metadata: { name: 'c' } });
  patch(resourceQuotas, 'q', {
    spec: { hard: { 'count/configmaps': '2' } },
    status: { used: { 'count/configmaps': '1' } },
  });
  await eventually('the quota is checked', () => status()?.hard?.['count/configmaps'] === '2');
  await sleep(2 * quietMs);
  test.equal(status()?.used?.['count/configmaps'], '1');
});
