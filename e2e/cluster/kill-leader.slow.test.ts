import t from 'tap';
import type { ClusterStatus } from '../../cluster/cluster.ts';
import { startCluster } from '../../testing/local-cluster.ts';
import { converged, faultLeader, usualWriteMs } from '../testing/outage.ts';
import { countingWriter, creatingWriter } from '../testing/writers.ts';
import { median } from '../../bench/report/median.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const kills = 3;
const electionTimeoutMs = 1000;
/**
 * A busy machine slows reconnects and elections. So the allowed outage is extended by the time that this many writes
 * usually take on this machine.
 */
const extraWrites = 30;
const rounded = (values: readonly number[]): string => values.map((ms) => `${Math.round(ms)} ms`).join(', ');

void t.test('a cluster of three survives kill -9, pauses and a crash of all replicas', async (t) => {
  const cluster = await startCluster({ nodes: 0 });
  t.teardown(() => cluster.destroy());
  const counting = countingWriter(cluster.kubeconfig, 'counter');
  const creating = creatingWriter(cluster.kubeconfig, 'created');
  const writers = [counting, creating];
  t.teardown(() => Promise.allSettled(writers.map((writer) => writer.stop())));

  await t.test(`writes continue while the leader is killed and restarted ${kills} times`, async (t) => {
    const outagesMs: number[] = [];
    for (let kill = 1; kill <= kills; kill++) {
      const outage = await faultLeader(cluster, 'kill', writers);
      outagesMs.push(...outage.outagesMs);
      t.comment(`measured: outage after kill ${kill} (${outage.replica}): ${rounded(outage.outagesMs)} (two writers)`);
      await cluster.run('start', outage.replica);
    }
    t.comment(`measured: outage: median ${rounded([median(outagesMs)])}, worst ${rounded([Math.max(...outagesMs)])}`);
    const boundMs = Math.round(electionTimeoutMs + extraWrites * usualWriteMs(writers));
    // check the shortest outage: a busy machine makes some outages long, but a slow election makes all of them long
    t.ok(Math.min(...outagesMs) <= boundMs, `the shortest outage takes at most ${boundMs} ms`, { outagesMs });
    await cluster.until('the replicas have converged', converged);
  });

  await t.test('a paused leader is replaced, and becomes a follower when it resumes', async (t) => {
    const outage = await faultLeader(cluster, 'pause', writers);
    t.comment(`measured: outage after pausing ${outage.replica}: ${rounded(outage.outagesMs)}`);
    const leaderOf = ({ replicas }: ClusterStatus) => replicas.find(({ role }) => role === 'leader');
    const isAnother = (status: ClusterStatus): boolean =>
      leaderOf(status) !== undefined && leaderOf(status)?.name !== outage.replica;
    const next = leaderOf(await cluster.until('another replica leads', isAnother));
    await cluster.run('resume', outage.replica);
    const last = leaderOf(await cluster.until('the replicas have converged', converged));
    // a busy machine may cause extra elections
    t.ok(
      last?.name !== outage.replica || (last.term ?? 0) > (next?.term ?? 0),
      'the paused replica leads again only in a later term',
      { next, last },
    );
    const boundMs = Math.round(5 * electionTimeoutMs + extraWrites * usualWriteMs(writers));
    t.ok(Math.min(...outage.outagesMs) < boundMs, `writes continue within a few election timeouts: ${boundMs} ms`);
  });

  await t.test('no acknowledged write is lost after kill -9 of all replicas at once and `kuorum up`', async (t) => {
    for (const { pid } of (await cluster.status()).replicas) if (pid !== null) process.kill(pid, 'SIGKILL');
    const before = writers.map((writer) => writer.acknowledged.length);
    await cluster.run('up', '--detach');
    await cluster.until('the replicas have converged', converged);
    await Promise.all(writers.map((writer) => writer.stop()));
    t.ok(
      writers.every((writer, i) => writer.acknowledged.length > (before[i] ?? 0)),
      'writes continue',
    );
  });

  t.comment(`acknowledged: ${counting.acknowledged.length} increments, ${creating.acknowledged.length} objects`);
  t.strictSame(await counting.faults(), [], 'every acknowledged increment is there, none twice');
  t.strictSame(await creating.faults(), [], 'every acknowledged object is there, none twice');
});
