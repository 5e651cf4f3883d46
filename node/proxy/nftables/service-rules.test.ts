import t from 'tap';
import type { Service } from '../../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../../api/types/discovery-v1.ts';
import { serviceRules } from './service-rules.ts';

const view = { nodeName: 'n', zone: '', podCidrs: [], isSimulated: () => false };
const service = (spec: Service['spec'], metadata: Service['metadata'] = {}): Service => ({
  metadata: { namespace: 'x', name: 'web', ...metadata },
  spec: { clusterIP: '10.96.0.9', ports: [{ port: 53, protocol: 'UDP' }], ...spec },
});
const slice: EndpointSlice = {
  addressType: 'IPv4',
  ports: [{ name: '', port: 53, protocol: 'UDP' }],
  endpoints: [{ addresses: ['10.244.1.2'] }, { addresses: ['10.244.1.3'] }],
};
const rulesOf = (each: Service, more: object = {}): string =>
  JSON.stringify(serviceRules(each, [slice], 'IPv4', { ...view, ...more }));

void t.test('serviceRules assigns UDP flows to endpoints by a hash, if the kernel supports it', (t) => {
  t.match(rulesOf(service({})), /"zone\/cluster\/x\/web\/udp\/53":\["ct original zone set jhash/);
  const plain = rulesOf(service({}), { hasHashes: false });
  t.match(plain, /dnat ip addr \. port to numgen random mod 2/);
  t.notMatch(plain, /jhash|zone|flow-ips/);
  t.end();
});

void t.test('serviceRules skips Services without a cluster IP, and those of other proxies', (t) => {
  const others: Readonly<Record<string, Service>> = {
    'a headless Service': service({ clusterIP: 'None' }),
    'an ExternalName Service': service({ type: 'ExternalName', externalName: 'example.com' }),
    'a Service of another proxy': service({}, { labels: { 'service.kubernetes.io/service-proxy-name': 'mine' } }),
    'a Service without a cluster IP yet': service({ clusterIP: '' }),
  };
  for (const [name, each] of Object.entries(others))
    t.equal(rulesOf(each), '{"chains":{},"sets":{},"elements":[]}', name);
  t.end();
});

void t.test('the built-in nameserver’s Service gets no rules while all its endpoints are simulated', (t) => {
  const answeredElsewhere = ['10.96.0.9'];
  t.match(rulesOf(service({}), { answeredElsewhere }), /"service-ips"/);
  const empty = '{"chains":{},"sets":{},"elements":[]}';
  t.equal(rulesOf(service({}), { answeredElsewhere, isSimulated: () => true }), empty);
  t.match(rulesOf(service({}), { isSimulated: () => true }), /"refused-ips"/);
  t.end();
});

void t.test('chain names stay within nft’s length limit for Services with long names', (t) => {
  const name = 'a'.repeat(63);
  const long = service({ externalIPs: ['203.0.113.1'] }, { namespace: name, name, uid: 'u-1' });
  const { chains } = serviceRules(long, [slice], 'IPv4', view);
  t.strictSame(
    Object.keys(chains).filter((chain) => chain.length > 127 || !chain.includes('u-1/udp/53')),
    [],
  );
  t.end();
});

void t.test('serviceRules routes the loopback address of a load balancer to pods, also on the fallback port', (t) => {
  const ports = [{ port: 80, protocol: 'TCP', error: 'kuorum.dev/open-at-8080' }];
  const balanced = (ipMode: string): Service => ({
    ...service({ type: 'LoadBalancer', ports: [{ port: 80, protocol: 'TCP' }] }),
    status: { loadBalancer: { ingress: [{ ip: '127.25.43.51', ipMode, ports }] } },
  });
  const tcp: EndpointSlice = { ...slice, ports: [{ name: '', port: 8080, protocol: 'TCP' }] };
  const leads = (each: Service, more: object): string[] =>
    serviceRules(each, [tcp], 'IPv4', { ...view, ...more })
      .elements.filter(([container]) => container === 'service-ips')
      .map(([, element]) => element);
  const own = '10.96.0.9 . tcp . 80';
  const inside = { machineRange: '127.25.43.0/24' };
  t.strictSame(leads(balanced('Proxy'), inside), [own, '127.25.43.51 . tcp . 80', '127.25.43.51 . tcp . 8080']);
  t.strictSame(leads(balanced('Proxy'), {}), [own], 'without machineRange, only the cluster IP is routed');
  t.end();
});

void t.test('externalTrafficPolicy: Local masquerades connections from the node, but not from its pods', (t) => {
  const local = service({ externalIPs: ['203.0.113.1'], externalTrafficPolicy: 'Local' });
  const { chains } = serviceRules(local, [slice], 'IPv4', { ...view, podCidrs: ['10.244.2.0/24'] });
  t.strictSame(chains['external/x/web/udp/53'], [
    'ip saddr 10.244.2.0/24 goto cluster/x/web/udp/53',
    'fib saddr type local meta mark set meta mark or 0x4000 goto cluster/x/web/udp/53',
  ]);
  t.end();
});

void t.test('serviceRules gives every spelling of an IPv6 address the same rules', (t) => {
  const rulesAt = (external: string, endpoint: string) => {
    const endpoints = [{ addresses: [endpoint], nodeName: 'n' }, { addresses: ['fd00::b'] }];
    const own = service({ clusterIP: 'fd00:96::9', externalIPs: [external] });
    return serviceRules(own, [{ ...slice, addressType: 'IPv6', endpoints }], 'IPv6', view);
  };
  const usual = rulesAt('2001:db8::a', 'fd00::a');
  t.strictSame(rulesAt('2001:DB8:0::A', 'fd00::a'), usual);
  t.strictSame(rulesAt('2001:db8::a', 'FD00:0::A'), usual);
  t.end();
});
