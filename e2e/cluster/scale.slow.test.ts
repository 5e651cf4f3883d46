import { once } from 'node:events';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { Cluster, withChoices } from '../../cluster/cluster.ts';
import { loadState } from '../../cluster/files.ts';
import { eventually } from '../../testing/eventually.ts';
import { startCluster, startKuorum } from '../../testing/local-cluster.ts';
import { converged } from '../testing/outage.ts';
import { strictWriter } from '../testing/writers.ts';

t.setTimeout(1_500_000); // only catches a hang; busy machines are slow

/** Long enough for five replicas on a busy machine. */
const timeouts = { heartbeat: '1s', election: '10s', lease: '60s', nodeGracePeriod: '5m' };
const cluster = await startCluster({ replicas: 1, nodes: 1, settings: { timeouts } });
t.teardown(() => cluster.destroy());

const voters = async (): Promise<number> => (await cluster.run('member', 'list')).match(/ voter /g)?.length ?? 0;
const filesOf = (name: string): string[] =>
  ['', 'pki'].flatMap((folder) => readdirSync(join(cluster.dataDir, folder))).filter((file) => file.startsWith(name));

/** Starts `kuorum scale`, and kills it as soon as its output matches `after`. */
async function interrupt(args: string[], after: RegExp): Promise<void> {
  const child = startKuorum(['scale', ...args, '--data-dir', cluster.dataDir]);
  child.stdout?.on('data', (text: Buffer) => after.test(text.toString()) && child.kill('SIGKILL'));
  const [, signal] = await once(child, 'exit');
  if (signal !== 'SIGKILL') throw new Error(`kuorum scale ended before it printed ${after}`);
}

void t.test('1 → 3 → 5 → 3 replicas without a failed write', async (t) => {
  const writers = ['a', 'b', 'c'].map((name) => strictWriter(cluster.kubeconfig, name, 300));
  t.teardown(() => Promise.allSettled(writers.map((writer) => writer.stop())));
  await cluster.run('scale', '--replicas', '3');
  t.equal(await voters(), 3);
  await cluster.run('scale', '--replicas', '5', '--nodes', '2');
  t.equal(await voters(), 5);
  // these writers also connect to the new replicas
  writers.push(...['d', 'e', 'f', 'g', 'h'].map((name) => strictWriter(cluster.kubeconfig, name, 300)));
  const file = join(cluster.dataDir, 'cluster.yaml');
  writeFileSync(file, JSON.stringify({ timeouts, replicas: 3 }));
  t.match(await cluster.run('up', '--detach', '--file', file), /replica-5 +removed[^]*replica-4 +removed/);
  t.equal(await voters(), 3);
  t.strictSame(filesOf('replica-5'), []);
  await Promise.all(writers.map((writer) => writer.stop()));
  t.strictSame((await Promise.all(writers.map((writer) => writer.faults()))).flat(), []);
});

void t.test('the added replicas accept writes without replica-1, and survive a restart', async (t) => {
  await cluster.run('stop', 'replica-1');
  await cluster.kubectl(['create', 'configmap', 'without-the-first']);
  await cluster.run('down');
  await cluster.run('up', '--detach');
  t.equal((await cluster.until('the replicas have converged', converged)).replicas.length, 3);
});

void t.test('a drain respects disruption budgets', async (t) => {
  const nodesOfPods = () => cluster.kubectl(['get', 'pods', '-o', 'jsonpath={.items[*].spec.nodeName}']);
  await cluster.kubectl(['cordon', 'node-1']);
  await cluster.kubectl(['create', 'deployment', 'web', '--image=nginx', '--replicas=2']);
  await cluster.kubectl(['rollout', 'status', 'deployment/web']);
  await cluster.kubectl(['uncordon', 'node-1']);
  await cluster.kubectl(['create', 'pdb', 'web', '--selector=app=web', '--min-available=2']);
  const refused = await cluster.tryRun('scale', '--nodes', '1', '--drain-timeout', '5');
  t.equal(refused.code, 1);
  t.match(refused.stderr, /node-2 could not be drained[^]*default\/web-\S+: The disruption budget web/);
  t.equal(await nodesOfPods(), 'node-2 node-2');
  t.notMatch(await cluster.kubectl(['get', 'nodes']), /SchedulingDisabled/);

  await interrupt(['--nodes', '1'], /waiting to evict/);
  await cluster.run('up', '--detach');
  t.notMatch(await cluster.kubectl(['get', 'nodes']), /SchedulingDisabled/, '`up` leaves no node cordoned');

  await cluster.kubectl(['patch', 'pdb', 'web', '--type=merge', '-p', '{"spec":{"minAvailable":1}}']);
  t.match(await cluster.run('scale', '--nodes', '1'), /evicted default\/web-[^]*node-2 +drained/);
  await eventually('the pods have moved', async () => (await nodesOfPods()) === 'node-1 node-1');
  t.equal(await cluster.kubectl(['get', 'nodes', '-o', 'name']), 'node/node-1\n');
});

void t.test('an interrupted `kuorum scale` can be reverted, or finished by `up` (even after `down`)', async (t) => {
  await interrupt(['--replicas', '1'], /replica-3 +removed/);
  await cluster.run('down');
  await cluster.run('up', '--detach');
  t.equal(await voters(), 1);
  await interrupt(['--replicas', '3'], /replica-2 +learner/);
  await cluster.run('scale', '--replicas', '1');
  t.notMatch(await cluster.run('member', 'list'), /replica-2|learner/);
  await interrupt(['--replicas', '3'], /replica-3 +learner/);
  await cluster.run('up', '--detach');
  t.equal(await voters(), 3);
});

void t.test('a scaled-up cluster can be restored from a snapshot, and scaled down while stopped', async (t) => {
  const file = join(t.testdir(), 'backup.db');
  await cluster.run('snapshot', 'save', file);
  await cluster.run('down');
  await cluster.run('restore', file);
  await cluster.run('scale', '--replicas', '1');
  t.strictSame(
    (await cluster.status()).replicas.map(({ state }) => state),
    ['stopped'],
  );
  await cluster.run('up', '--detach');
  t.match(await cluster.kubectl(['get', 'configmap', 'without-the-first']), /without-the-first/);
});

void t.test('a failure after the promotion leaves the new voters running', async (t) => {
  const layout = loadState(cluster.dataDir);
  const plan = await Cluster.plan({ config: withChoices(layout.config, { replicas: 3 }, 'flags', false) }, () => {});
  const abort = new AbortController();
  const progress = (_: string, what: string): void => void (what === 'joined' && abort.abort(new Error('a fault')));
  await t.rejects(new Cluster(layout).run(plan, { progress, signal: abort.signal }), /a fault/);
  t.equal(await voters(), 3);
});
