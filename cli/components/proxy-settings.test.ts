import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { proxyFlags } from '../commands/proxy-flags.ts';
import { FlagValues } from '../flags/flags.ts';
import { proxySettings, type ProxySettings } from './proxy-settings.ts';

const settings = (given: Readonly<Record<string, string | readonly string[]>>): ProxySettings => {
  const defaults = proxyFlags.map(({ name, fallback }) => [name, fallback] as const);
  return proxySettings(
    new FlagValues(proxyFlags, new Map([...defaults, ...Object.entries(given)]), new Set(Object.keys(given))),
  );
};

void t.test('proxySettings reads flags', (t) => {
  const read = settings({ kubeconfig: 'k', 'hostname-override': 'Node-1', 'cluster-cidr': ['10.0.0.0/8', 'fd00::/8'] });
  t.hasStrict(read, { kubeconfig: 'k', nodeName: 'node-1', podCidrs: ['10.0.0.0/8', 'fd00::/8'] });
  t.equal(read.healthAddress, '0.0.0.0:10256');
  const bare = settings({ kubeconfig: 'k', 'healthz-bind-address': '::1', 'metrics-bind-address': '0.0.0.0' });
  t.hasStrict(bare, { healthAddress: '[::1]:10256', metricsAddress: '0.0.0.0:10249' });
  t.throws(() => settings({}), /--kubeconfig or --config is required/);
  t.throws(
    () => settings({ kubeconfig: 'k', 'proxy-mode': 'ipvs' }),
    /--proxy-mode must be nftables or iptables, not "ipvs"/,
  );
  t.throws(() => settings({ kubeconfig: 'k', 'cluster-cidr': ['10.0.0.0'] }), /"10\.0\.0\.0" is not an IP range/);
  t.end();
});

void t.test('proxySettings reads the configuration file that kubeadm writes', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-proxy-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const config = join(folder, 'config.conf');
  const write = (text: string): void =>
    writeFileSync(config, `apiVersion: kubeproxy.config.k8s.io/v1alpha1\nkind: KubeProxyConfiguration\n${text}`);
  write(`
bindAddress: 0.0.0.0
clientConnection: {acceptContentTypes: "", burst: 0, kubeconfig: /var/lib/kube-proxy/kubeconfig.conf, qps: 0}
clusterCIDR: 10.244.0.0/16
conntrack: {maxPerCore: null, min: null, tcpCloseWaitTimeout: null}
healthzBindAddress: ""
hostnameOverride: ""
iptables: {masqueradeAll: false, minSyncPeriod: 0s}
mode: ""
nodePortAddresses: null
`);
  t.match(settings({ config, 'hostname-override': 'n' }), {
    kubeconfig: '/var/lib/kube-proxy/kubeconfig.conf',
    nodeName: 'n',
    podCidrs: ['10.244.0.0/16'],
    nodePortAddresses: { length: 0 },
    healthAddress: '0.0.0.0:10256',
    metricsAddress: '127.0.0.1:10249',
    mode: undefined,
    ignored: ['bindAddress'],
  });
  write('clientConnection: {kubeconfig: k}\nhostnameOverride: Rack-1\niptables: {masqueradeAll: true}');
  t.hasStrict(settings({ config }), { nodeName: 'rack-1', masqueradesAll: true });
  t.strictSame(settings({ config, 'proxy-mode': 'iptables', 'hostname-override': 'n' }).ignored, ['--proxy-mode']);
  write('mode: ipvs\nclientConnection: {kubeconfig: k}');
  t.throws(() => settings({ config }), /mode must be nftables or iptables, not "ipvs"/);
  write('');
  t.throws(() => settings({ config }), /clientConnection\.kubeconfig is missing/);
  writeFileSync(config, 'kind: Pod');
  t.throws(() => settings({ config }), /a KubeProxyConfiguration of kubeproxy\.config\.k8s\.io\/v1alpha1 is expected/);
  t.end();
});

void t.test('proxySettings names nested fields that have no effect', (t) => {
  const text = `apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: nftables
clientConnection: {kubeconfig: k, qps: 5, burst: 0}
iptables: {masqueradeAll: true}
nftables: {masqueradeAll: true, masqueradeBit: 13}`;
  const { ignored } = settings({ config: join(t.testdir({ config: text }), 'config') });
  t.strictSame(ignored, ['clientConnection.qps', 'iptables.masqueradeAll', 'nftables.masqueradeBit']);
  t.end();
});
