import { decode, encode } from 'dns-packet';
import t from 'tap';
import type { Service } from '../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../api/types/discovery-v1.ts';
import { seededRandom } from '../../base/random.ts';
import { clusterDns } from './cluster-dns.ts';
import type { NameSource } from './cluster-names.ts';

const metadata = (name: string) => ({ name, namespace: 'shop' });
const http = { name: 'http', port: 80, protocol: 'TCP' };
const all: Service[] = [
  { metadata: metadata('web'), spec: { clusterIP: '10.96.0.7', clusterIPs: ['10.96.0.7'], ports: [http] } },
  { metadata: metadata('quic'), spec: { clusterIP: '10.96.0.8', ports: [http, { port: 80, protocol: 'UDP' }] } },
  { metadata: metadata('db'), spec: { clusterIP: 'None', clusterIPs: ['None'], ports: [http] } },
  { metadata: metadata('empty'), spec: { clusterIP: 'None', clusterIPs: ['None'] } },
  { metadata: metadata('docs'), spec: { type: 'ExternalName', externalName: 'docs.example' } },
  { metadata: metadata('alias'), spec: { type: 'ExternalName', externalName: 'web.shop.svc.cluster.local' } },
  { metadata: metadata('loop'), spec: { type: 'ExternalName', externalName: 'loop.shop.svc.cluster.local' } },
];
const slice = {
  metadata: { ...metadata('db-1'), labels: { 'kubernetes.io/service-name': 'db' } },
  addressType: 'IPv4',
  ports: [{ ...http, port: 8080 }],
  endpoints: [
    { addresses: ['10.244.1.5'], hostname: 'db-0', conditions: { ready: true } },
    { addresses: ['10.244.2.6'] },
    { addresses: ['10.244.2.7'], hostname: 'db-2', conditions: { ready: false } },
  ],
} as EndpointSlice;
const slice6 = {
  ...slice,
  addressType: 'IPv6',
  endpoints: [{ addresses: ['fd00:244::6'], hostname: 'db-6' }],
} as EndpointSlice;
const source: NameSource = {
  revision: 1,
  service: (namespace, name) => all.find((each) => each.metadata?.name === name && namespace === 'shop'),
  slicesOf: (_namespace, name) => (name === 'db' ? [slice, slice6] : name === 'web' ? [slice, slice] : []),
  hasServicesIn: (namespace) => namespace === 'shop',
  serviceAt: (address) => all.find(({ spec }) => spec?.clusterIP === address),
  slicesAt: (address) => (address === '10.244.1.5' ? [slice] : address === 'fd00:244::6' ? [slice6] : []),
};
const dns = clusterDns({
  domain: 'cluster.local',
  source,
  random: { next: () => 0, below: () => 0 },
  machineAddresses: ['10.95.0.1', 'fd00:10:95::1'],
  ready: () => Promise.resolve(true),
  outside: (query) => {
    const { id, questions } = decode(query);
    const answers = [{ type: 'A' as const, name: questions?.[0]?.name ?? '', ttl: 60, data: '203.0.113.7' }];
    return Promise.resolve(encode({ type: 'response', id: id ?? 0, questions: questions ?? [], answers }));
  },
});

type Type = 'A' | 'AAAA' | 'SRV' | 'PTR' | 'TXT' | 'NS';
const cases: readonly (readonly [type: Type, name: string, answer: string])[] = [
  ['A', 'web.shop.svc.cluster.local', '10.96.0.7'],
  ['A', 'host.kuorum.internal', '10.95.0.1'],
  ['AAAA', 'Host.Docker.internal', 'fd00:10:95::1'],
  ['A', 'host.docker.internal.corp.example', 'NXDOMAIN'],
  ['A', 'WEB.Shop.svc.cluster.LOCAL', '10.96.0.7'],
  ['AAAA', 'web.shop.svc.cluster.local', ''],
  ['SRV', '_http._tcp.web.shop.svc.cluster.local', 'web.shop.svc.cluster.local:80'],
  ['SRV', '_http._udp.web.shop.svc.cluster.local', 'NXDOMAIN'],
  ['A', '_http._tcp.web.shop.svc.cluster.local', '10.96.0.7'],
  ['SRV', 'quic.shop.svc.cluster.local', 'quic.shop.svc.cluster.local:80'],
  ['SRV', 'db-0.db.shop.svc.cluster.local', 'db-0.db.shop.svc.cluster.local:8080'],
  ['A', 'db.shop.svc.cluster.local', '10.244.1.5 10.244.2.6'],
  ['A', 'db-0.db.shop.svc.cluster.local', '10.244.1.5'],
  ['A', '10-244-2-6.db.shop.svc.cluster.local', '10.244.2.6'],
  ['A', 'db-2.db.shop.svc.cluster.local', 'NXDOMAIN'],
  [
    'SRV',
    '_http._tcp.db.shop.svc.cluster.local',
    'db-0.db.shop.svc.cluster.local:8080 10-244-2-6.db.shop.svc.cluster.local:8080 db-6.db.shop.svc.cluster.local:8080',
  ],
  ['A', 'db-0.web.shop.svc.cluster.local', '10.244.1.5'],
  ['A', '10-244-2-6.web.shop.svc.cluster.local', '10.244.2.6'],
  ['A', 'db-2.web.shop.svc.cluster.local', 'NXDOMAIN'],
  ['NS', 'cluster.local', 'ns.dns.cluster.local'],
  ['A', 'empty.shop.svc.cluster.local', 'NXDOMAIN'],
  ['A', 'docs.shop.svc.cluster.local', 'docs.example 203.0.113.7'],
  ['A', 'alias.shop.svc.cluster.local', 'web.shop.svc.cluster.local 10.96.0.7'],
  ['PTR', '7.0.96.10.in-addr.arpa', 'web.shop.svc.cluster.local'],
  ['PTR', '5.1.244.10.in-addr.arpa', 'db-0.db.shop.svc.cluster.local'],
  ['A', 'db-6.db.shop.svc.cluster.local', ''],
  ['AAAA', 'db-6.db.shop.svc.cluster.local', 'fd00:244::6'],
  ['PTR', `6.${'0.'.repeat(23)}4.4.2.0.0.0.d.f.ip6.arpa`, 'db-6.db.shop.svc.cluster.local'],
  ['A', '10-244-9-9.shop.pod.cluster.local', '10.244.9.9'],
  ['TXT', 'dns-version.cluster.local', '1.1.0'],
  ['A', 'shop.svc.cluster.local', ''],
  ['A', 'none.svc.cluster.local', 'NXDOMAIN'],
  ['A', 'web.example.shop.svc.cluster.local', 'NXDOMAIN'],
  ['A', 'web.example', '203.0.113.7'],
  ['A', 'notcluster.local', '203.0.113.7'],
];

