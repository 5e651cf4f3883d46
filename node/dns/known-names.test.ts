import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { countCalls } from '../../base/testing/effort.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { endpointSlices, services } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { FakeApiServer } from '../../client/testing/fake-api-server.ts';
import { findName } from './cluster-names.ts';
import { KnownNames } from './known-names.ts';

void t.test('DNS names appear and disappear with Services and their endpoints', async (t) => {
  const api = new FakeApiServer([services, endpointSlices]);
  const client = createKubeClient({ servers: [await api.listen()] });
  const names = new KnownNames(client, silentLog);
  t.teardown(async () => {
    await names.stop();
    await client.close();
    await api.close();
  });
  t.equal(await names.ready(), true);
  const find = (name: string) => findName(name, 'cluster.local', names);
  t.equal(find('db.shop.svc.cluster.local'), 'missing');
  const metadata = { name: 'db', namespace: 'shop' };
  await client.resource(services).create({
    apiVersion: 'v1',
    kind: 'Service',
    metadata,
    spec: { clusterIP: 'None', clusterIPs: ['None'] },
  });
  await client.resource(endpointSlices).create({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      ...metadata,
      labels: { 'kubernetes.io/service-name': 'db', 'service.kubernetes.io/headless': '' },
    },
    addressType: 'IPv4',
    ports: [],
    endpoints: [{ addresses: ['10.244.1.5'], hostname: 'db-0' }],
  });
  await eventually('the name is known', () => find('db.shop.svc.cluster.local') !== 'missing');
  t.hasStrict(find('db-0.db.shop.svc.cluster.local'), [{ type: 'A', data: '10.244.1.5' }]);
  t.hasStrict(find('5.1.244.10.in-addr.arpa'), [{ type: 'PTR', data: 'db-0.db.shop.svc.cluster.local' }]);
  t.strictSame(find('shop.svc.cluster.local'), []);
  await client.resource(services).delete('db', 'shop');
  await eventually('the name is gone', () => find('db.shop.svc.cluster.local') === 'missing');
});

void t.test('a stop before the names are loaded causes no unhandled rejection', async (t) => {
  const api = new FakeApiServer([services, endpointSlices]);
  const client = createKubeClient({ servers: [await api.listen()] });
  t.teardown(async () => {
    await client.close();
    await api.close();
  });
  const names = new KnownNames(client, silentLog);
  await names.stop();
  await setImmediate();
  t.equal(names.isSynced, false);
});

void t.test('queries that wait for the names add no callback to the promise of the first load', async (t) => {
  const api = new FakeApiServer([services, endpointSlices]);
  const client = createKubeClient({ servers: [await api.listen()] });
  const names = new KnownNames(client, silentLog);
  t.teardown(async () => {
    await names.stop();
    await client.close();
    await api.close();
  });
  const waits: Promise<boolean>[] = [];
  t.equal(
    countCalls(names.synced, 'then', () => waits.push(names.ready(), names.ready())),
    0,
  );
  t.strictSame(await Promise.all(waits), [true, true]);
});
