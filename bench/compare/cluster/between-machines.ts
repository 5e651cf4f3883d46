/**
 * Compares the network speed between two machines with that between pods on them. Also measures how long writes
 * stall when the leader's machine drops off the network. The three machines are simulated with Linux namespaces, so
 * they share the host's cores.
 *
 *   npm run bench -- machines [--vxlan] [--seconds 5] [--turns 5]
 */
import { rmSync } from 'node:fs';
import { scriptFlags } from '../../../base/testing/script-flags.ts';
import { sleep } from '../../../base/clock.ts';
import { shellQuote } from '../../../base/text/shell-quote.ts';
import type { ClusterStatus } from '../../../cluster/cluster.ts';
import { joinBy } from '../../../e2e/testing/machine-session.ts';
import { startMachines } from '../../../e2e/testing/test-machines.ts';

const { values: flags } = scriptFlags(import.meta.url, {
  options: {
    vxlan: { type: 'boolean', default: false },
    seconds: { type: 'string', default: '5' },
    turns: { type: 'string', default: '5' },
  },
});
const durationMs = Number(flags.seconds) * 1000;

/** Port 5001 echoes. Port 5002 answers with the number of bytes that it has received. */
const server = `const { createServer } = require('net');
createServer({ noDelay: true }, (socket) => socket.pipe(socket)).listen(5001);
createServer({ allowHalfOpen: true }, (socket) => {
  socket.resume().on('end', () => socket.end(String(socket.bytesRead)));
}).listen(5002);`;

const client = (host: string): string => `const { connect } = require('net'), { once } = require('events');
(async () => {
  const echo = connect({ host: '${host}', port: 5001, noDelay: true }), trips = [];
  for (let i = 0, at; i < 500; i++, trips.push(performance.now() - at)) {
    at = performance.now();
    echo.write('x');
    await once(echo, 'data');
  }
  const sink = connect(5002, '${host}'), block = Buffer.alloc(1 << 20), from = performance.now();
  while (performance.now() - from < ${durationMs}) if (!sink.write(block)) await once(sink, 'drain');
  const bytes = Number(String((await once(sink.end(), 'data'))[0]));
  const roundTripUs = trips.sort((a, b) => a - b)[250] * 1000;
  console.log(JSON.stringify({ 'Mbit/s': Math.round(bytes / 125 / (performance.now() - from)), 'round trip, µs': Math.round(roundTripUs) }));
  process.exit();
})();`;

/** A program that writes through its machine's balancer, and prints the longest gap between acknowledged writes. */
const writer = `const { request, Agent } = require('https'), { readFileSync } = require('fs');
const pki = (name) => readFileSync(require('path').join(require('fs').realpathSync('.kuorum/kubeconfig'), '../pki', name));
const agent = new Agent({ keepAlive: true, ca: pki('ca.crt'), cert: pki('admin.crt'), key: pki('admin.key') });
const to = { agent, host: '127.0.0.1', port: 6443, method: 'POST', path: '/api/v1/namespaces/default/configmaps', headers: { 'content-type': 'application/json' } };
const write = () => new Promise((done) =>
  request(to, (answer) => done(answer.resume().statusCode === 201)).on('error', () => done(false)).end('{"metadata":{"generateName":"w-"}}'));
(async () => {
  while (!(await write()));
  require('fs').writeFileSync('writes', '');
  let last = performance.now();
  let longest = 0;
  for (const end = last + 6000; last < end; await new Promise((done) => setTimeout(done, 10))) {
    if (!(await write())) continue;
    longest = Math.max(longest, performance.now() - last);
    last = performance.now();
  }
  console.log(Math.round(longest));
  process.exit();
})();`;

const { machines, folder, stop } = await startMachines('a', 'b', 'c');
process.on('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 })); // it is not in TMPDIR
const { a, b, c } = machines;
const status = async (): Promise<ClusterStatus> => JSON.parse(await a.ok('kuorum status -o json')) as ClusterStatus;
const term = async (): Promise<number> => Math.max(...(await status()).replicas.map((each) => each.term ?? 0));

async function startPod(name: string, machine: string): Promise<string> {
  const overrides = JSON.stringify({ spec: { nodeSelector: { 'kuorum.dev/machine': machine } } });
  await a.ok(
    `kubectl run ${name} --image=kuorum.dev/hello --overrides='${overrides}' --command -- node -e ${shellQuote(server)}`,
  );
  await a.ok(`kubectl wait --for=condition=Ready --timeout=280s pod/${name}`);
  return a.ok(`kubectl get pod ${name} -o 'jsonpath={.status.podIP}'`);
}

async function pauseOfSilence(): Promise<number> {
  await a.until('kuorum status', /survives the loss of any/);
  const now = await status();
  const leader = now.replicas.find(({ role }) => role === 'leader')?.name ?? '';
  const silent =
    [a, b, c].find(({ name }) => now.machines?.find((each) => each.name === name)?.replicas.includes(leader)) ?? a;
  const other = silent === a ? b : a;
  const writing = other.ok(`node -e ${shellQuote(writer)}`);
  await other.ok('until rm writes 2>/dev/null; do sleep 0.2; done');
  await sleep(1000);
  silent.silence();
  return Number(await writing.finally(() => silent.reconnect()));
}

try {
  for (const machine of flags.vxlan ? [b, c] : []) {
    machine.isRoot = true;
    await machine.ok('cat >cluster.yaml', 'network: {vxlan: true}');
  }
  await a.ok('kuorum up --detach --replicas 1 --nodes 0');
  for (const machine of [b, c]) await joinBy(a, machine, '--replica');
  await startPod('near', 'b');
  const far = await startPod('far', 'c');
  await c.ok(`node -e ${shellQuote(server)} >/dev/null 2>&1 & until ss -ltn | grep -q :5002; do sleep 0.2; done`);
  const bare: unknown = JSON.parse(await b.ok(`node -e ${shellQuote(client(c.address))}`));
  const before = await term();
  const pods: unknown = JSON.parse(await b.ok(`kubectl exec near -- node -e ${shellQuote(client(far))}`));
  const elections = (await term()) - before;
  const ways = { 'between the machines': bare, 'between their pods': pods };
  console.table(ways);
  console.log(`elections while the pods sent data: ${elections}`);
  const pausesMs: number[] = [];
  for (let turn = 0; turn < Number(flags.turns); turn++) pausesMs.push(await pauseOfSilence());
  console.log(`pause of writes when the leader's machine goes silent, ms: ${pausesMs.join(', ')}`);
} finally {
  await stop();
}
process.exit(0);
