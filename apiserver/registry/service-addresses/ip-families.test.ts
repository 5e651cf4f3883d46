import t from 'tap';
import type { Service, ServiceSpec } from '../../../api/types/core-v1.ts';
import { settleIpFamilies } from './ip-families.ts';

const service = (spec: ServiceSpec): Service => ({ metadata: { name: 'web' }, spec: { type: 'ClusterIP', ...spec } });
const selector = { app: 'web' };
const v4 = '10.96.0.9';
const v6 = 'fd00:10:96::9';
const both = ['IPv4', 'IPv6'];
const single: ServiceSpec = {
  selector,
  ipFamilyPolicy: 'SingleStack',
  ipFamilies: ['IPv4'],
  clusterIP: v4,
  clusterIPs: [v4],
};
const dual: ServiceSpec = { ...single, ipFamilyPolicy: 'RequireDualStack', ipFamilies: both, clusterIPs: [v4, v6] };

interface Case {
  readonly name: string;
  readonly served: readonly string[];
  readonly spec: ServiceSpec;
  readonly before?: ServiceSpec;
  /** the expected fields, or the expected error */
  readonly settled: Pick<ServiceSpec, 'ipFamilyPolicy' | 'ipFamilies' | 'clusterIPs'> | RegExp;
}

const cases: readonly Case[] = [
  {
    name: 'a Service that requests no family gets the default one',
    served: ['IPv6', 'IPv4'],
    spec: { selector },
    settled: { ipFamilyPolicy: 'SingleStack', ipFamilies: ['IPv6'] },
  },
  {
    name: 'PreferDualStack gets the only available family',
    served: ['IPv6'],
    spec: { selector, ipFamilyPolicy: 'PreferDualStack' },
    settled: { ipFamilyPolicy: 'PreferDualStack', ipFamilies: ['IPv6'] },
  },
  {
    name: 'PreferDualStack gets both',
    served: both,
    spec: { selector, ipFamilyPolicy: 'PreferDualStack' },
    settled: { ipFamilyPolicy: 'PreferDualStack', ipFamilies: both },
  },
  {
    name: 'the family that is asked for comes first',
    served: both,
    spec: { selector, ipFamilyPolicy: 'RequireDualStack', ipFamilies: ['IPv6'] },
    settled: { ipFamilyPolicy: 'RequireDualStack', ipFamilies: ['IPv6', 'IPv4'] },
  },
  {
    name: 'an address implies its family',
    served: both,
    spec: { selector, clusterIP: v6, clusterIPs: [v6] },
    settled: { ipFamilyPolicy: 'SingleStack', ipFamilies: ['IPv6'], clusterIPs: [v6] },
  },
  {
    name: 'RequireDualStack is refused in a single-stack cluster',
    served: ['IPv6'],
    spec: { selector, ipFamilyPolicy: 'RequireDualStack' },
    settled: /this cluster is not configured for dual-stack services/,
  },
  {
    name: 'a family that the cluster lacks is refused',
    served: ['IPv6'],
    spec: { selector, ipFamilies: ['IPv4'] },
    settled: /spec\.ipFamilies\[0\]: Invalid value: "IPv4": not configured on this cluster/,
  },
  {
    name: 'two families need a dual-stack policy',
    served: both,
    spec: { selector, ipFamilyPolicy: 'SingleStack', ipFamilies: both },
    settled: /must be 'RequireDualStack' or 'PreferDualStack' when multiple IP families are specified/,
  },
  {
    name: 'a Service gets a second family when it asks for it',
    served: both,
    before: single,
    spec: { ...single, ipFamilyPolicy: 'PreferDualStack' },
    settled: { ipFamilyPolicy: 'PreferDualStack', ipFamilies: both, clusterIPs: [v4] },
  },
  {
    name: 'SingleStack releases the second family',
    served: both,
    before: dual,
    spec: { ...dual, ipFamilyPolicy: 'SingleStack' },
    settled: { ipFamilyPolicy: 'SingleStack', ipFamilies: ['IPv4'], clusterIPs: [v4] },
  },
  {
    name: 'the second address cannot be released without SingleStack',
    served: both,
    before: dual,
    spec: { ...dual, clusterIPs: [v4] },
    settled: /must be 'SingleStack' to release the secondary cluster IP/,
  },
  {
    name: 'PreferDualStack stays as it is when the cluster gains a family',
    served: both,
    before: { ...single, ipFamilyPolicy: 'PreferDualStack' },
    spec: { ...single, ipFamilyPolicy: 'PreferDualStack' },
    settled: { ipFamilyPolicy: 'PreferDualStack', ipFamilies: ['IPv4'], clusterIPs: [v4] },
  },
  {
    name: 'a headless Service without a selector has both families in any cluster',
    served: ['IPv4'],
    spec: { clusterIP: 'None', clusterIPs: ['None'] },
    settled: { ipFamilyPolicy: 'RequireDualStack', ipFamilies: both, clusterIPs: ['None'] },
  },
];

for (const { name, served, spec, before, settled } of cases) {
  void t.test(`settleIpFamilies: ${name}`, (t) => {
    const wanted = service(spec);
    const settle = (): void => settleIpFamilies(wanted, before && service(before), served);
    if (settled instanceof RegExp) t.throws(settle, { message: settled });
    else {
      settle();
      const { ipFamilyPolicy, ipFamilies, clusterIPs } = wanted.spec ?? {};
      t.strictSame({ ipFamilyPolicy, ipFamilies, ...(clusterIPs && { clusterIPs }) }, settled);
    }
    t.end();
  });
}
