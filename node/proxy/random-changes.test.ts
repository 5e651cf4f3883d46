import t from 'tap';
import type { Pod, Service } from '../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../api/types/discovery-v1.ts';
import type { NetworkPolicy } from '../../api/types/networking-v1.ts';
import { seededRandom, type Random } from '../../base/random.ts';
import { policyParts } from './policies/policy-rules.ts';
import { RuleBook, withRemovals } from './nftables/rule-book.ts';
import type { RulePart } from './nftables/rule-part.ts';
import { serviceRules } from './nftables/service-rules.ts';
import { NftModel } from './testing/nft-model.ts';

const view = {
  nodeName: 'n',
  zone: '',
  podCidrs: ['10.244.0.0/16'],
  machineRange: '127.25.43.0/24',
  isSimulated: () => false,
};

/** Returns the rules of a random Service. Its IPs and node port may collide with those of other Services. */
function anyPart(name: string, random: Random): RulePart {
  const one = <T>(...all: readonly T[]): T => all[random.below(all.length)] as T;
  const protocol = one('TCP', 'UDP', 'SCTP');
  const service: Service = {
    metadata: { namespace: 'x', name },
    spec: {
      clusterIP: `10.96.0.${name.length}${random.below(3)}`,
      type: one('ClusterIP', 'NodePort', 'LoadBalancer'),
      ports: [{ port: 80, protocol, nodePort: one(0, 30_000, 30_001) }],
      externalIPs: one([], ['203.0.113.1'], ['203.0.113.1', '203.0.113.2']),
      sessionAffinity: one('None', 'ClientIP'),
      sessionAffinityConfig: { clientIP: { timeoutSeconds: one(10, 20) } },
      internalTrafficPolicy: one('Cluster', 'Local'),
      externalTrafficPolicy: one('Cluster', 'Local'),
      loadBalancerSourceRanges: one([], ['192.0.2.0/24']),
    },
    status: { loadBalancer: { ingress: one([], [{ ip: '203.0.113.3' }], [{ ip: '127.25.43.51', ipMode: 'Proxy' }]) } },
  };
  const endpoints = ['1', '2', '3', '4'].filter(() => random.below(2) === 0);
  const slice: EndpointSlice = {
    addressType: 'IPv4',
    ports: [{ name: '', port: 8080, protocol }],
    endpoints: endpoints.map((each) => ({
      addresses: [`10.244.1.${each}`],
      nodeName: one('n', 'other'),
      conditions: one({ ready: true }, { ready: false, serving: true, terminating: true }),
    })),
  };
  return serviceRules(service, [slice], 'IPv4', view);
}

void t.test('after random changes, the rules equal those computed from scratch, and each update is valid', (t) => {
  for (let seed = 1; seed <= 8; seed++) {
    const random = seededRandom(seed);
    const book = new RuleBook('ip t');
    const kernel = new NftModel();
    const parts = new Map<string, RulePart>();
    for (let change = 0; change < 40; change++) {
      const changed = new Map<string, RulePart | undefined>();
      for (let i = random.below(3); i >= 0; i--) {
        const name = ['a', 'bb', 'ccc', 'dddd'][random.below(4)] ?? '';
        changed.set(name, random.below(5) === 0 ? undefined : anyPart(name, random));
      }
      for (const step of book.change(changed)) kernel.apply(step);
      for (const [name, part] of changed) {
        if (part === undefined) parts.delete(name);
        else parts.set(name, part);
      }
    }
    const fresh = new NftModel();
    for (const step of new RuleBook('ip t').change(parts)) fresh.apply(step);
    t.strictSame(kernel.state, fresh.state, `seed ${seed}`);
  }
  t.end();
});

/** Returns the rules for a random set of NetworkPolicies and of pods with random labels. */
function anyRules(random: Random): Map<string, RulePart> {
  const one = <T>(...all: readonly T[]): T => all[random.below(all.length)] as T;
  const pods = ['1', '2', '3', '4'].flatMap((name): Pod[] => {
    if (random.below(4) === 0) return [];
    const spec = {
      nodeName: one('n', 'other'),
      containers: [{ name: 'c', ports: [{ name: 'web', containerPort: 80 }] }],
    };
    const metadata = { namespace: 'x', name, labels: { app: one('a', 'b') } };
    return [{ metadata, spec, status: { podIP: `10.244.1.${name}` } }];
  });
  const policies = ['p', 'q', 'r'].flatMap((name): NetworkPolicy[] => {
    if (random.below(4) === 0) return [];
    const selector = (): object => one({}, { matchLabels: { app: 'a' } }, { matchLabels: { app: 'b' } });
    const peers = one(
      [],
      [{ podSelector: selector() }],
      [{ podSelector: selector() }, { ipBlock: { cidr: '192.0.2.0/24' } }],
    );
    const ports = one([], [{ port: 'web' }], [{ port: 1, endPort: 9 }]);
    const policyTypes = one(['Ingress'], ['Egress'], ['Ingress', 'Egress']);
    const rules = { ingress: [{ from: peers, ports }], egress: [{ to: peers, ports }] };
    return [{ metadata: { namespace: 'x', name }, spec: { podSelector: selector(), policyTypes, ...rules } }];
  });
  return policyParts(policies, { nodeName: 'n', family: 'IPv4', pods, namespaces: [] });
}

void t.test('after random changes of NetworkPolicies, the rules equal those computed from scratch', (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = seededRandom(seed);
    const book = new RuleBook('ip t');
    const kernel = new NftModel();
    let parts = new Map<string, RulePart>();
    for (let change = 0; change < 30; change++) {
      const before = parts;
      parts = anyRules(random);
      for (const step of book.change(withRemovals(before, parts))) kernel.apply(step);
    }
    const fresh = new NftModel();
    for (const step of new RuleBook('ip t').change(parts)) fresh.apply(step);
    t.strictSame(kernel.state, fresh.state, `seed ${seed}`);
  }
  t.end();
});
