import t from 'tap';
import type { Node } from '../../../api/types/core-v1.ts';
import { events, nodes } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startControllerManager } from '../controller-manager.ts';
import { log, startCluster } from '../testing/cluster.ts';

void t.test('a node gets an IPv4 and an IPv6 pod CIDR, which are freed when the node is deleted', async (test) => {
  const { store, client, create } = await startCluster(test, { controllers: [], leaderElect: false });
  create(nodes, { metadata: { name: 'old' }, spec: { podCIDR: '10.244.0.0/24', podCIDRs: ['10.244.0.0/24'] } });
  create(nodes, { metadata: { name: 'first' } });
  const nodeRanges = {
    clusterCidrs: ['10.244.0.0/22', 'fd00:244::/62'],
    maskSizes: [24, 64],
    serviceCidrs: ['10.244.3.0/24'],
  };
  const manager = startControllerManager({
    client,
    identity: 'm2',
    log,
    leaderElect: false,
    controllers: ['node-ipam-controller'],
    settings: { nodeRanges },
  });
  test.teardown(() => manager.stop());
  const ranges = (name: string): string => String((store.get(nodes, '', name) as Node).spec?.podCIDRs ?? '');
  await eventually('an existing node gets ranges', () => ranges('first') === '10.244.1.0/24,fd00:244::/64');
  test.equal((store.get(nodes, '', 'first') as Node).spec?.podCIDR, '10.244.1.0/24');
  test.equal(ranges('old'), '10.244.0.0/24', 'a node keeps the range that it already has');

  create(nodes, { metadata: { name: 'second' } });
  await eventually('a new node gets different ranges', () => ranges('second') === '10.244.2.0/24,fd00:244:0:1::/64');
  create(nodes, { metadata: { name: 'third' } });
  await eventually('an event reports that no range is free', () =>
    store.list(events, 'default').some((event) => (event as { reason?: string }).reason === 'CIDRNotAvailable'),
  );
  test.equal(ranges('third'), '');
  store.delete(nodes, '', 'old', {});
  await eventually('a range that became free is used', () => ranges('third').startsWith('10.244.0.0/24,'));
});
