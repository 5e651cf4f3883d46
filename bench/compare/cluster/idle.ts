/**
 * Measures the CPU time and wake-ups of each process of an idle default cluster (three replicas, two nodes),
 * some time after its start:
 *
 *   npm run bench -- idle [--starts 1] [--seconds 60] [--settle 30] [--replicas 3] [--nodes 2] [--runtime auto]
 *
 * Percentages refer to one core. Wake-ups are measured as voluntary context switches, which occur when a thread goes to
 * sleep.
 */
import { scriptFlags } from '../../../base/testing/script-flags.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { startCluster } from '../../../testing/local-cluster.ts';
import { componentPids, cpuSeconds, wakeUps } from '../../load/process-usage.ts';
import { Results } from '../report/comparison.ts';

const { values: flags } = scriptFlags(import.meta.url, {
  options: {
    seconds: { type: 'string', default: '60' },
    // seconds to wait before measuring. By then certificates, caches and initial objects are ready, but V8 keeps
    // optimizing code for a few more minutes
    settle: { type: 'string', default: '30' },
    replicas: { type: 'string', default: '3' },
    nodes: { type: 'string', default: '2' },
    runtime: { type: 'string', default: 'auto' },
    // several starts give a more reliable result, because V8 compiles and collects garbage at different times in each
    starts: { type: 'string', default: '1' },
  },
});

interface Usage {
  readonly atMs: number;
  readonly cpu: number;
  readonly wakes: number;
}
const usageOf = (pid: number): Usage => ({
  atMs: systemClock.monotonicMs(),
  cpu: cpuSeconds(pid),
  wakes: wakeUps(pid),
});

const results = new Results();

/** Starts a cluster, and measures each of its processes. */
async function measure(): Promise<void> {
  const cluster = await startCluster({
    replicas: Number(flags.replicas),
    nodes: Number(flags.nodes),
    runtime: flags.runtime,
  });
  try {
    console.log(`the nodes' runtime is ${(await cluster.status()).nodes[0]?.runtime ?? 'unknown'}`);
    await sleep(Number(flags.settle) * 1000);
    const pids = componentPids(cluster.dataDir);
    const before = new Map([...pids].map(([name, pid]) => [name, usageOf(pid)]));
    await sleep(Number(flags.seconds) * 1000);
    const all = { 'CPU %': 0, 'wake-ups/s': 0 };
    for (const [name, { atMs, cpu, wakes }] of before) {
      const after = usageOf(pids.get(name) ?? 0);
      const seconds = (after.atMs - atMs) / 1000;
      const own = { 'CPU %': ((after.cpu - cpu) / seconds) * 100, 'wake-ups/s': (after.wakes - wakes) / seconds };
      results.add(name, 'kuorum', own);
      all['CPU %'] += own['CPU %'];
      all['wake-ups/s'] += own['wake-ups/s'];
    }
    results.add('all', 'kuorum', all);
  } finally {
    await cluster.destroy();
  }
}

for (let start = 1; start <= Number(flags.starts); start++) await measure();
results.report();
