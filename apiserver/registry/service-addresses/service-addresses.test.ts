import t, { type Test } from 'tap';
import type { Service } from '../../../api/types/core-v1.ts';
import { startTestServer } from '../../../testing/api-server.ts';
import { MemoryEtcd } from '../../testing/memory-etcd.ts';

const services = '/api/v1/namespaces/default/services';
const ports = [{ port: 80 }];

/** Starts a server with six cluster IPs, of which the Service `kubernetes` has the first. */
async function start(t: Test, reservations: Readonly<Record<string, string>>) {
  const etcdClient = new MemoryEtcd().client();
  const operations = Object.entries(reservations).map(([ip, text]) => ({
    put: { key: `/registry/ipaddresses/${ip}`, value: Buffer.from(text) },
  }));
  await etcdClient.write({ guards: [], operations });
  const { admin, stop } = await startTestServer({ etcdClient, serviceClusterIpRange: '10.96.0.0/29' });
  t.teardown(stop);
  const create = (name: string, spec: object) =>
    admin.request('POST', services, { body: { metadata: { name }, spec } });
  const alias = (await create('alias', { type: 'ExternalName', externalName: 'example.org' })).json;
  const giveAliasAnIp = () => admin.request('PUT', `${services}/alias`, { body: { ...alias, spec: { ports } } });
  return { admin, create, giveAliasAnIp };
}

void t.test('an IPAddress that belongs to no Service counts as taken', async (t) => {
  const ofGateway = JSON.stringify({
    kind: 'IPAddress',
    apiVersion: 'networking.k8s.io/v1',
    metadata: { name: '10.96.0.6' },
    spec: { parentRef: { group: 'example.org', resource: 'gateways', name: 'edge' } },
  });
  const { create, giveAliasAnIp } = await start(t, { '10.96.0.6': ofGateway });
  const ips: unknown[] = [];
  for (const name of ['a', 'b', 'c', 'd']) ips.push(((await create(name, { ports })).json as Service).spec?.clusterIP);
  t.strictSame(new Set(ips), new Set(['10.96.0.2', '10.96.0.3', '10.96.0.4', '10.96.0.5']));
  t.match((await create('e', { ports })).text, /range is full/);
  t.match((await giveAliasAnIp()).text, /range is full/);
});

void t.test('creates and updates give up if every address that looks free is taken', async (t) => {
  const unreadable = Object.fromEntries([2, 3, 4, 5, 6].map((last) => [`10.96.0.${last}`, 'not JSON']));
  const { create, giveAliasAnIp } = await start(t, unreadable);
  t.equal((await create('a', { ports })).status, 409);
  t.equal((await giveAliasAnIp()).status, 409);
});

void t.test('the IP of a Service stays taken after its IPAddress is deleted', async (t) => {
  const { admin, create } = await start(t, {});
  const spec = { ports, clusterIP: '10.96.0.2' };
  await create('a', spec);
  t.equal((await admin.request('DELETE', '/apis/networking.k8s.io/v1/ipaddresses/10.96.0.2')).status, 200);
  t.match((await create('b', spec)).text, /already allocated/);
});
