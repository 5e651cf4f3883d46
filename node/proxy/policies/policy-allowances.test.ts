import t from 'tap';
import type { NetworkPolicyEgressRule } from '../../../api/types/networking-v1.ts';
import { shuffled } from '../../../base/testing/shuffled.ts';
import { allowancesOf } from './policy-allowances.ts';
import { policyRulesOfIptables } from './policy-iptables.ts';
import { policyParts } from './policy-rules.ts';

const system = { namespaceSelector: { matchLabels: { name: 'kube-system' } } };
const view = {
  nodeName: 'n',
  family: 'IPv4' as const,
  pods: [
    {
      metadata: { name: 'p', namespace: 'shop' },
      spec: { nodeName: 'n', containers: [] },
      status: { podIP: '10.244.1.2' },
    },
  ],
  namespaces: [{ metadata: { name: 'kube-system', labels: { name: 'kube-system' } } }],
  nameserver: { addresses: ['10.95.0.1', 'fd00::1'], aliases: ['10.244.0.0'] },
};

void t.test('policies treat the built-in nameserver like a CoreDNS pod, but only for port 53', async (t) => {
  const both = ['udp 53,53', 'tcp 53,53'];
  const cases: [name: string, rule: NetworkPolicyEgressRule, open: string[]][] = [
    ['CoreDNS’ label', { to: [{ ...system, podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } } }] }, both],
    ['another label', { to: [{ ...system, podSelector: { matchLabels: { app: 'x' } } }] }, []],
    ['the pods in the policy’s namespace', { to: [{ podSelector: {} }] }, []],
    [
      'all namespaces, UDP only',
      { to: [{ namespaceSelector: {} }], ports: [{ protocol: 'UDP', port: 53 }] },
      ['udp 53,53'],
    ],
    ['another port', { to: [system], ports: [{ port: 443 }] }, []],
    ['a range of ports', { to: [system], ports: [{ port: 1, endPort: 9000 }] }, ['tcp 53,53']],
    ['named ports', { ports: [{ protocol: 'UDP', port: 'dns' }, { port: 'dns-tcp' }] }, both],
    ['the pod CIDR', { to: [{ ipBlock: { cidr: '10.244.0.0/16' } }] }, both],
    ['all addresses outside the cluster', { to: [{ ipBlock: { cidr: '0.0.0.0/0', except: ['10.0.0.0/8'] } }] }, []],
  ];
  for (const [name, rule, open] of cases) {
    const policy = { metadata: { name: 'x', namespace: 'shop' }, spec: { podSelector: {}, egress: [rule] } };
    const allowances = allowancesOf([policy], view).policies[0]?.directions.get('egress') ?? [];
    const ports = allowances.flatMap(({ peers, ports = [] }) => (peers?.pods?.join() === '10.95.0.1' ? ports : []));
    t.strictSame(
      ports.map(({ protocol, range }) => `${protocol} ${range?.join()}`),
      open,
      name,
    );
  }
});

void t.test('an egress rule allows the named ports of the pods in its ipBlock, and of no others', async (t) => {
  const containers = [{ name: 'c', ports: [{ name: 'web', containerPort: 80 }] }];
  const pods = view.pods.map((pod) => ({ ...pod, spec: { ...pod.spec, containers } }));
  const allows = (cidr: string): boolean => {
    const egress = [{ to: [{ ipBlock: { cidr } }], ports: [{ port: 'web' }] }];
    const policy = { metadata: { namespace: 'shop' }, spec: { podSelector: {}, egress } };
    const rules = [...policyRulesOfIptables([policy], { ...view, pods }).filter.values()].flat();
    return rules.some((rule) => rule.startsWith('-d 10.244.1.2 -p tcp --dport 80 '));
  };
  t.strictSame(['0.0.0.0/0', '10.244.1.2/32', '10.245.0.0/16'].map(allows), [true, true, false]);
});

void t.test('the rules do not depend on the order of pods and policies', async (t) => {
  const names = ['a', 'b', 'c', 'd'];
  const containers = [{ name: 'c', ports: [{ name: 'web', containerPort: 80, hostPort: 8080 }] }];
  const pods = names.map((name, i) => ({
    metadata: { name, namespace: 'shop' },
    spec: { nodeName: 'n', containers },
    status: { podIP: `10.244.1.${i + 2}` },
  }));
  const ports = [{ port: 'web' }];
  const spec = { podSelector: {}, ingress: [{ from: [{ podSelector: {} }], ports }], egress: [{ ports }] };
  const policies = names.map((name) => ({ metadata: { name, namespace: 'shop' }, spec }));
  const rules = (seed: number): unknown[] =>
    [policyRulesOfIptables, policyParts].map((write) =>
      write(shuffled(policies, seed), { ...view, pods: shuffled(pods, seed) }),
    );
  for (let seed = 1; seed <= 5; seed++) t.strictSame(rules(seed), rules(0), `seed ${seed}`);
});
