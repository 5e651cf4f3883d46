import t from 'tap';
import { sleep, systemClock, type Clock } from '../../../base/clock.ts';
import { configMaps, namespaces, pods, services } from '../../../client/resources.ts';
import { FakeStatus } from '../../../client/testing/fake-store.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startCluster } from '../testing/cluster.ts';

void t.test('an object that is stored after its namespace is gone is deleted, unless the name is reused', async (t) => {
  const sweeps: (() => void)[] = [];
  const after: Clock['after'] = (ms, action) => {
    if (ms !== 5_000) return systemClock.after(ms, action);
    sweeps.push(action);
    return () => {};
  };
  const clock = { ...systemClock, after };
  const { server, store } = await startCluster(t, { controllers: ['namespace-controller'], leaderElect: false, clock });
  const names = ['reused', 'gone'];
  for (const name of names) {
    store.create(namespaces, '', { metadata: { name } });
    store.delete(namespaces, '', name, undefined);
  }
  await eventually('both are finalized', () => sweeps.length === 2);
  store.create(services, 'gone', { metadata: { name: 'late' } });
  server.intercept = (_, path) => {
    // One broken resource must not keep the sweep from the others.
    if (/\/gone\/(?!services)/.test(path)) throw new Error('this resource is broken');
    if (path !== '/api/v1/namespaces/reused/configmaps') return undefined;
    store.create(namespaces, '', { metadata: { name: 'reused' } });
    store.create(configMaps, 'reused', { metadata: { name: 'new' } });
    return undefined;
  };
  for (const sweep of sweeps) sweep();
  await eventually('the late object is deleted', () => !store.find(services, 'gone', 'late'));
  await eventually('the name is reused', () => store.find(namespaces, '', 'reused'));
  await sleep(200);
  t.ok(store.find(configMaps, 'reused', 'new'));
});

void t.test('a namespace that is stuck in Terminating is checked less often', async (t) => {
  let aheadMs = 0;
  const delaysMs: number[] = [];
  const after: Clock['after'] = (ms, action) => {
    delaysMs.push(ms);
    return systemClock.after(ms, action);
  };
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + aheadMs, after };
  const { store, create } = await startCluster(t, {
    controllers: ['namespace-controller'],
    leaderElect: false,
    clock,
  });
  create(pods, { metadata: { name: 'held', finalizers: ['example.com/x'] }, spec: {} });
  store.delete(namespaces, '', 'default', undefined);
  await eventually('it is checked again soon', () => delaysMs.includes(2_000));
  t.notOk(delaysMs.includes(8_000));
  aheadMs = 3_600_000;
  await eventually('it is checked again later', () => delaysMs.includes(8_000));
});

void t.test('the other objects of a namespace stay while the deletion of its pods is refused', async (t) => {
  const { server, store } = await startCluster(t, { controllers: ['namespace-controller'], leaderElect: false });
  let refusals = 0;
  server.intercept = (method, path) =>
    method === 'DELETE' && path.includes('/pods') && ++refusals ? new FakeStatus(403, 'Forbidden', 'no') : undefined;
  store.create(namespaces, '', { metadata: { name: 'team' } });
  store.create(pods, 'team', { metadata: { name: 'p' } });
  store.create(configMaps, 'team', { metadata: { name: 'c' } });
  store.delete(namespaces, '', 'team', undefined);
  await eventually('a second attempt', () => refusals >= 2);
  t.ok(store.find(configMaps, 'team', 'c'));
  server.intercept = () => undefined;
  await eventually('the namespace is gone', () => !store.find(namespaces, '', 'team'));
});
