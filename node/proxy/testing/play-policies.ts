/**
 * Acts as the node in the network that `networks.sh` sets up, and enforces NetworkPolicies with nft, or with iptables
 * if the argument is `iptables`. Prints as JSON which clients reach which pods.
 */
import type { Namespace, Pod } from '../../../api/types/core-v1.ts';
import type { NetworkPolicy, NetworkPolicySpec } from '../../../api/types/networking-v1.ts';
import { silentLog } from '../../../base/log.ts';
import { IptablesTables } from '../iptables/iptables-tables.ts';
import { runNft } from '../nftables/nft.ts';
import type { PolicyView } from '../policies/policy-allowances.ts';
import { policyFrame } from '../policies/policy-frame.ts';
import { policiesFrame, policyRulesOfIptables } from '../policies/policy-iptables.ts';
import { policyParts } from '../policies/policy-rules.ts';
import { withRemovals } from '../nftables/rule-book.ts';
import type { RulePart } from '../nftables/rule-part.ts';
import { RuleTable } from '../nftables/rule-table.ts';
import { Places, type PlaceName } from './places.ts';

const places = new Places();
const addresses = { a: '10.244.1.3', b: '10.244.1.4', c: '10.244.1.5', r: '10.244.2.3' } as const;
const nodeIp = '10.95.0.2';
/** The node's own server has port 8080 too. It stands for the runtime, which forwards host ports in user space. */
const hostPorts = [
  { containerPort: 8080, hostPort: 8080 },
  { containerPort: 8080, hostPort: 8080, protocol: 'UDP', hostIP: '::' },
  { containerPort: 8080, hostPort: 8081, hostIP: '127.0.0.1' },
  { containerPort: 8080, hostPort: 8082, hostIP: nodeIp },
  { containerPort: 8080, hostPort: 8083, hostIP: '08.1.1.1' }, // malformed, and must not break the other rules
];
const pod = (name: keyof typeof addresses, namespace: string, hasHostPorts = false): Pod => ({
  metadata: { name, namespace, labels: { app: name } },
  spec: {
    nodeName: name === 'r' ? 'other' : 'node',
    containers: [{ name: 'c', ports: [{ name: 'web', containerPort: 8080 }, ...(hasHostPorts ? hostPorts : [])] }],
  },
  status: { phase: 'Running', podIP: addresses[name] },
});
const namespaces: Namespace[] = ['x', 'y'].map((name) => ({ metadata: { name, labels: { name } } }));
let view: PolicyView = {
  nodeName: 'node',
  family: 'IPv4',
  namespaces,
  pods: [pod('a', 'x', true), pod('b', 'x'), pod('c', 'y'), pod('r', 'x', true)],
};

const table = new RuleTable({ family: 'IPv4', frame: policyFrame('IPv4'), run: runNft, log: silentLog });
const tables = new IptablesTables(policiesFrame, 'IPv4', silentLog);
let before: ReadonlyMap<string, RulePart> = new Map();

/** Returns the clients that can reach the pod `to`, as a comma-separated list such as `b,node`. */
async function reach(to: keyof typeof addresses, port = 8080, host: string = addresses[to]): Promise<string> {
  const all: readonly PlaceName[] = ['a', 'b', 'c', 'r', 'x', 'node'];
  const answers = await Promise.all(all.map((from) => places.tcp(from, host, port)));
  return all.filter((_, i) => answers[i]?.startsWith(to)).join();
}

async function enforce(specs: readonly NetworkPolicySpec[]): Promise<void> {
  const policies = specs.map((spec, i): NetworkPolicy => ({ metadata: { namespace: 'x', name: `p${i}` }, spec }));
  if (process.argv[2] === 'iptables') {
    await tables.apply(policyRulesOfIptables(policies, view));
    return;
  }
  const parts = policyParts(policies, view);
  await table.apply(withRemovals(before, parts), () => parts);
  before = parts;
}

async function under(...specs: readonly NetworkPolicySpec[]): Promise<string> {
  await enforce(specs);
  return reach('a');
}

/** Returns the clients that reach pod a at a host port directly, and not through the runtime. */
async function atHostPort(port: number, ...specs: readonly NetworkPolicySpec[]): Promise<string> {
  await enforce(specs);
  return reach('a', port, nodeIp);
}

/** Returns the answers to one UDP flow, before and after the host ports move from pod a to pod b. */
async function acrossPods(spec: NetworkPolicySpec): Promise<string> {
  await enforce([spec]);
  const first = await places.udp('r', nodeIp, 8080, 'flow');
  view = { ...view, pods: [pod('a', 'x'), pod('b', 'x', true)] };
  await enforce([spec]);
  return `${first}, ${await places.udp('r', nodeIp, 8080, 'flow')}`;
}

await places.listen();
const podSelector = { matchLabels: { app: 'a' } };
const from = (...peers: object[]): NetworkPolicySpec => ({ podSelector, ingress: [{ from: peers }] });
const ports = (...list: object[]): NetworkPolicySpec => ({ podSelector, ingress: [{ ports: list }] });
const results: Record<string, string> = {
  'without a policy, all clients reach the pod': await under(),
  'a policy without rules admits only the node and the pod itself': await under({ podSelector }),
  'ingress by podSelector': await under(from({ podSelector: { matchLabels: { app: 'b' } } })),
  'ingress by 100 blocks at 70 ports': await under({
    podSelector,
    ingress: [
      {
        from: Array.from({ length: 100 }, (_, i) => ({ ipBlock: { cidr: `10.244.${101 - i}.0/24` } })),
        ports: Array.from({ length: 70 }, (_, i) => ({ port: 8011 + i })),
      },
    ],
  }),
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
  'ingress through a host port': await atHostPort(8080, from({ podSelector: { matchLabels: { app: 'r' } } })),
  'a denied client does not reach the runtime instead': await places.tcp('b', nodeIp, 8080),
  'the node reaches a host port through the runtime': await places.tcp('node', nodeIp, 8080),
  'a pod reaches its own host port through the runtime': await places.tcp('a', nodeIp, 8080),
  'egress to a host port': await atHostPort(8080, {
    podSelector: { matchLabels: { app: 'b' } },
    policyTypes: ['Egress'],
  }),
  'a host port with a hostIP counts as the pod’s port': await atHostPort(8082, ports({ port: 8080 })),
  'a host port at localhost stays inside the node': await atHostPort(8081, ports()),
  'a UDP flow follows a host port to its next pod': await acrossPods(ports()),
  'after the last policy is removed, all clients reach the pod': await under(),
};
places.end();
process.stdout.write(`${JSON.stringify(results)}\n`);
