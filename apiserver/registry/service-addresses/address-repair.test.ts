import t from 'tap';
import type { Service } from '../../../api/types/core-v1.ts';
import type { IPAddress } from '../../../api/types/networking-v1.ts';
import { startTestServer } from '../../../testing/api-server.ts';
import { eventually } from '../../../testing/eventually.ts';
import { addressOf } from './address-object.ts';
import { planRepairs } from './address-repair.ts';

const creationTimestamp = '2026-01-01T00:00:00Z';
const nowMs = Date.parse('2026-01-01T00:01:30Z');
const serviceOf = (name: string, ...clusterIPs: string[]): Service => ({
  metadata: { name, namespace: 'n', creationTimestamp },
  spec: { clusterIPs },
});
const reserved = (ip: string, name: string, change: Partial<IPAddress['metadata']> = {}): IPAddress => {
  const address = addressOf(ip, serviceOf(name)) as IPAddress;
  return { ...address, metadata: { ...address.metadata, ...change } };
};

void t.test('planRepairs reserves the unreserved addresses of Services, and releases unused reservations', (t) => {
  const web = serviceOf('web', '10.96.0.7', 'fd00::7');
  const repairs = (services: Service[], ...addresses: IPAddress[]): string[] =>
    planRepairs(services, addresses, nowMs).map(({ ip, service }) => `${ip} ${service?.metadata?.name ?? '-'}`);
  const right = [reserved('10.96.0.7', 'web'), reserved('fd00::7', 'web')];
  t.strictSame(repairs([web, serviceOf('headless', 'None')], ...right), []);
  t.strictSame(repairs([web], right[0]!), ['fd00::7 web'], 'one IPAddress is missing');
  t.strictSame(
    repairs([web], right[0]!, reserved('fd00::7', 'other')),
    ['fd00::7 web'],
    'the IPAddress names a Service that does not exist',
  );
  t.strictSame(
    repairs([web], right[0]!, reserved('fd00::7', 'web', { labels: {} })),
    ['fd00::7 web'],
    'the IPAddress lost its labels',
  );
  t.strictSame(
    repairs([web, serviceOf('twin', '10.96.0.7')], ...right),
    [],
    'two Services with one address need a manual fix',
  );
  t.strictSame(repairs([], right[0]!), ['10.96.0.7 -'], 'no Service uses the address');
  const young = { creationTimestamp: '2026-01-01T00:01:00Z' };
  t.strictSame(repairs([], reserved('10.96.0.7', 'web', young)), [], 'a new IPAddress may precede its Service');
  t.strictSame(repairs([], reserved('10.96.0.7', 'web', { labels: {} })), [], 'not managed by the API server');
  t.end();
});

void t.test('a Service’s deleted IPAddress is recreated, and a new ServiceCIDR is used once ready', async (t) => {
  const server = await startTestServer({ serviceClusterIpRange: '10.96.0.0/29' });
  t.teardown(() => server.stop());
  const services = '/api/v1/namespaces/default/services';
  const create = async (name: string): Promise<string | undefined> => {
    const body = { metadata: { name }, spec: { ports: [{ port: 80 }] } };
    const { json } = await server.admin.request('POST', services, { body });
    return (json as Service).spec?.clusterIP;
  };
  const first = await create('s0');
  const path = `/apis/networking.k8s.io/v1/ipaddresses/${first}`;
  await server.admin.request('DELETE', path);
  await eventually('it is recreated', async () => (await server.admin.request('GET', path)).status === 200);

  const cidrs = '/apis/networking.k8s.io/v1/servicecidrs';
  const more = { metadata: { name: 'more' }, spec: { cidrs: ['10.97.0.0/24'] } };
  await server.admin.request('POST', cidrs, { body: more });
  // fill the default range: of its six addresses, the Service `kubernetes` and s0 already have one each
  for (let i = 1; i < 5; i++) t.match(await create(`s${i}`), /^10\.96\.0\./);
  t.equal(await create('full'), undefined, 'the new range is not ready');
  const lastTransitionTime = creationTimestamp;
  const conditions = [{ type: 'Ready', status: 'True', reason: '', message: '', lastTransitionTime }];
  const { json } = await server.admin.request('GET', `${cidrs}/more`);
  await server.admin.request('PUT', `${cidrs}/more/status`, { body: { ...json, status: { conditions } } });
  let added: string | undefined;
  await eventually('an address of the new range', async () => {
    added = await create('added');
    return added !== undefined;
  });
  t.match(added, /^10\.97\.0\./);
});
