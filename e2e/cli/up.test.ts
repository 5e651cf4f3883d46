import { existsSync, readFileSync, readdirSync, rmSync, lstatSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { parse } from 'yaml';
import type { ClusterStatus } from '../../cluster/cluster.ts';
import { noteEnd, stateOf } from '../../cluster/processes/processes.ts';
import { loadState } from '../../cluster/state/layout/state.ts';
import { processStateOf } from '../../base/system/process-table.ts';
import { eventually } from '../../testing/eventually.ts';
import { kuorum, placeCluster, type LocalCluster } from '../../testing/local-cluster.ts';
import { converged } from '../testing/outage.ts';
import { LoggedProcess } from '../../testing/logged-process.ts';
import { sleep } from '../../base/clock.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const configMaps = '/api/v1/namespaces/default/configmaps';

const pidsOf = (status: ClusterStatus): number[] =>
  [status.front, ...status.replicas, ...status.nodes].flatMap(({ pid }) => pid ?? []);

/** the processes that are still alive */
const leftOf = (pids: readonly number[]): number[] => pids.filter((pid) => processStateOf(pid) !== 'gone');

async function write(cluster: LocalCluster, name: string): Promise<number> {
  const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } };
  return (await cluster.request('POST', configMaps, { body })).status;
}

const exists = async (cluster: LocalCluster, name: string): Promise<boolean> =>
  (await cluster.request('GET', `${configMaps}/${name}`)).status === 200;

/** Returns the steps of `kuorum up --dry-run`, and checks that no file in `folder` has changed. */
async function dryRun(t: Test, args: readonly string[], folder: string): Promise<string> {
  const files = (): unknown[] =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => [
      name,
      lstatSync(join(folder, name)).mtimeMs,
    ]);
  const before = files();
  const { code, stdout } = await kuorum([...args, '--dry-run']);
  t.strictSame([code, files()], [0, before], 'a dry run changes no file');
  return stdout;
}

function checkStatusFields(t: Test, status: ClusterStatus, dataDir: string): void {
  t.match(status, {
    name: /^kuorum$/,
    dataDir,
    kubeconfig: join(dataDir, 'kubeconfig'),
    server: /^https:\/\/127\.0\.0\.1:\d+$/,
    front: { name: /^front$/, state: /^running$/, pid: Number, residentBytes: Number },
    lastLeaderChange: { at: /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/, term: Number, leader: /^replica-\d$/, reason: /./ },
    leaders: { 'kube-controller-manager': /^replica-\d/, 'kube-scheduler': /^replica-\d/ },
    nodes: [{ name: /^node-1$/, state: /^running$/, pid: Number, ready: 'True', runtime: /./ }],
  });
  for (const replica of status.replicas) {
    t.match(replica, {
      name: /^replica-\d$/,
      state: /^running$/,
      pid: Number,
      residentBytes: Number,
      health: 'healthy',
      problems: { length: 0 },
      apiReady: true,
      role: /^(leader|follower)$/,
      term: Number,
      revision: Number,
      appliedIndex: Number,
      dbSizeBytes: Number,
      hash: Number,
    });
  }
}

