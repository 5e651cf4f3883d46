/**
 * Acts as the node in the network that `networks.sh` sets up, and enforces NetworkPolicies with nft, or with iptables
 * if the argument is `iptables`. Prints as JSON which clients reach which pods.
 */
import type { Namespace, Pod } from '../../../api/types/core-v1.ts';
import type { NetworkPolicy, NetworkPolicySpec } from '../../../api/types/networking-v1.ts';
import { silentLog } from '../../../base/log.ts';
import { IptablesTables } from '../iptables/iptables-tables.ts';
import { runNft } from '../nftables/nft.ts';
import { policyFrame } from '../policies/policy-frame.ts';
import { policiesFrame, policyRulesOfIptables } from '../policies/policy-iptables.ts';
import { policyParts } from '../policies/policy-rules.ts';
import { withRemovals } from '../nftables/rule-book.ts';
import type { RulePart } from '../nftables/rule-part.ts';
import { RuleTable } from '../nftables/rule-table.ts';
import { Places, type PlaceName } from './places.ts';

const places = new Places();
const addresses = { a: '10.244.1.3', b: '10.244.1.4', c: '10.244.1.5', r: '10.244.2.3' } as const;
const pod = (name: keyof typeof addresses, namespace: string): Pod => ({
  metadata: { name, namespace, labels: { app: name } },
  spec: {
    nodeName: name === 'r' ? 'other' : 'node',
    containers: [{ name: 'c', ports: [{ name: 'web', containerPort: 8080 }] }],
  },
  status: { phase: 'Running', podIP: addresses[name] },
});
const namespaces: Namespace[] = ['x', 'y'].map((name) => ({ metadata: { name, labels: { name } } }));
const view = {
  nodeName: 'node',
  family: 'IPv4',
  namespaces,
  pods: [pod('a', 'x'), pod('b', 'x'), pod('c', 'y'), pod('r', 'x')],
} as const;

const table = new RuleTable({ family: 'IPv4', frame: policyFrame('IPv4'), run: runNft, log: silentLog });
const tables = new IptablesTables(policiesFrame, 'IPv4', silentLog);
let before: ReadonlyMap<string, RulePart> = new Map();

/** Returns the clients that can reach the pod `to`, as a comma-separated list such as `b,node`. */
async function reach(to: keyof typeof addresses, port = 8080): Promise<string> {
  const all: readonly PlaceName[] = ['a', 'b', 'c', 'r', 'x', 'node'];
  const answers = await Promise.all(all.map((from) => places.tcp(from, addresses[to], port)));
  return all.filter((_, i) => answers[i]?.startsWith(to)).join();
}

async function under(...specs: readonly NetworkPolicySpec[]): Promise<string> {
  const policies = specs.map((spec, i): NetworkPolicy => ({ metadata: { namespace: 'x', name: `p${i}` }, spec }));
  if (process.argv[2] === 'iptables') {
    await tables.apply(policyRulesOfIptables(policies, view));
    return reach('a');
  }
  const parts = policyParts(policies, view);
  await table.apply(withRemovals(before, parts), () => parts);
  before = parts;
  return reach('a');
}

await places.listen();
const podSelector = { matchLabels: { app: 'a' } };
const from = (...peers: object[]): NetworkPolicySpec => ({ podSelector, ingress: [{ from: peers }] });
const ports = (...list: object[]): NetworkPolicySpec => ({ podSelector, ingress: [{ ports: list }] });
const results: Record<string, string> = {
  'without a policy, all clients reach the pod': await under(),
  'a policy without rules admits only the node and the pod itself': await under({ podSelector }),
  'ingress by podSelector': await under(from({ podSelector: { matchLabels: { app: 'b' } } })),
  'ingress by namespaceSelector': await under(from({ namespaceSelector: { matchLabels: { name: 'y' } } })),
  'ingress by both selectors': await under(from({ namespaceSelector: {}, podSelector: { matchLabels: { app: 'r' } } })),
  'ingress by an ipBlock with an exception': await under(
    from({ ipBlock: { cidr: '0.0.0.0/0', except: ['10.244.1.0/24'] } }),
  ),
  'ingress to the pod’s port': await under(ports({ port: 8080 })),
  'ingress to another port only': await under(ports({ port: 80 })),
  'ingress to a named port': await under(ports({ port: 'web' })),
  'ingress to a port range': await under(ports({ port: 8000, endPort: 9000 })),
  'ingress by another protocol only': await under(ports({ protocol: 'UDP' })),
  'traffic that one of two policies allows': await under(
    { podSelector },
    from({ podSelector: { matchLabels: { app: 'b' } } }),
  ),
  'a pod whose egress is denied cannot connect': await under({
    podSelector: { matchLabels: { app: 'b' } },
    policyTypes: ['Egress'],
  }),
  'egress by podSelector and named port': await under({
    podSelector: {},
    policyTypes: ['Egress'],
    egress: [{ to: [{ podSelector }], ports: [{ port: 'web' }] }],
  }),
  'the egress rule blocks traffic to an unselected pod': await reach('r'),
  'after the last policy is removed, all clients reach the pod': await under(),
};
places.end();
process.stdout.write(`${JSON.stringify(results)}\n`);
