/** `network.vxlan` on two machines where Kuorum runs as root, and a third where it runs as an ordinary user. */
import t from 'tap';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { joinBy, longTimeoutsYaml } from '../testing/machine-session.ts';
import { machinesSkipReason, startMachines } from '../testing/test-machines.ts';

const timeout = 1_500_000;
t.setTimeout(timeout);

const server = `require('http').createServer((request, response) => response.end(request.socket.remoteAddress + ' '.repeat(3e6))).listen(80, '0.0.0.0')`;

void t.test('with VXLAN, the kernel forwards pod traffic', { skip: machinesSkipReason(), timeout }, async (t) => {
  const { machines, stop } = await startMachines('a', 'b', 'c');
  t.teardown(stop);
  const { a, b, c } = machines;
  a.isRoot = b.isRoot = true;
  const settings = `replicas: 1\nnodes: {count: 1}\nnetwork: {vxlan: true}\n${longTimeoutsYaml}`;
  for (const machine of [a, b, c]) await machine.ok('cat >cluster.yaml', settings);
  t.match((await c.run('kuorum up --detach')).stderr, /network.vxlan needs root/);
  await c.ok('rm cluster.yaml');
  await a.ok('kuorum up --detach');
  for (const machine of [b, c]) await joinBy(a, machine);

  const addresses: Record<string, string> = {};
  for (const name of ['a', 'b', 'c']) {
    const overrides = shellQuote(JSON.stringify({ spec: { nodeSelector: { 'kuorum.dev/machine': name } } }));
    await a.ok(
      `kubectl run ${name} --image=kuorum.dev/hello --overrides=${overrides} --command -- node -e ${shellQuote(server)}`,
    );
    await a.ok(`kubectl wait --for=condition=Ready --timeout=280s pod/${name}`);
    addresses[name] = await a.ok(`kubectl get pod ${name} -o 'jsonpath={.status.podIP}'`);
  }
  /** Resolves with the client's address as the server sees it. */
  const call = (from: string, to: string): Promise<string> => {
    const client = `fetch('http://${addresses[to]}', { signal: AbortSignal.timeout(10000) }).then((answer) => answer.text()).then(console.log)`;
    return a.until(`kubectl exec ${from} -- node -e ${shellQuote(client)}`, /\d/);
  };
  for (const [from, to] of ['ab', 'ba', 'bc', 'ca'])
    t.equal(await call(from!, to!), addresses[from!], `${from} to ${to}`);

  await b.ok('kuorum pause link');
  t.equal(await call('a', 'b'), addresses['a'], 'packets bypass the paused link process');
  await b.ok('kuorum kill link && kuorum start link');
  b.changeAddress('198.51.100.22');
  t.equal(await call('a', 'b'), addresses['a'], 'still works after b restarts its link and changes its address');

  await b.ok("sed -i 's/vxlan: true/vxlan: false/' cluster.yaml; kuorum down; kuorum up --detach");
  b.firewall('udp dport 6445 drop');
  await a.until("kubectl get pod b -o 'jsonpath={..restartCount} {..ready}'", /[1-9] true/);
  addresses['b'] = await a.ok("kubectl get pod b -o 'jsonpath={.status.podIP}'");
  t.equal(await call('a', 'b'), addresses['a'], 'without VXLAN, packets use the link again');
  for (const machine of [b, a]) await machine.ok('kuorum reset --yes'); // otherwise their cgroups outlive the test
});
