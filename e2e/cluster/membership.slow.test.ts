import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { startCluster } from '../../testing/local-cluster.ts';
import { converged } from '../testing/outage.ts';
import { countingWriter } from '../testing/writers.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

const cluster = await startCluster({ replicas: 3, nodes: 0, settings: { healReplicas: false } });
t.teardown(() => cluster.destroy());

const replicaDir = (name: string): string => join(cluster.dataDir, name);
const asideOf = (name: string): string[] => readdirSync(cluster.dataDir).filter((file) => file.startsWith(`${name}.`));

void t.test('replicas are replaced, removed and added while a client keeps writing', async (t) => {
  const counting = countingWriter(cluster.kubeconfig, 'counter');
  t.teardown(() => Promise.allSettled([counting.stop()]));

  await t.test('a replica that lost its disk cannot start, but can be replaced', async (t) => {
    await cluster.run('kill', 'replica-2');
    rmSync(replicaDir('replica-2'), { recursive: true });
    const refused = await cluster.tryRun('start', 'replica-2');
    t.equal(refused.code, 1);
    t.match(refused.stderr, /replica-2 was not started, because it has lost its data .*`kuorum replace replica-2`/);
    t.match(await cluster.run('replace', 'replica-2'), /replica-2 replaced; ready after/);
    await cluster.until('the replicas have converged', converged);
    t.strictSame(asideOf('replica-2'), [], 'the old member’s data is deleted');
    t.equal((await cluster.run('member', 'list')).match(/voter/g)?.length, 3);
  });

  await t.test('the leader is replaced while it runs', async (t) => {
    const status = await cluster.until('a leader is elected', converged);
    const leader = status.replicas.find(({ role }) => role === 'leader')!.name;
    await cluster.run('replace', leader);
    await cluster.until('the replicas have converged', converged);
    t.pass();
  });

  await t.test('a removed replica stays out until it is added again', async (t) => {
    t.match(await cluster.run('member', 'remove', '3'), /replica-3 is out of the cluster; its data was moved to/);
    t.match(await cluster.run('member', 'list'), /replica-3 +- +removed/);
    await cluster.run('up', '--detach');
    t.equal((await cluster.status()).replicas[2]?.state, 'stopped', '`up` leaves it out');
    t.match(await cluster.run('member', 'add', '3'), /replica-3 caught up and was promoted/);
    await cluster.until('the replicas have converged', converged);
    const again = await cluster.tryRun('member', 'add', '3');
    t.match(again, { code: 1, stderr: /replica-3 is already a member/ });
  });

  await counting.stop();
  t.strictSame(await counting.faults(), [], 'nothing that was acknowledged is lost');
});

void t.test('`recover` restores the cluster after two of three replicas lost their disks', async (t) => {
  await cluster.kubectl(['create', 'configmap', 'kept', '--from-literal=a=1']);
  await cluster.until('the replicas have converged', converged);

  const early = await cluster.tryRun('recover', '--yes');
  t.match(early, { code: 1, stderr: /components are running .*Stop the cluster first with `kuorum down`/ });
  await cluster.run('down');
  const needless = await cluster.tryRun('recover', '--yes');
  t.match(needless, { code: 1, stdout: /A quorum of the 3 voters survives.*no recovery is needed/ });

  for (const name of ['replica-1', 'replica-3']) rmSync(replicaDir(name), { recursive: true });
  const asked = await cluster.tryRun('recover');
  t.equal(asked.code, 1);
  t.match(asked.stderr, /Nothing was changed\. To continue, run this command again with --yes/);
  t.match(asked.stdout, /replica-2: member [0-9a-f]{16}, last written at 20/);
  t.match(
    asked.stdout,
    /What may be lost: writes after revision .* that only replica-1 \(\w+\), replica-3 \(\w+\) received/,
  );
  t.strictSame(asideOf('replica-2'), []);

  const said = await cluster.run('recover', '--yes');
  t.match(said, /replica-2 is now the only member/);
  const [copy = ''] = asideOf('replica-2');
  t.ok(existsSync(join(cluster.dataDir, copy, 'store')), 'the old data is kept');

  const up = await cluster.run('up', '--detach');
  t.match(up, /replica-1 +joined[^]*replica-3 +joined/);
  const status = await cluster.until('the replicas have converged', converged);
  t.equal(status.replicas.length, 3);
  t.match(await cluster.kubectl(['get', 'configmap', 'kept', '-o', 'jsonpath={.data.a}']), /^1$/);
  await cluster.kubectl(['create', 'configmap', 'new', '--from-literal=a=1']);

  await t.test('the cluster works without the recovered replica once the new members have joined', async (t) => {
    await cluster.run('kill', 'replica-2');
    t.match(await cluster.kubectl(['get', 'configmap', 'new', 'kept', '-o', 'name']), /new\n.*kept/);
    await cluster.kubectl(['create', 'configmap', 'newer']);
    await cluster.run('start', 'replica-2');
    await cluster.until('the replicas have converged', converged);
  });
});
