import t from 'tap';
import { parseClusterConfig } from '../config/cluster-config.ts';
import { version } from '../../../base/version.ts';
import { readFileSync } from 'node:fs';
import { isOfCluster } from '../folders/cluster-names.ts';
import { addressesAt, componentsOf, layoutOf, podCidrOf } from './layout.ts';

void t.test('addressesAt counts from the first address of each range', (t) => {
  t.strictSame(addressesAt('10.95.0.0/24', 2), ['10.95.0.2']);
  t.strictSame(addressesAt('10.95.7.9/16', 300), ['10.95.1.44'], 'the host bits of a CIDR are ignored');
  t.strictSame(addressesAt('10.95.0.0/24,fd00:10:95::/112', 17), ['10.95.0.17', 'fd00:10:95::11']);
  t.end();
});

void t.test('podCidrOf gives each node a /24 or /64 of the range', (t) => {
  t.equal(podCidrOf('10.244.0.0/16', 2), '10.244.2.0/24');
  t.equal(podCidrOf('10.0.0.0/8', 300), '10.1.44.0/24');
  t.equal(podCidrOf('10.244.0.0/16,fd00:10:244::/56', 17), '10.244.17.0/24,fd00:10:244:11::/64');
  t.equal(podCidrOf('fd00::/64', 1), 'fd00::/64');
  t.equal(podCidrOf('192.168.5.0/24', 1), '192.168.5.0/24', 'nodes share a range too small to split');
  t.end();
});

void t.test('layoutOf gives each replica its own ports, ten apart', (t) => {
  const config = parseClusterConfig('replicas: 3\nport: 7000\nnodes: {count: 1}', 'c.yaml');
  const layout = layoutOf({ ...config, dataDir: '/d' });
  t.strictSame(
    layout.replicas.map((r) => [r.name, r.apiPort, r.clientPort, r.peerPort]),
    [
      ['replica-1', 7010, 7011, 7012],
      ['replica-2', 7020, 7021, 7022],
      ['replica-3', 7030, 7031, 7032],
    ],
  );
  t.strictSame(componentsOf(layout), ['replica-1', 'replica-2', 'replica-3', 'front', 'node-1']);
  t.end();
});

void t.test('isOfCluster is true only for the cluster’s own files', (t) => {
  const own = [
    'cluster.json',
    'cluster.json.17.tmp',
    'membership.json',
    'kubeconfig',
    'kubeconfig.invalid',
    'scheduler-config.yaml',
    'pki',
    'logs',
    'run',
    'replica-1',
  ];
  const aside = [
    'replica-2.removed-20260102T030405Z',
    'replica-2.before-restore-20260102T030405Z-1',
    'replica-3.restored',
  ];
  for (const name of [...own, ...aside, 'node-12']) t.ok(isOfCluster(name), name);
  for (const name of ['cluster.yaml', 'notes.txt', '.git', 'replica-1.txt', 'backups', 'my-pki'])
    t.notOk(isOfCluster(name), name);
  t.end();
});

void t.test('the version that kuorum reports is that of package.json', (t) => {
  t.equal((JSON.parse(readFileSync('package.json', 'utf8')) as { version: string }).version, version);
  t.end();
});