void t.test('`up`, `down` and `reset` start, stop and delete a cluster', async (t) => {
  const cluster = await placeCluster(1);
  t.teardown(() => cluster.destroy());
  const { dataDir, kubeconfig } = cluster;
  const size = ['--replicas', '1', '--nodes', '1', '--runtime', 'simulated'];
  const upArguments = ['up', ...size, '--port', `${cluster.port}`, '--data-dir', dataDir];

  await t.test(
    '`up` prints each component, the kubeconfig path and three commands to try; Ctrl-C stops every process',
    async (t) => {
      t.match(await dryRun(t, upArguments, dataDir), /1\. save the settings of a new cluster\n[^]* start replica-1\n/);
      const up = new LoggedProcess('kuorum', upArguments);
      t.teardown(up.stop);
      await up.printed(/replicas 1\/1.*leader replica-1.*nodes 1\/1 ready/);
      for (const component of ['replica-1', 'balancer', 'node-1'])
        t.match(up.log(), new RegExp(`✓ ${component} +ready +\\d+\\.\\d\\d s\n`));
      t.match(up.log(), `kubeconfig: ${kubeconfig}\n`);
      t.equal(up.log().match(/^ {2}(kubectl|npx kuorum) .*$/gm)?.length, 3, 'three commands to try');
      const status = await cluster.until('the cluster is healthy', converged);
      t.equal(await write(cluster, 'before-ctrl-c'), 201);

      const again = await kuorum(upArguments);
      t.equal(again.code, 0, 'a second `up` waits for the cluster and leaves it running');
      t.match(again.stdout, /✓ replica-1 +was running[^]*The cluster was already running and stays up/);
      t.strictSame(pidsOf(await cluster.status()), pidsOf(status), 'a second `up` restarts no process');

      t.equal(await up.exit('SIGINT'), 0);
      t.match(up.log(), /SIGINT: stopping\nStopped\. The data is kept/);
      t.strictSame(leftOf(pidsOf(status)), [], 'no process is left');
      const stopped = await cluster.status();
      t.ok(stopped.replicas.every(({ state, health }) => state === 'stopped' && health === 'stopped'));
      t.equal(stopped.leaders, null);
    },
  );

  for (const { flags, code } of [
    { flags: [], code: 0 },
    { flags: ['--detach'], code: 130 },
  ]) {
    await t.test(`Ctrl-C during the start stops all started processes, and exits with ${code}`, async (t) => {
      const up = new LoggedProcess('kuorum', [...upArguments, ...flags]);
      t.teardown(up.stop);
      for (let states = ''; !states.includes('running'); states = JSON.stringify(await cluster.status()))
        await sleep(10);
      const pids = pidsOf(await cluster.status());
      t.equal(await up.exit('SIGINT'), code);
      t.strictSame(leftOf(pids), []);
      t.strictSame(pidsOf(await cluster.status()), []);
    });
  }

  await t.test('Ctrl-C during `scale` stops a cluster that was started only for the change', async (t) => {
    const scale = new LoggedProcess('kuorum', ['scale', '--nodes', '1', '--data-dir', dataDir]);
    t.teardown(scale.stop);
    while (stateOf(loadState(dataDir), 'replica-1').pid === undefined) await sleep(10);
    t.equal(await scale.exit('SIGINT'), 130);
    t.match(scale.log(), /Run the same command again/);
    t.strictSame(pidsOf(await cluster.status()), []);
  });

  await t.test('a change continues if its output is closed, as in `kuorum scale | head -1`', async (t) => {
    const scale = new LoggedProcess('kuorum', ['scale', '--nodes', '1', '--data-dir', dataDir]);
    t.teardown(() => cluster.run('down'));
    await scale.printed(/The cluster is stopped/);
    scale.child.stdout?.destroy();
    t.equal(await scale.exit(), 0);
    t.strictSame(pidsOf(await cluster.status()), []);
  });

  await t.test('`up` in the foreground exits when another command stops the cluster', async (t) => {
    const up = new LoggedProcess('kuorum', upArguments);
    t.teardown(up.stop);
    await up.printed(/replicas 1\/1/);
    await cluster.run('down');
    t.equal(await up.exit(), 0);
    t.match(up.log(), /The cluster was stopped by another command/);
  });

  await t.test('a later `up` keeps the data, and reuses the flags of the first `up`', async (t) => {
    const edited = await dryRun(t, ['up', '--data-dir', dataDir, '--nodes', '2'], dataDir);
    t.match(edited, /save the changed settings: nodes\.count\n.* make 2 certificates: node-2, node-2-server\n/);
    await cluster.run('up', '--detach');
    t.ok(await exists(cluster, 'before-ctrl-c'));
    t.strictSame(
      (await cluster.status()).nodes.map(({ name }) => name),
      ['node-1'],
    );
  });

  await t.test('the status has every field', async (t) => {
    const hasLeaders = ({ leaders }: ClusterStatus): boolean =>
      leaders !== null && Object.values(leaders).every((holder) => holder !== '');
    const isWell = (s: ClusterStatus): boolean => converged(s) && hasLeaders(s) && s.nodes[0]?.ready === 'True';
    await cluster.until('the cluster is healthy', isWell);
    checkStatusFields(t, JSON.parse(await cluster.run('status', '-o', 'json')) as ClusterStatus, dataDir);
  });

  await t.test('`up` starts only stopped components', async (t) => {
    const before = await cluster.status();
    await cluster.run('stop', 'node-1');
    const stopped = await cluster.status();
    t.equal(stopped.nodes[0]?.stopReason, 'stopped by a command');
    t.equal(stopped.front.stopReason, null);
    const said = await cluster.run('up', '--detach');
    for (const what of [/replica-1 +was running/, /node-1 +ready/]) t.match(said, what);
    const after = await cluster.until('the cluster is healthy', converged);
    const kept = (s: ClusterStatus): unknown[] => [s.front.pid, s.replicas[0]?.pid];
    t.strictSame(kept(after), kept(before));
    t.ok(after.nodes[0]?.pid !== before.nodes[0]?.pid, 'the node is a new process');
    await cluster.run('kill', 'node-1');
    t.equal((await cluster.status()).nodes[0]?.stopReason, 'killed with `kuorum kill`');
    await cluster.run('start', 'node-1');
  });

  await t.test('`up` and `start` restart a component whose stop was interrupted', async (t) => {
    const layout = loadState(dataDir);
    for (const command of [
      ['up', '--detach'],
      ['start', 'node-1'],
    ]) {
      const { pid } = stateOf(layout, 'node-1');
      await cluster.run('pause', 'node-1'); // so that the node is still stopping when the command begins
      noteEnd(layout, 'node-1', { isStopping: true });
      process.kill(pid!, 'SIGTERM');
      t.match(await cluster.run('status'), /^node-1 .* stopping /m);
      t.match(await cluster.run(...command), /node-1 +ready/);
      t.strictSame(leftOf([pid!]), []);
    }
  });

  await t.test('the commands kubeconfig, logs and status print their output', async (t) => {
    t.equal(await cluster.run('kubeconfig', '--path'), `${kubeconfig}\n`);
    t.match(parse(await cluster.run('kubeconfig')), {
      kind: /^Config$/,
      'current-context': 'kuorum',
      clusters: [{ cluster: { server: `https://127.0.0.1:${cluster.port}` } }],
    });
    for (const component of ['replica-1', 'front', 'node-1']) {
      const lines = (await cluster.run('logs', component, '--tail', '2')).trimEnd().split('\n');
      t.ok(
        lines.length <= 2 && lines.every((line) => typeof JSON.parse(line) === 'object'),
        `${component}: JSON lines`,
      );
    }
    const text = /replica-1 +healthy +leader[^]*node-1 +True[^]*Last leader change: /;
    await eventually('status shows a healthy cluster', async () => text.test(await cluster.run('status')));
  });

  await t.test('`down` stops every process, and the next `up` finds the data', async (t) => {
    const pids = pidsOf(await cluster.status());
    t.match(await cluster.run('down'), /stopped; its data is kept/);
    t.strictSame(leftOf(pids), []);
    t.match(await cluster.run('down'), /stopped/, 'a second `down` is not an error');
    await cluster.run('up', '--detach');
    t.ok(await exists(cluster, 'before-ctrl-c'));
  });

  await t.test('reset deletes only a folder that holds a cluster', async (t) => {
    const pids = pidsOf(await cluster.status());
    t.match(await cluster.run('reset'), /Deleted .* and all its data/);
    t.strictSame(leftOf(pids), []);
    t.notOk(existsSync(dataDir));
    const again = await cluster.tryRun('reset');
    t.equal(again.code, 1);
    t.match(again.stderr, /^kuorum: no cluster in /);
    rmSync(dataDir, { recursive: true, force: true });
  });
});

void t.test('docs/reference/cli.md names every field of status -o json', (t) => {
  const documented = readFileSync('docs/reference/cli.md', 'utf8');
  const source = readFileSync('cluster/members/status/cluster-status.ts', 'utf8');
  const fields = [...source.matchAll(/^ {2}readonly (\w+): /gm)].map((match) => match[1] ?? '');
  t.ok(fields.length > 20);
  t.strictSame(
    fields.filter((field) => !documented.includes(`"${field}"`) && field !== 'nodes'),
    [],
  );
  t.end();
});
