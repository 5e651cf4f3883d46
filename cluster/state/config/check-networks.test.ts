import t from 'tap';
import { checkNetworks } from './check-networks.ts';
import { parseClusterConfig } from './cluster-config.ts';
import { freeNodeCidr, widenPodCidrFor } from './network-ranges.ts';

const check =
  (serviceCidr: string, podCidr: string, count = 2, nodeCidr = freeNodeCidr({ serviceCidr, podCidr })) =>
  (): void =>
    checkNetworks({ network: { serviceCidr, podCidr, nodeCidr }, nodes: { count } });

void t.test('checkNetworks throws an error naming ranges that overlap, are too small or differ in family', (t) => {
  const both = /network\.serviceCidr \(.*\) and network\.podCidr \(.*\) overlap/;
  t.throws(check('10.0.0.0/16', '10.0.0.0/16'), both, 'equal');
  t.throws(check('10.96.0.0/16', '10.0.0.0/8'), both, 'one within the other');
  t.throws(check('10.96.3.0/16', '10.96.200.0/24'), both, 'written with host bits');
  t.throws(check('127.0.0.0/16', '10.0.0.0/16'), /serviceCidr .* overlaps 127/);
  t.throws(check('10.96.0.0/30', '10.244.0.0/16'), /serviceCidr .* too small/);
  t.throws(check('10.96.0.0/16', '10.244.0.0/23', 5), /podCidr .* too small for 5 nodes/);
  const service = '10.96.0.0/16';
  const pod = '10.244.0.0/16';
  t.throws(check(service, pod, 2, '10.96.1.0/24'), /nodeCidr .* and network\.serviceCidr .* overlap/);
  t.throws(check(service, pod, 2, '10.0.0.0/8'), /nodeCidr .* overlap/);
  t.throws(check(service, pod, 6, '10.95.0.0/29'), /nodeCidr .* too small for 6 nodes/);
  t.doesNotThrow(check(service, pod, 5, '10.95.0.0/29'));
  t.throws(check('fd00::/112', 'fd00::/56'), both, 'IPv6');
  t.throws(check('fd00::/126', 'fd01::/56'), /serviceCidr \(fd00::\/126\) is too small\. .* \/124 or a larger/);
  t.throws(check('fd00::/112', 'fd01::/62', 4), /podCidr \(fd01::\/62\) is too small for 4 nodes: each needs a \/64/);
  t.throws(check('fe80::/112', 'fd01::/56'), /serviceCidr .* overlaps fe80/);
  t.throws(check('::/112', 'fd01::/56'), /serviceCidr .* overlaps ::\/127/);
  const families = /network\.podCidr \(.*\) is for IPv4 and IPv6, but network\.serviceCidr \(.*\) for IPv4/;
  t.throws(check('10.96.0.0/16', '10.244.0.0/16,fd01::/56'), families);
  t.throws(
    check('fd00::/112,10.96.0.0/16', '10.244.0.0/16,fd01::/56'),
    /for IPv6 and IPv4\. Choose .* in the same order/,
  );
  t.end();
});

void t.test('checkNetworks refuses the ranges that an API server or a node refuses', (t) => {
  t.throws(check('fd00:10:96::/48', 'fd01::/56'), /network\.serviceCidr: .* IPv6 with \/64 to \/126/);
  t.throws(check('12.0.0.0/7', '10.244.0.0/16'), /network\.serviceCidr: .* IPv4 with \/8/);
  t.throws(check('10.96.0.0/16', '10.244.0.0/31', 1), /network\.podCidr: invalid pod CIDR/);
  t.throws(check('fd00::/112', 'fd01::/127', 1), /network\.podCidr: invalid pod CIDR/);
  t.throws(check('10.96.0.0/16', '169.254.4.0/22'), /podCidr .* the link-local/);
  t.throws(check('10.96.0.0/16', '10.244.0.0/16', 2, '169.254.7.0/24'), /nodeCidr .* the link-local/);
  t.throws(check('10.96.0.0/16', '224.1.0.0/16'), /podCidr .* the multicast/);
  t.throws(check('10.96.0.0/16', '10.244.0.5/24', 1), /Write 10\.244\.0\.0\/24/);
  t.doesNotThrow(check('169.254.4.0/24', '10.244.0.0/16'));
  t.doesNotThrow(check('fd00::/64', 'fd01::/126', 1));
  t.end();
});

void t.test('checkNetworks accepts the defaults, and adjacent ranges', (t) => {
  t.doesNotThrow(() => checkNetworks(parseClusterConfig('nodes: {count: 50}', 'c')));
  t.doesNotThrow(check('10.0.0.0/16', '10.1.0.0/16'));
  t.doesNotThrow(check('10.96.0.0/24', '10.244.0.0/24', 1));
  t.doesNotThrow(() => checkNetworks(parseClusterConfig('network: {podCidr: "fd00:10:244::/56"}', 'c')));
  t.doesNotThrow(check('10.96.0.0/16,fd00:96::/112', '10.244.0.0/16,fd00:244::/56', 50));
  t.end();
});

void t.test('nodeCidr defaults to a range that overlaps neither podCidr nor serviceCidr', (t) => {
  const nodeCidr = (source: string): string => parseClusterConfig(source, 'c').network.nodeCidr;
  t.equal(nodeCidr(''), '10.95.0.0/24');
  t.equal(nodeCidr('network: {podCidr: 10.0.0.0/8, serviceCidr: 172.16.0.0/12}'), '192.168.195.0/24');
  t.equal(nodeCidr('network: {nodeCidr: 10.7.0.0/24}'), '10.7.0.0/24');
  t.equal(nodeCidr('network: {podCidr: "fd00:10:95::/64,10.95.0.0/16"}'), 'fd00:172:95::/112,172.31.95.0/24');
  t.end();
});

void t.test('if cluster.yaml sets one range, the others default to the same IP families', (t) => {
  const network = (source: string) => parseClusterConfig(`network: {${source}}`, 'c').network;
  const v4 = { podCidr: '10.244.0.0/16', serviceCidr: '10.96.0.0/16' };
  const v6 = { podCidr: 'fd00:10:244::/56', serviceCidr: 'fd00:10:96::/112' };
  t.match(network(''), v4);
  t.hasStrict(network('serviceCidr: "fd01::/112"'), { ...v6, serviceCidr: 'fd01::/112' });
  t.hasStrict(network('podCidr: ["fd01::/56", 10.1.0.0/16]'), {
    podCidr: 'fd01::/56,10.1.0.0/16',
    serviceCidr: `${v6.serviceCidr},${v4.serviceCidr}`,
    nodeCidr: 'fd00:10:95::/112,10.95.0.0/24',
  });
  t.end();
});

void t.test('the default pod range grows with the number of nodes', (t) => {
  const wide = (source: string, count: number): string =>
    widenPodCidrFor(count, parseClusterConfig(source, 'c').network).podCidr;
  t.equal(wide('', 255), '10.244.0.0/16');
  t.equal(wide('', 256), '10.128.0.0/10');
  t.equal(wide('network: {serviceCidr: "10.96.0.0/16,fd00::/112"}', 256), '10.128.0.0/10,fd00:10:244::/48');
  t.equal(wide('network: {podCidr: 10.0.0.0/12}', 256), '10.0.0.0/12');
  t.end();
});
