import { spawn } from 'node:child_process';
import { closeSync, openSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { hasProc, processStateOf } from '../base/system/process-table.ts';
import { Cluster } from './local-cluster.ts';
import { setReplicaRole } from './members/replica-roles.ts';
import { parseClusterConfig } from './state/config/cluster-config.ts';
import { saveState } from './state/layout/state.ts';

void t.test('a signal to a removed replica advises `member add`', async (t) => {
  const cluster = new Cluster(saveState({ ...parseClusterConfig('', 'c'), dataDir: t.testdir() }));
  setReplicaRole(cluster.layout, 'replica-3', 'removed');
  for (const action of ['kill', 'pause', 'resume'] as const) {
    await t.rejects(cluster[action]('replica-3'), { message: /`kuorum member add replica-3`/ });
    await t.rejects(cluster[action]('replica-2'), { message: /`kuorum start replica-2`/ });
  }
});

void t.test('stopping a cluster ends its namespaces, even if run/ is deleted', { skip: !hasProc }, async (t) => {
  const dir = t.testdir({ own: { run: { ground: {} } }, other: { run: { ground: {} } } });
  const [own, other] = ['own', 'other'].map((name) => {
    const log = openSync(join(dir, name, 'run', 'ground', 'log'), 'a');
    const init = spawn('sleep', ['600'], { stdio: ['ignore', log, log] });
    t.teardown(() => void init.kill('SIGKILL'));
    closeSync(log);
    rmSync(join(dir, name, 'run'), { recursive: true });
    return init.pid!;
  });
  const cluster = new Cluster(saveState({ ...parseClusterConfig('', 'c'), dataDir: join(dir, 'own') }));
  await cluster.stop(['front']);
  t.not(processStateOf(own!), 'gone', 'stopping one component leaves them');
  await cluster.stop();
  t.equal(processStateOf(own!), 'gone');
  t.not(processStateOf(other!), 'gone');
});

void t.test('a node of a stopped fleet neither starts nor resumes alone', async (t) => {
  const cluster = new Cluster(saveState({ ...parseClusterConfig('nodes: {count: 60}', 'c'), dataDir: t.testdir() }));
  for (const action of ['startComponent', 'resume'] as const)
    await t.rejects(cluster[action]('node-3'), { message: /which is stopped\. Run `kuorum start nodes`$/ });
});