async function ask(type: Type, name: string): Promise<string> {
  const answer = decode(await dns(encode({ type: 'query', id: 7, questions: [{ type, name }] })));
  t.equal(answer.id, 7);
  if (((answer.flags ?? 0) & 15) === 3) return 'NXDOMAIN';
  const texts = (answer.answers ?? []).map((record) => {
    if (record.type === 'SRV') return `${record.data.target}:${record.data.port}`;
    return 'data' in record ? (record.data as string | Buffer).toString() : '';
  });
  return texts.join(' ');
}

for (const [type, name, answer] of cases) {
  void t.test(`the cluster's DNS: ${type} ${name}`, async (t) => t.equal(await ask(type, name), answer));
}

void t.test('the addresses of a headless Service rotate between answers', async (t) => {
  const name = 'DB.shop.svc.cluster.local';
  const answers = [await ask('A', name), await ask('A', name), await ask('A', name)];
  t.strictSame(answers, ['10.244.1.5 10.244.2.6', '10.244.2.6 10.244.1.5', '10.244.1.5 10.244.2.6']);
});

void t.test('each address of a headless Service comes first in some answers that are not cached', async (t) => {
  const options = { domain: 'cluster.local', source, random: seededRandom(1), ready: () => Promise.resolve(true) };
  const query = encode({ type: 'query', questions: [{ type: 'A', name: 'db.shop.svc.cluster.local' }] });
  const firsts = new Set<unknown>();
  for (let i = 0; i < 20; i++) {
    const [first] = decode(await clusterDns({ ...options, outside: (each) => each })(query)).answers ?? [];
    firsts.add(first?.type === 'A' && first.data);
  }
  t.strictSame(firsts, new Set(['10.244.1.5', '10.244.2.6']));
});

void t.test('answers with SRV records include the targets’ addresses', async (t) => {
  const name = '_http._tcp.db.shop.svc.cluster.local';
  const { additionals } = decode(await dns(encode({ type: 'query', id: 7, questions: [{ type: 'SRV', name }] })));
  t.hasStrict(additionals, [{ data: '10.244.1.5' }, { data: '10.244.2.6' }, { data: 'fd00:244::6' }]);
});

void t.test('a total weight of 100 is split evenly among the SRV records of an answer', async (t) => {
  const weights = async (service: string): Promise<unknown[]> => {
    const questions = [{ type: 'SRV' as const, name: `_http._tcp.${service}.shop.svc.cluster.local` }];
    const { answers = [] } = decode(await dns(encode({ type: 'query', id: 7, questions })));
    return answers.map((record) => record.type === 'SRV' && record.data.weight);
  };
  t.strictSame(await weights('web'), [100]);
  t.strictSame(await weights('db'), [33, 33, 33]);
});

void t.test('an answer is cached until the source’s revision changes', async (t) => {
  let revision = 1;
  let services: Service[] = [];
  const service = (): Service | undefined => services[0];
  const changing = {
    ...source,
    service,
    get revision() {
      return revision;
    },
  };
  const dns = clusterDns({
    domain: 'cluster.local',
    source: changing,
    ready: () => Promise.resolve(true),
    outside: (query) => query,
  });
  const ask = async (id: number): Promise<readonly unknown[]> => {
    const question = { type: 'A' as const, name: 'web.shop.svc.cluster.local' };
    const answer = decode(await dns(encode({ type: 'query', id, questions: [question] })));
    t.equal(answer.id, id);
    return answer.answers ?? [];
  };
  t.strictSame(await ask(1), []);
  services = all;
  t.strictSame(await ask(2), [], 'the answer comes from the cache');
  revision++;
  t.hasStrict(await ask(3), [{ data: '10.96.0.7' }]);
});

void t.test('an ExternalName that refers to itself gets an answer', async (t) => {
  t.match(await ask('A', 'loop.shop.svc.cluster.local'), /^(loop\.shop\.svc\.cluster\.local ?)+$/);
});

void t.test('a malformed query gets SERVFAIL', async (t) => {
  t.equal((await dns(Buffer.from('000100000001000000000000ff', 'hex'))).readUInt8(3) & 15, 2);
});
