import t from 'tap';
import type { PodDNSConfig, PodSpec } from '../../../api/types/core-v1.ts';
import { dnsConfigOf } from './dns-config.ts';
import { parseResolvConf } from '../../../base/net/resolv-conf.ts';

const host = { servers: ['192.0.2.1', '192.0.2.2'], searches: ['corp.example'], options: ['ndots:2', 'rotate'] };
const cluster = { servers: ['10.96.0.10'], domain: 'cluster.local' };
const ofCluster = ['ns.svc.cluster.local', 'svc.cluster.local', 'cluster.local', 'corp.example'];
const dnsConfig: PodDNSConfig = {
  nameservers: ['192.0.2.1', '198.51.100.1'],
  searches: ['own.example', 'corp.example'],
  options: [{ name: 'ndots', value: '1' }, { name: 'debug' }],
};

const cases: [name: string, spec: Partial<PodSpec>, servers: string[], searches: string[], options: string[]][] = [
  ['cluster DNS is the default', {}, cluster.servers, ofCluster, ['ndots:5']],
  [
    'the pod’s dnsConfig is merged into the defaults',
    { dnsConfig },
    ['10.96.0.10', '192.0.2.1', '198.51.100.1'],
    [...ofCluster, 'own.example'],
    ['ndots:1', 'debug'],
  ],
  ["dnsPolicy Default uses the host's settings", { dnsPolicy: 'Default' }, host.servers, host.searches, host.options],
  [
    "dnsPolicy Default merges the pod's dnsConfig into the host's settings",
    { dnsPolicy: 'Default', dnsConfig },
    ['192.0.2.1', '192.0.2.2', '198.51.100.1'],
    ['corp.example', 'own.example'],
    ['ndots:1', 'rotate', 'debug'],
  ],
  ["a host-network pod uses the host's settings", { hostNetwork: true }, host.servers, host.searches, host.options],
  [
    'a host-network pod that uses cluster DNS',
    { hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' },
    cluster.servers,
    ofCluster,
    ['ndots:5'],
  ],
  [
    'dnsPolicy None uses only the pod’s dnsConfig',
    { dnsPolicy: 'None', dnsConfig },
    ['192.0.2.1', '198.51.100.1'],
    ['own.example', 'corp.example'],
    ['ndots:1', 'debug'],
  ],
];
for (const [name, spec, servers, searches, options] of cases) {
  void t.test(`dnsConfigOf: ${name}`, (t) => {
    const pod = { metadata: { namespace: 'ns' }, spec: { containers: [], ...spec } };
    t.strictSame(dnsConfigOf(pod, cluster, host), { config: { servers, searches, options }, cut: [] });
    t.end();
  });
}

void t.test('dnsConfigOf uses the host’s settings if the cluster has no DNS', (t) => {
  t.strictSame(dnsConfigOf({}, { ...cluster, servers: [] }, host).config, host);
  t.end();
});

void t.test('dnsConfigOf drops nameservers and search domains beyond the limits, and reports that', (t) => {
  const domains = Array.from({ length: 40 }, (_, i) => `${i}.${'a'.repeat(60)}.example`);
  const more = { nameservers: ['192.0.2.3', '192.0.2.4'], searches: ['b'.repeat(254), ...domains] };
  const pod = { spec: { containers: [], dnsPolicy: 'Default', dnsConfig: more } };
  const { config, cut } = dnsConfigOf(pod, cluster, host);
  t.strictSame(config.servers, ['192.0.2.1', '192.0.2.2', '192.0.2.3']);
  t.strictSame(config.searches.slice(0, 2), ['corp.example', domains[0]]);
  t.ok(config.searches.join(' ').length <= 2048);
  t.match(cut, [
    /^Nameserver limits were exceeded, .* the applied nameserver line is: 192.0.2.1 192.0.2.2 192.0.2.3$/,
    /^Search Line limits were exceeded, /,
  ]);
  t.end();
});

void t.test('parseResolvConf parses resolv.conf as the C library does', (t) => {
  const text = `# made by hand
search old.example
nameserver 192.0.2.1
  nameserver\t2001:db8::1
search . corp.example. b.example
options ndots:1 rotate
options ndots:3
`;
  t.strictSame(parseResolvConf(text), {
    servers: ['192.0.2.1', '2001:db8::1'],
    searches: ['corp.example', 'b.example'],
    options: ['ndots:3', 'rotate'],
  });
  t.strictSame(parseResolvConf(''), { servers: [], searches: [], options: [] });
  t.end();
});
