import t from 'tap';
import type { Service, ServiceSpec } from '../../../api/types/core-v1.ts';
import { startTestServer } from '../../../testing/api-server.ts';
import { ServiceRanges } from './service-ranges.ts';

void t.test('ServiceRanges accepts one range, or one for each IP family', (t) => {
  t.strictSame(new ServiceRanges('10.96.0.0/16').families, ['IPv4']);
  t.strictSame(new ServiceRanges('fd00:10:96::/112,10.96.0.0/16').families, ['IPv6', 'IPv4']);
  const refusals = [
    ['10.96.0.0/16,10.97.0.0/16', /two ranges of IPv4/],
    ['10.96.0.0/16,fd00::/112,fd01::/112', /must not contain more than two entries/],
    ['fd00::/48', /IPv6 with \/64 to \/126/],
    ['10.96.0.0', /invalid service cluster IP range/],
    ['10.96.0.0/16,', /invalid service cluster IP range ""/],
    ['', /invalid service cluster IP range ""/],
  ] as const;
  for (const [text, message] of refusals) t.throws(() => new ServiceRanges(text), { message }, text);
  t.end();
});

void t.test('a Service range excludes its network address and, for IPv4, its broadcast address', (t) => {
  const ranges = new ServiceRanges('10.96.0.0/24,fd00::/120');
  const inside = ['10.96.0.1', '10.96.0.254', 'fd00::1', 'fd00::ff', 'FD00:0::5'];
  for (const ip of inside) t.ok(ranges.contains(ip), ip);
  for (const ip of ['10.96.0.0', '10.96.0.255', 'fd00::', 'fd00::100', '10.97.0.1', 'web'])
    t.notOk(ranges.contains(ip), ip);
  t.end();
});

void t.test('Services get an address of each requested family, and release it', async (t) => {
  const server = await startTestServer({ serviceClusterIpRange: '10.96.0.0/16,fd00:10:96::/112' });
  t.teardown(() => server.stop());
  const path = '/api/v1/namespaces/default/services';
  const send = async (method: string, name: string, spec: ServiceSpec): Promise<ServiceSpec> => {
    const isNew = method === 'POST';
    const contentType = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const body = { metadata: { name }, spec };
    const answer = await server.admin.request(method, isNew ? path : `${path}/${name}`, { body, contentType });
    t.ok(answer.status < 300, answer.text);
    return (answer.json as Service).spec ?? {};
  };
  const addresses = async (): Promise<string[]> => {
    const { json } = await server.admin.request('GET', '/apis/networking.k8s.io/v1/ipaddresses');
    return (json['items'] as { metadata: { name: string } }[]).map(({ metadata }) => metadata.name);
  };
  const ports = [{ port: 80 }];
  const created = await send('POST', 'web', { ports, selector: { app: 'web' }, ipFamilyPolicy: 'RequireDualStack' });
  const [v4 = '', v6 = ''] = created.clusterIPs ?? [];
  t.match(v4, /^10\.96\./);
  t.match(v6, /^fd00:10:96::/);
  const known = await addresses();
  t.ok(known.includes(v4) && known.includes(v6), 'both are reserved');
  const reduced = await send('PATCH', 'web', { ipFamilyPolicy: 'SingleStack' });
  t.strictSame(reduced.clusterIPs, [v4]);
  t.notOk((await addresses()).includes(v6));
  const chosen = await send('POST', 'chosen', { ports, clusterIP: 'FD00:10:96:0::7' });
  t.strictSame(chosen.ipFamilies, ['IPv6']);
  t.ok((await addresses()).includes('fd00:10:96::7'), 'an IPv6 address is reserved in its canonical form');
});
