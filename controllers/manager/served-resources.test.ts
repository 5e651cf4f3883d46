/** Controllers that find resources through discovery must notice when a CRD or one of its versions goes away. */
import t from 'tap';
import { isConditionTrue } from '../../api/meta/conditions.ts';
import type { ResourceQuota } from '../../api/types/core-v1.ts';
import type { StorageVersionMigration } from '../../api/types/storagemigration-v1.ts';
import { systemClock } from '../../base/clock.ts';
import { silentLog as log } from '../../base/log.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import * as refs from '../../client/resources.ts';
import { FakeApiServer } from '../../client/testing/fake-api-server.ts';
import { FakeStatus } from '../../client/testing/fake-store.ts';
import type { ResourceRef } from '../../client/types.ts';
import { eventually } from '../../testing/eventually.ts';
import { startControllerManager } from './controller-manager.ts';
import { startCluster } from './testing/cluster.ts';

void t.test('a CRD replaces a broken version while another API group is down', async (t) => {
  const { jobs, persistentVolumeClaims, pods, resourceQuotas, services } = refs;
  const old = { group: 'example.com', version: 'v1', resource: 'widgets', kind: 'Widget', namespaced: true };
  const served: ResourceRef[] = [old, jobs, persistentVolumeClaims, pods, resourceQuotas, services];
  const server = new FakeApiServer(served);
  const { store } = server;
  const broken = ['/apis/batch/v1', '/apis/example.com/v1/widgets'];
  server.intercept = (_, path) =>
    broken.includes(path) ? new FakeStatus(503, 'ServiceUnavailable', 'down') : undefined;
  const count = 'count/widgets.example.com';
  store.create(resourceQuotas, 'default', {
    metadata: { name: 'q' },
    spec: { hard: { [count]: '1' } },
  } as ResourceQuota);
  const quota = (): ResourceQuota => store.get(resourceQuotas, 'default', 'q');
  const client = createKubeClient({ servers: [await server.listen()] });
  const controllers = ['garbage-collector-controller', 'resourcequota-controller'];
  const settings = { discoveryPeriodMs: 100, quotaSyncPeriodMs: 100 };
  const manager = startControllerManager({ client, identity: 'm', leaderElect: false, controllers, settings, log });
  t.teardown(async () => {
    await manager.stop();
    await client.close();
    await server.close();
  });
  await eventually('the quota has a status', () => quota().status?.hard !== undefined);

  served[0] = { ...old, version: 'v2' };
  store.create(services, 'default', { metadata: { name: 's' } });
  store.delete(services, 'default', 's', { propagationPolicy: 'Foreground' });
  await t.resolves(eventually('foreground deletion works', () => !store.find(services, 'default', 's')));
  await t.resolves(eventually('the quota counts the new version', () => quota().status?.used?.[count] === '0'));

  const isWatched = (): boolean => server.isWatched('/apis/example.com/v2/widgets');
  await eventually('the new version is watched', isWatched);
  served.shift();
  store.delete(resourceQuotas, 'default', 'q', undefined);
  await t.resolves(eventually('the watches end with the CRD', () => !isWatched()));
});

void t.test('a storage migration waits while the discovery of its group is down', async (t) => {
  // to the controller, the migration is too old to wait for a resource that is not served
  const clock = { ...systemClock, nowMs: () => systemClock.nowMs() + 120_000 };
  const controllers = ['storage-version-migrator-controller'];
  const { server, store, create } = await startCluster(t, { controllers, leaderElect: false, clock });
  let failuresLeft = 1;
  server.intercept = (_, path) =>
    path === '/apis/batch/v1' && failuresLeft-- > 0 ? new FakeStatus(503, 'ServiceUnavailable', 'down') : undefined;
  for (const [name, outcome] of Object.entries({ jobs: 'Succeeded', unknown: 'Failed' })) {
    create(refs.storageVersionMigrations, {
      metadata: { name },
      spec: { resource: { group: 'batch', resource: name } },
    });
    const has = (type: string) =>
      isConditionTrue(store.get(refs.storageVersionMigrations, '', name) as StorageVersionMigration, type);
    await eventually('the migration ends', () => has('Succeeded') || has('Failed'));
    t.ok(has(outcome), name);
  }
});

void t.test('a storage migration rewrites an object again if the server did not serve its resource', async (t) => {
  const controllers = ['storage-version-migrator-controller'];
  const { server, store, create } = await startCluster(t, { controllers, leaderElect: false });
  const noPath = new FakeStatus(404, 'NotFound', 'the server could not find the requested resource');
  let patches = 0;
  server.intercept = (_, path) => (path.endsWith('/jobs/a') && ++patches === 1 ? noPath : undefined);
  create(refs.jobs, { metadata: { name: 'a' } });
  create(refs.storageVersionMigrations, {
    metadata: { name: 'm' },
    spec: { resource: { group: 'batch', resource: 'jobs' } },
  });
  await eventually('the migration succeeds', () =>
    isConditionTrue(store.get(refs.storageVersionMigrations, '', 'm') as StorageVersionMigration, 'Succeeded'),
  );
  t.ok(patches > 1);
});
