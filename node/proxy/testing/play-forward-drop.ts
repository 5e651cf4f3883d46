/**
 * Runs Services and NetworkPolicies with iptables on the node that `networks.sh` sets up, after it sets the policy of
 * the chain FORWARD to DROP, as Docker does. Prints what an external client sees as JSON.
 */
import { execFileSync } from 'node:child_process';
import type { NetworkPolicy } from '../../../api/types/networking-v1.ts';
import { silentLog } from '../../../base/log.ts';
import { iptablesRules, servicesFrame } from '../iptables/iptables-rules.ts';
import { IptablesTables, removeIptablesRules } from '../iptables/iptables-tables.ts';
import { policiesFrame, policyRulesOfIptables } from '../policies/policy-iptables.ts';
import { Places } from './places.ts';

const places = new Places();
const family = 'IPv4';
const podIP = '10.244.1.3';

function serve(): Promise<void> {
  const service = { spec: { type: 'NodePort', clusterIP: '10.96.0.50', ports: [{ port: 80, nodePort: 30080 }] } };
  const slice = { addressType: family, ports: [{ port: 8080 }], endpoints: [{ addresses: [podIP] }] };
  const view = { nodeName: 'node', zone: '', podCidrs: [], isSimulated: () => false };
  const rules = iptablesRules([service], () => [slice], { family, view });
  return new IptablesTables(servicesFrame, family, silentLog).apply(rules);
}

function deny(): Promise<void> {
  const policy: NetworkPolicy = { metadata: { namespace: 'x', name: 'deny' }, spec: { podSelector: {} } };
  const pod = {
    metadata: { namespace: 'x', name: 'a' },
    spec: { nodeName: 'node', containers: [] },
    status: { phase: 'Running', podIP },
  };
  const rules = policyRulesOfIptables([policy], { nodeName: 'node', family, namespaces: [], pods: [pod] });
  return new IptablesTables(policiesFrame, family, silentLog).apply(rules);
}

const atNodePort = (): Promise<string> => places.tcp('x', '10.95.0.2', 30080);

await places.listen();
const results: Record<string, string> = {};
execFileSync('iptables', ['-P', 'FORWARD', 'DROP']);
await serve();
results['a node port answers'] = await atNodePort();
results['other connections are dropped'] = await places.tcp('x', podIP, 8080);
await deny();
results['a policy written after the Services applies'] = await atNodePort();
await removeIptablesRules(servicesFrame);
await serve();
results['a policy written before the Services applies'] = await atNodePort();
await removeIptablesRules(servicesFrame, policiesFrame);
results['no rule stays after a cleanup'] = String(execFileSync('iptables-save').includes('KUORUM'));
places.end();
process.stdout.write(`${JSON.stringify(results)}\n`);
