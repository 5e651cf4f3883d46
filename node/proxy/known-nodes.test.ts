import t from 'tap';
import type { Node } from '../../api/types/core-v1.ts';
import { halvesOf } from '../cri/pod-addresses.ts';
import { isSimulatedOn } from './known-nodes.ts';

void t.test('endpoints of simulated pods are recognized in both IP families', async (t) => {
  const podCIDRs = ['10.244.1.0/24', 'fd00:10:244:1::/64'];
  const status = { nodeInfo: { containerRuntimeVersion: 'kuorum://1' } };
  const node = { spec: { podCIDR: podCIDRs[0], podCIDRs }, status } as Node;
  const addresses = podCIDRs.flatMap((cidr) => halvesOf(cidr).map((half) => half.split('/')[0]!));
  t.strictSame(
    addresses.map((address) => isSimulatedOn(node, { addresses: [address] })),
    [false, true, false, true],
  );
});
