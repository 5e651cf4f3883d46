import t from 'tap';
import { changeGatePath } from '../../apiserver/change-gate.ts';
import { MemoryEtcd } from '../../apiserver/testing/memory-etcd.ts';
import { ifFound } from '../../client/api-errors.ts';
import { configMaps, namespaces } from '../../client/resources.ts';
import type { KubeClient } from '../../client/types.ts';
import { startTestServer, testLog } from '../../testing/api-server.ts';
import { eventually } from '../../testing/eventually.ts';
import { startControllerManager } from './controller-manager.ts';

void t.test('a sync that began before a restore deletes no restored object', async (t) => {
  const store = new MemoryEtcd().client();
  const server = await startTestServer({ etcdClient: store });
  const client = await server.kubeClient();
  await client.resource(namespaces).create({ metadata: { name: 'team' } });
  await client.resource(configMaps).create({ metadata: { name: 'keep' } }, 'team');
  const { key, value } = (await store.range({ key: '/registry/namespaces/team' })).kvs[0]!;

  // the namespace controller pauses in discovery, after it has read the deleted namespace
  const { promise: resumed, resolve: resume } = Promise.withResolvers<void>();
  let isPaused = false;
  let isFinished = false;
  const scoped = (signal: AbortSignal): KubeClient => {
    const own = client.scoped!(signal);
    const request: KubeClient['request'] = async (...args) => {
      isPaused = true;
      await resumed;
      return own.request(...args);
    };
    return { ...own, request };
  };
  const manager = startControllerManager({
    client: { ...client, scoped },
    identity: 'm1',
    leaderElect: false,
    controllers: ['namespace-controller', 'serviceaccount-controller'],
    queueMetrics: { finished: (queue) => void (isFinished ||= queue === 'namespace') },
    log: testLog,
  });
  t.teardown(async () => {
    resume();
    await manager.stop();
    await server.stop();
  });
  const untilAccount = (namespace: string): Promise<unknown> =>
    eventually(`${namespace} has its ServiceAccount`, () =>
      ifFound(client.request('GET', `/api/v1/namespaces/${namespace}/serviceaccounts/default`)),
    );
  await untilAccount('team');
  await client.resource(namespaces).delete('team');
  await eventually('the sync has begun', () => isPaused);

  await server.admin.request('PUT', changeGatePath);
  const { revision } = await store.write({ guards: [], operations: [{ put: { key, value } }] });
  await server.admin.request('DELETE', `${changeGatePath}?resourceVersion=${revision}`);
  // this proves that the informers have caught up, and that other controllers can write
  await server.admin.request('POST', '/api/v1/namespaces', { body: { metadata: { name: 'new' } } });
  await untilAccount('new');

  resume();
  await eventually('the sync has ended', () => isFinished);
  t.ok(await ifFound(client.resource(configMaps).get('keep', 'team')));

  await server.admin.request('DELETE', '/api/v1/namespaces/team');
  await eventually('a later deletion works', async () => !(await ifFound(client.resource(namespaces).get('team'))));
});
