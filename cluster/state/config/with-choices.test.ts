import t from 'tap';
import { checkNetworks } from './check-networks.ts';
import { parseClusterConfig } from './cluster-config.ts';
import type { ClusterConfig } from './config-schema.ts';
import { withChoices, type Choices } from './with-choices.ts';

const networkOf = (source: string, choices: Choices): ClusterConfig['network'] =>
  withChoices(parseClusterConfig(source, 'c'), choices, 'flags', true).network;
const v4 = 'network: {serviceCidr: 10.96.0.0/16, podCidr: 10.244.0.0/16}';
const dual = '10.1.0.0/16,fd01::/56';

void t.test('CIDRs in flags override those of cluster.yaml, and the other CIDRs get the same IP families', (t) => {
  t.hasStrict(networkOf(v4, { clusterCidr: dual }), {
    podCidr: dual,
    serviceCidr: '10.96.0.0/16,fd00:10:96::/112',
    nodeCidr: '10.95.0.0/24,fd00:10:95::/112',
  });
  t.hasStrict(networkOf(v4, { clusterCidr: '10.95.0.0/16' }), {
    serviceCidr: '10.96.0.0/16',
    nodeCidr: '172.31.95.0/24',
  });
  t.hasStrict(networkOf('network: {nodeCidr: 10.7.0.0/24}', { clusterCidr: '10.1.0.0/16' }), {
    nodeCidr: '10.7.0.0/24',
  });
  t.end();
});

void t.test('without flags, the CIDRs of cluster.yaml are kept, and refused if their IP families differ', (t) => {
  const network = networkOf(`network: {serviceCidr: 10.96.0.0/16, podCidr: "${dual}"}`, {});
  t.equal(network.serviceCidr, '10.96.0.0/16');
  t.throws(() => checkNetworks({ network, nodes: { count: 1 } }), { message: /network\.serviceCidr .* for IPv4/ });
  t.end();
});

void t.test('the error for an invalid CIDR names its flag', (t) => {
  const flags = { clusterCidr: '--cluster-cidr', serviceClusterIpRange: '--service-cluster-ip-range' };
  for (const [name, flag] of Object.entries(flags)) {
    t.throws(() => networkOf('', { [name]: 'fd00::/129' }), { message: new RegExp(`^${flag} must be an IPv4 range`) });
  }
  t.end();
});

void t.test('the name of a cluster is a DNS label', (t) => {
  const named = (name: string): string => withChoices(parseClusterConfig('name: a', 'c'), { name }, 'flags', true).name;
  t.equal(named('shop'), 'shop');
  t.throws(() => named('My Shop'), { message: /^--name must be a DNS label/ });
  t.end();
});

void t.test('the --otlp flags set which logs are exported, and to which endpoint', (t) => {
  const otlpOf = (choices: Choices): ClusterConfig['otlp'] =>
    withChoices(parseClusterConfig('', 'c'), choices, 'flags', true).otlp;
  const url = 'http://127.0.0.1:4318';
  t.hasStrict(otlpOf({ otlpEndpoint: url, otlpLogs: 'events,containers' }), {
    endpoint: url,
    logs: ['containers', 'events'],
  });
  t.throws(() => otlpOf({ otlpLogs: 'pods' }), {
    message: /^--otlp-logs must be one or more of containers, components/,
  });
  t.throws(() => otlpOf({ otlpEndpoint: 'collector' }), { message: /^--otlp-endpoint must be a URL such as/ });
  t.end();
});
