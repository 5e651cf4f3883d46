import t from 'tap';
import { parseClusterConfig } from '../../state/config/cluster-config.ts';
import { layoutOf } from '../../state/layout/layout.ts';
import { otherRangesWarning } from './restored-ranges.ts';

const layoutWith = (network: string) => layoutOf(parseClusterConfig(`network: {${network}}`, 'c'));
const networks = [
  '',
  'serviceCidr: 10.100.0.0/16',
  'podCidr: 10.200.0.0/16',
  'serviceCidr: "10.96.0.0/16,fd00:10:96::/112", podCidr: "10.244.0.0/16,fd00:10:244::/56"',
];

void t.test('a restored backup gets a warning exactly if its ranges are not those of the cluster', (t) => {
  for (const saved of networks) {
    const { config, nodes } = layoutWith(saved);
    const stored = nodes.map(({ name, podCidr }) => ({ metadata: { name }, spec: { podCIDRs: podCidr.split(',') } }));
    for (const wanted of networks) {
      const warning = otherRangesWarning(layoutWith(wanted), config.network.serviceCidr.split(','), stored);
      t.equal(warning !== undefined, saved !== wanted, `${saved} into ${wanted}`);
    }
  }
  t.equal(otherRangesWarning(layoutWith(''), undefined, [{ metadata: { name: 'node-1' } }]), undefined);
  t.end();
});
