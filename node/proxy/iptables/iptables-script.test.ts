import t from 'tap';
import { shuffled } from '../../../base/testing/shuffled.ts';
import { iptablesRules, servicesFrame } from './iptables-rules.ts';
import { hookLines, noRules, readSaved, restoreScript, type IptablesRules } from './iptables-script.ts';

const view = { nodeName: 'n', zone: '', podCidrs: ['10.244.0.0/16'], isSimulated: () => false };
const rulesOf = (...names: readonly string[]): IptablesRules =>
  iptablesRules(
    names.map((name, i) => ({
      metadata: { namespace: 'x', name },
      spec: { clusterIP: `10.96.0.${i + 1}`, ports: [{ port: 80, nodePort: 30_000 + i }] },
    })),
    () => [{ addressType: 'IPv4', ports: [{ name: '', port: 8080 }], endpoints: [{ addresses: ['10.244.1.3'] }] }],
    { family: 'IPv4', view },
  );

/** Applies a script as iptables-restore does. Throws if a rule points to a chain that does not exist. */
function apply(script: string, chains: Map<string, string[]>): void {
  let table = '';
  for (const line of script.split('\n')) {
    const [verb = '', name = '', ...rest] = line.split(' ');
    if (verb.startsWith('*')) table = verb;
    else if (verb.startsWith(':')) chains.set(`${table} ${verb.slice(1)}`, []);
    else if (verb === '-X') chains.delete(`${table} ${name}`);
    else if (verb === '-A') {
      const target = rest[rest.indexOf('-j') + 1] ?? '';
      if (target.startsWith('KUORUM') && !chains.has(`${table} ${target}`)) throw new Error(`${line}: no such chain`);
      chains.get(`${table} ${name}`)?.push(rest.join(' '));
    }
  }
}

void t.test('restoreScript turns the old rules into the new ones, and never refers to a missing chain', (t) => {
  for (const bytesMax of [200, 100_000]) {
    const chains = new Map<string, string[]>();
    const first = rulesOf('a', 'b', 'c');
    const second = rulesOf('a', 'd');
    apply(restoreScript(noRules, first, {}, bytesMax), chains);
    apply(restoreScript(first, second, {}, bytesMax), chains);
    const fresh = new Map<string, string[]>();
    apply(restoreScript(noRules, second, {}, bytesMax), fresh);
    t.strictSame(Object.fromEntries(chains), Object.fromEntries(fresh));
  }
  t.equal(restoreScript(rulesOf('a'), rulesOf('a'), {}, 1_000), '', 'unchanged rules give an empty script');
  t.end();
});

void t.test('readSaved finds the chains and hooks of an earlier process, so that a script can remove them', (t) => {
  const saved = '*nat\n:PREROUTING ACCEPT [0:0]\n:KUORUM-SVC - [0:0]\n-A PREROUTING -j KUORUM-SVC\nCOMMIT\n';
  const { rules, hooked } = readSaved(saved, servicesFrame);
  t.notOk(hookLines('-I', servicesFrame, hooked)['nat']?.includes('-I PREROUTING -j KUORUM-SVC'));
  t.equal(
    restoreScript(rules, noRules, hookLines('-D', servicesFrame, hooked), 1_000),
    '*nat\n-D PREROUTING -j KUORUM-SVC\n:KUORUM-SVC - [0:0]\n-X KUORUM-SVC\nCOMMIT\n',
  );
  t.end();
});

void t.test('restoreScript removes more chains than a call can have arguments', (t) => {
  const nat = new Map(Array.from({ length: 70_000 }, (_, i) => [`KUORUM-${i}`, []]));
  t.ok(restoreScript({ ...noRules, nat }, noRules, {}, Infinity).endsWith('-X KUORUM-69999\nCOMMIT\n'));
  t.end();
});

void t.test('the rules do not depend on the order of Services, even if they claim the same address', async (t) => {
  const services = Array.from({ length: 40 }, (_, i) => ({
    metadata: { namespace: 'x', name: `s${i}` },
    spec: { clusterIP: `10.96.0.${i + 1}`, externalIPs: ['192.0.2.1'], ports: [{ port: 80 }] },
  }));
  const slices = [{ addressType: 'IPv4', ports: [{ port: 8080 }], endpoints: [{ addresses: ['10.244.1.3'] }] }];
  const rules = (seed: number) => iptablesRules(shuffled(services, seed), () => slices, { family: 'IPv4', view });
  for (let seed = 1; seed <= 5; seed++) t.equal(restoreScript(rules(0), rules(seed), {}, Infinity), '', `seed ${seed}`);
});
