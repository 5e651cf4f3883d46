import { existsSync, readdirSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import type { ClusterStatus } from '../../cluster/cluster.ts';
import { StoreAdmin } from '../../cluster/members/store-admin.ts';
import { loadState } from '../../cluster/state/layout/state.ts';
import { alarmAction, alarmKind } from '../../store/etcd/state-machine/alarms.ts';
import { placeCluster } from '../../testing/local-cluster.ts';
import { converged, faultLeader } from '../testing/outage.ts';
import { countingWriter } from '../testing/writers.ts';
import { LoggedProcess } from '../../testing/logged-process.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

const cluster = await placeCluster(3);
t.teardown(() => cluster.destroy());
const configMaps = '/api/v1/namespaces/default/configmaps';

const exists = async (name: string): Promise<boolean> =>
  (await cluster.request('GET', `${configMaps}/${name}`)).status === 200;

/** The running components, such as `replica-1 front`. */
const runningOf = ({ replicas, front, nodes }: ClusterStatus): string =>
  [...replicas, front, ...nodes]
    .filter(({ state }) => state === 'running')
    .map(({ name }) => name)
    .join(' ');

/** All processes that write into the cluster's logs. */
const processes = (): string[] =>
  readdirSync('/proc').filter((pid) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/1`).startsWith(join(cluster.dataDir, 'logs'));
    } catch {
      return false; // the entry is not a process, or the process has just exited
    }
  });

void t.test('two concurrent `up` commands start only one cluster', async (t) => {
  const up = [
    'up',
    '--detach',
    '--replicas',
    '3',
    '--nodes',
    '2',
    '--port',
    `${cluster.port}`,
    '--runtime',
    'simulated',
  ];
  const outcomes = await Promise.all([cluster.tryRun(...up), cluster.tryRun(...up)]);
  t.match(outcomes, [{ code: 0 }, { code: 0 }]);
  t.equal(outcomes.filter(({ stdout }) => /replica-1 +was running/.test(stdout)).length, 1);
  const status = await cluster.until('the replicas have converged', converged);
  if (existsSync('/proc/self/fd')) t.equal(processes().length, 6, 'no orphaned processes');
  t.equal(runningOf(status), 'replica-1 replica-2 replica-3 front node-1 node-2');
});

void t.test('writes continue after the leader is killed or paused, and none is lost', async (t) => {
  const writer = countingWriter(cluster.kubeconfig, 'counter');
  t.teardown(() => Promise.allSettled([writer.stop()]));
  await cluster.run('start', (await faultLeader(cluster, 'kill', [writer])).replica);
  await cluster.until('the replicas have converged', converged);
  await cluster.run('resume', (await faultLeader(cluster, 'pause', [writer])).replica);
  await cluster.until('the replicas have converged', converged);
  await writer.stop();
  t.strictSame(await writer.faults(), []);
});

void t.test('`up` with a lower node count stops the surplus nodes, and restarts a killed replica', async (t) => {
  await cluster.run('kill', 'replica-3');
  await cluster.run('up', '--detach', '--nodes', '1');
  t.equal(runningOf(await cluster.status()), 'replica-1 replica-2 replica-3 front node-1');
  if (existsSync('/proc/self/fd')) t.equal(processes().length, 5, 'the process of node-2 has exited');
});

async function damageLog(replicas = ['replica-2']): Promise<void> {
  await cluster.run('down');
  for (const folder of replicas.map((replica) => join(cluster.dataDir, replica, 'raft', 'wal'))) {
    for (const name of readdirSync(folder)) writeFileSync(join(folder, name), 'not a log');
  }
}

void t.test('`up` heals a damaged replica, and both `status` and an Event report that', async (t) => {
  await cluster.kubectl(['create', 'configmap', 'kept']);
  await damageLog();
  t.match(await cluster.run('up', '--detach'), /replica-2 +healed/);
  const told = /replica-2 joined as a new member, because .* is corrupt at byte 0\. Its old data is in .*\.damaged-/;
  t.match(await cluster.run('status'), told);
  t.match(await cluster.kubectl(['get', 'events', '--field-selector', 'reason=ReplicaHealed']), told);
  await cluster.until('the replicas have converged', converged);
});

void t.test('`status`, `doctor` and `why` name the cure for the alarm CORRUPT, and it works', async (t) => {
  const admin = new StoreAdmin(loadState(cluster.dataDir));
  const { ID } = (await admin.list()).find(({ name }) => name === 'replica-2')!;
  await admin.call('Maintenance/Alarm', { action: alarmAction.activate, memberID: ID, alarm: alarmKind.corrupt });
  for (const command of ['status', 'doctor', 'why'])
    t.match((await cluster.tryRun(command)).stdout, /all writes fail[^]*`kuorum replace replica-2`/, command);
  for (const words of ['replace replica-3', 'replace replica-3 --dry-run', 'scale --replicas 1'])
    t.match((await cluster.tryRun(...words.split(' '))).stderr, '`kuorum replace replica-2`', words);
  t.equal(loadState(cluster.dataDir).config.replicas, 3, 'the refused change is not left pending');
  await cluster.run('stop', 'replica-1');
  await cluster.run('start', 'replica-1');
  await cluster.run('replace', 'replica-2');
  t.match(await cluster.kubectl(['create', 'configmap', 'after-alarm']), /created/);
});

void t.test('without healing, a replica that cannot start does not stop the others', async (t) => {
  await damageLog();
  const file = join(t.testdir(), 'cluster.yaml');
  writeFileSync(file, `healReplicas: false\nport: ${cluster.port}\nnodes: { count: 1, runtime: simulated }\n`);
  const outcome = await cluster.tryRun('up', '--detach', '--file', file);
  t.equal(outcome.code, 1);
  t.comment(outcome.stderr);
  t.match(outcome.stderr, /^kuorum: the cluster is up, but some components failed:\n {2}replica-2 could not start: /m);
  t.match(outcome.stderr, /`kuorum replace replica-2`/);
  const status = await cluster.status();
  t.equal(runningOf(status), 'replica-1 replica-3 front node-1');
  t.match(status.replicas[1], { stopReason: /^ended by itself: replica-2 could not start: .* is corrupt/ });
  const advice = await cluster.run('status');
  t.match(advice, /run `kuorum replace replica-2`/);
  t.notMatch(advice, /kuorum start/);
  t.ok(await exists('kept'));
});

void t.test('without healing, `up` does not start a replica that lost its data', async (t) => {
  await cluster.run('down');
  rmSync(join(cluster.dataDir, 'replica-2'), { recursive: true });
  const lost = /replica-2 was not started, because it has lost its data .*`kuorum replace replica-2`/;
  const up = new LoggedProcess('kuorum', ['up', '--data-dir', cluster.dataDir]);
  t.teardown(up.stop);
  await up.printed(/replicas 2\/3/);
  t.match(up.log(), /The cluster is up, but some components failed:/);
  t.match(up.log(), lost);
  t.match(await cluster.tryRun('start', 'replica-2'), { code: 1, stderr: lost });
  await cluster.run('replace', 'replica-2'); // while `up` is still running
  await cluster.until('the replicas have converged', converged);
  t.equal(await up.exit('SIGINT'), 0);
  t.equal(runningOf(await cluster.status()), '');
});

void t.test('`up` starts nothing when a majority lost its data', async (t) => {
  for (const name of ['replica-1', 'replica-3']) rmSync(join(cluster.dataDir, name), { recursive: true });
  for (const command of [
    ['up', '--detach'],
    ['start', 'replica-1'],
  ]) {
    const outcome = await cluster.tryRun(...command);
    t.match(outcome, {
      code: 1,
      stderr: /2 of 3 replicas \(replica-1, replica-3\) .* lost their data.*`kuorum recover`/,
    });
  }
  t.equal(runningOf(await cluster.status()), '');
  await cluster.run('recover', '--yes');
  await cluster.run('up', '--detach');
  await cluster.until('the replicas have converged', converged);
  t.ok(await exists('kept'));
});

void t.test('`up` and `status` suggest `kuorum recover` when a majority is damaged', async (t) => {
  await damageLog(['replica-1', 'replica-2']);
  const { stderr } = await cluster.tryRun('up', '--detach');
  t.match(stderr, /replica-1 is damaged: .* is corrupt at byte 0\nreplica-2 is damaged: .*\n.*`kuorum recover`/);
  t.notMatch(stderr, /remove|replace /);
  t.match(await cluster.run('status'), /majority of intact replicas.* run `kuorum recover`/);
});

void t.test('reset deletes the cluster and keeps other files in its folder', async (t) => {
  const notes = join(cluster.dataDir, 'notes.txt');
  writeFileSync(notes, 'mine');
  writeFileSync(join(cluster.dataDir, 'cluster.json'), 'damaged');
  t.match(await cluster.tryRun('status'), {
    code: 1,
    stderr: /cluster.json is damaged .*delete it and run `kuorum up`/,
  });
  t.match(await cluster.run('reset'), /Deleted .* and all its data in .*notes\.txt/);
  t.ok(existsSync(notes));
  t.notOk(existsSync(join(cluster.dataDir, 'replica-1')) || existsSync(join(cluster.dataDir, 'cluster.json')));
});
