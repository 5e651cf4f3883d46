/**
 * Measures `kuorum up`: each process's CPU time until the cluster is ready, and its memory some seconds later. The
 * first start has an empty folder, so it creates certificates and initial objects. The second start reuses that data,
 * plus as many ConfigMaps as --objects says:
 *
 *   npm run bench -- start [--rounds 3] [--objects 12000] [--runtime simulated|auto]
 *
 * Prints medians of the rounds.
 * Other load on the machine affects the elapsed time much more than the CPU time.
 */
import { scriptFlags } from '../../../base/testing/script-flags.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { loadKubeconfig } from '../../../client/kubeconfig.ts';
import { placeCluster, type LocalCluster } from '../../../testing/local-cluster.ts';
import { withClient } from '../../run/measure-clusters.ts';
import { fillWithConfigMaps } from './fill.ts';
import { componentPids, cpuSeconds, residentBytes, shareBytes } from '../../load/process-usage.ts';
import { Results } from '../report/comparison.ts';

const replicas = 3;
/** A pause that lets the remaining startup work finish and buffers flush. */
const settleMs = 8000;

const { values: flags } = scriptFlags(import.meta.url, {
  options: {
    rounds: { type: 'string', default: '3' },
    objects: { type: 'string', default: '0' },
    runtime: { type: 'string', default: 'simulated' },
  },
});

const results = new Results();

/** Records a figure for each component, and their sum as `all`. */
function record(what: string, cluster: LocalCluster, of: (pid: number) => number): void {
  const values = [...componentPids(cluster.dataDir)].map(([name, pid]) => [name, of(pid)] as const);
  results.add(what, 'kuorum', {
    ...Object.fromEntries(values),
    all: values.reduce((sum, [, value]) => sum + value, 0),
  });
}

function recordMemory(when: string, cluster: LocalCluster): void {
  record(`resident MB, ${when}`, cluster, (pid) => residentBytes(pid) / 1e6);
  record(`MB, shared pages once, ${when}`, cluster, (pid) => shareBytes(pid) / 1e6);
}

async function start(cluster: LocalCluster, when: string): Promise<void> {
  const beginMs = systemClock.monotonicMs();
  await cluster.run(
    'up',
    '--detach',
    '--runtime',
    flags.runtime,
    '--replicas',
    `${replicas}`,
    '--port',
    `${cluster.port}`,
  );
  const seconds = (systemClock.monotonicMs() - beginMs) / 1000;
  record(`CPU s until ready, ${when}`, cluster, cpuSeconds);
  results.add(`s to ready, ${when}`, 'kuorum', { all: seconds });
  await sleep(settleMs);
  record(`CPU s ${settleMs / 1000} s later, ${when}`, cluster, cpuSeconds);
  recordMemory(when, cluster);
  console.log(`${when}: the nodes' runtime is ${(await cluster.status()).nodes[0]?.runtime}`);
}

async function round(objects: number): Promise<void> {
  const cluster = await placeCluster(replicas);
  try {
    await start(cluster, 'first start');
    if (objects > 0) {
      await withClient(loadKubeconfig(cluster.kubeconfig), (client) => fillWithConfigMaps(client, objects));
      await sleep(settleMs);
      recordMemory(`${objects} objects written`, cluster);
    }
    await cluster.run('down');
    await start(cluster, objects > 0 ? `start with ${objects} objects` : 'second start');
  } finally {
    await cluster.destroy();
  }
}

for (let number = 1; number <= Number(flags.rounds); number++) await round(Number(flags.objects));
results.report();
