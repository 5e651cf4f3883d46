/**
 * Measures failover like failover.ts, but for a whole cluster of three replicas that `kuorum up` starts. Two clients
 * write ConfigMaps through the balancer, while the benchmark kills or pauses the replica that leads the store. Run: npm
 * run bench -- failover-api [--kills 20] [--mode kill|pause]
 *
 * Prints a line for each try and a summary, and writes bench/results/failover-api-<mode>.json.
 */
import { parseArgs } from 'node:util';
import { systemClock } from '../../../base/clock.ts';
import { startCluster } from '../../../testing/local-cluster.ts';
import { converged, strikeLeader } from '../../../e2e/testing/outage.ts';
import { countingWriter, creatingWriter } from '../../../e2e/testing/writers.ts';
import { scheduling, summaryOf } from '../../report/summary.ts';
import { saveResult } from '../report/save-result.ts';

const { values: flags } = parseArgs({
  options: { kills: { type: 'string', default: '20' }, mode: { type: 'string', default: 'kill' } },
});
const { mode } = flags;
if (mode !== 'kill' && mode !== 'pause') throw new Error('--mode kill|pause');

const started = systemClock.nowMs();
const cluster = await startCluster({ nodes: 0 });
const counting = countingWriter(cluster.kubeconfig, 'counter', 20);
const creating = creatingWriter(cluster.kubeconfig, 'created', 30);
const writers = [counting, creating];
const tries: { first: number; all: readonly number[]; reason: string | undefined }[] = [];
try {
  for (let number = 1; number <= Number(flags.kills); number++) {
    const outage = await strikeLeader(cluster, mode, writers);
    const status = await cluster.until('another leads', ({ replicas }) =>
      replicas.some((replica) => replica.role === 'leader' && replica.name !== outage.replica),
    );
    const all = outage.outagesMs.map((ms) => Math.round(ms));
    const reason = status.lastLeaderChange?.reason;
    tries.push({ first: Math.min(...all), all, reason });
    console.log(`${mode} ${number} of ${outage.replica}: ${all.join(', ')} ms (${reason})`);
    await cluster.run(mode === 'kill' ? 'start' : 'resume', outage.replica);
    await cluster.until('all replicas hold the same', converged);
  }
  // stop the writers first, because the search would not find later writes
  await Promise.all(writers.map((writer) => writer.stop()));
  const faults = [...(await counting.faults()), ...(await creating.faults())];
  if (faults.length > 0) throw new Error(faults.join('\n'));
} finally {
  await Promise.allSettled(writers.map((writer) => writer.stop()));
  await cluster.destroy();
}
const outage = {
  'first write': summaryOf(tries.map(({ first }) => first)),
  'each writer': summaryOf(tries.flatMap(({ all }) => all)),
};
console.table(outage);
saveResult(`failover-api-${mode}`, `npm run bench -- failover-api --kills ${flags.kills} --mode ${mode}`, {
  date: new Date(started).toISOString(),
  scheduling: scheduling(),
  unit: 'ms from the signal to the end of the first write begun after it, through the balancer, three replicas, defaults',
  outage,
  tries,
});
