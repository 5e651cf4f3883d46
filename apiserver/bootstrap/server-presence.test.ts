import t from 'tap';
import type { Endpoints } from '../../api/types/core-v1.ts';
import { eventually } from '../../testing/eventually.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import { startTestServer, type TestServer } from '../../testing/api-server.ts';
import { announcementOf } from './announced-servers.ts';
import { ServerPresence } from './server-presence.ts';
import { endpoints } from '../../api/kinds/core/endpoints.ts';
import { endpointSlice } from '../../api/kinds/discovery/endpoint-slice.ts';
import { silentLog } from '../../base/log.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import { Storages } from '../objects/storages.ts';
import { FakeStore } from '../testing/fake-context.ts';

const address = '/api/v1/namespaces/default/endpoints/kubernetes';
const slices = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices';

function recordOf(host: string, port: number) {
  const { name, value } = announcementOf({ host, port });
  return { key: `/registry/masterleases/${name}`, value };
}

async function subsetsOf({ admin }: TestServer): Promise<string> {
  const { subsets = [] } = (await admin.request('GET', address)).json as Endpoints;
  return subsets.flatMap(({ addresses = [], ports }) => addresses.map(({ ip }) => `${ip}:${ports?.[0]?.port}`)).join();
}

void t.test('servers behind one address share an endpoint, until the last one leaves', async (t) => {
  const etcd = new MemoryEtcd();
  const start = async (advertised: object): Promise<TestServer> => {
    const server = await startTestServer({ etcdClient: etcd.client(), ...advertised });
    t.teardown(() => server.stop());
    return server;
  };
  // a stale record of a killed server, which advertised loopback because the nodes had no network yet
  const left = recordOf('127.0.0.1', 7443);
  await etcd.client().write({ guards: [], operations: [{ put: left }] });
  const alone = await start({});
  t.match(await subsetsOf(alone), /127\.0\.0\.1:7443/, 'a server on loopback also lists other loopback servers');
  await alone.stop();

  const shared = { advertiseAddress: '10.95.0.1', advertisePort: 6443 };
  const first = await start(shared);
  const second = await start(shared);
  await eventually('one endpoint', async () => (await subsetsOf(second)) === '10.95.0.1:6443');
  const service = await second.admin.request('GET', '/api/v1/namespaces/default/services/kubernetes');
  t.match(service.json['spec'], { ports: [{ port: 443, targetPort: 6443 }] });
  const listed = await second.admin.request('GET', slices);
  t.hasStrict(listed.json['items'], [{ metadata: { name: 'kubernetes' }, endpoints: [{ addresses: ['10.95.0.1'] }] }]);
  t.equal((listed.json['items'] as unknown[]).length, 1, 'the EndpointSlice for the stale port 7443 is gone');
  await first.stop();
  t.equal(await subsetsOf(second), '10.95.0.1:6443', 'the remaining server keeps the shared endpoint');
});

void t.test('a server that has written outdated Endpoints corrects them at once', async (t) => {
  const etcd = new MemoryEtcd();
  const client = etcd.client();
  const range = client.range.bind(client);
  const other = recordOf('10.95.0.2', 6443);
  client.range = async (request) => {
    const answer = await range(request);
    if (request.key === '/registry/masterleases/') await client.write({ guards: [], operations: [{ put: other }] });
    return answer;
  };
  const server = await startTestServer({ etcdClient: client, advertiseAddress: '10.95.0.1', advertisePort: 6443 });
  t.teardown(() => server.stop());
  t.equal(await subsetsOf(server), '10.95.0.1:6443,10.95.0.2:6443');
});

void t.test('the Endpoints include a real kube-apiserver, whose master lease key has no port', async (t) => {
  const etcd = new MemoryEtcd();
  const other = { key: '/registry/masterleases/10.95.0.2', value: new Uint8Array() };
  await etcd.client().write({ guards: [], operations: [{ put: other }] });
  const server = await startTestServer({
    etcdClient: etcd.client(),
    advertiseAddress: '10.95.0.1',
    advertisePort: 6443,
  });
  t.teardown(() => server.stop());
  t.equal(await subsetsOf(server), '10.95.0.1:6443,10.95.0.2:6443');
});

void t.test('a running server announces itself again after its record was deleted', async (t) => {
  const client = new MemoryEtcd().client();
  const server = await startTestServer({ etcdClient: client, advertiseAddress: '10.95.0.1' });
  t.teardown(() => server.stop());
  const { key } = recordOf('10.95.0.1', server.server.port);
  await client.write({ guards: [], operations: [{ delete: { key } }] });
  await eventually('the record is back', async () => (await client.range({ key })).count === 1);
  t.equal(await subsetsOf(server), `10.95.0.1:${server.server.port}`);
});

void t.test('a server that stops during its first announcement withdraws it', async (t) => {
  const client = new MemoryEtcd().client();
  const storages = new Storages(client, '/registry', new TestClock(), silentLog);
  const self = { host: '10.95.0.1', port: 6443 };
  const presence = new ServerPresence({
    client,
    self,
    prefix: storages.prefix,
    clusterIp: '10.96.0.1',
    objects: new FakeStore(),
    endpoints: storages.of(endpoints),
    slices: storages.of(endpointSlice),
    log: silentLog,
  });
  await Promise.all([presence.start(), presence.stop()]);
  t.equal((await client.range({ key: recordOf(self.host, self.port).key })).count, 0);
});

void t.test('a server starts even if another Service has the IP of the Service kubernetes', async (t) => {
  const etcdClient = new MemoryEtcd().client();
  const services = '/api/v1/namespaces/default/services';
  const holder = {
    kind: 'Service',
    apiVersion: 'v1',
    metadata: { name: 'holder', namespace: 'default' },
    spec: { clusterIP: '10.96.0.1', clusterIPs: ['10.96.0.1'] },
  };
  const put = { key: '/registry/services/specs/default/holder', value: Buffer.from(JSON.stringify(holder)) };
  await etcdClient.write({ guards: [], operations: [{ put }] });
  const server = await startTestServer({ etcdClient, advertiseAddress: '10.95.0.1', waitReady: false });
  t.teardown(() => server.stop());
  await eventually('the server is ready', async () => (await server.admin.request('GET', '/readyz')).status === 200);
  t.equal(await subsetsOf(server), `10.95.0.1:${server.server.port}`);
  const status = async () => (await server.admin.request('GET', `${services}/kubernetes`)).status;
  t.equal(await status(), 404);
  await server.admin.request('DELETE', `${services}/holder`);
  await eventually('the Service kubernetes is back', async () => (await status()) === 200);
});
