/**
 * Measures `kuorum up`: the CPU time of each process until the cluster is ready, first with an empty folder (it makes
 * certificates and first objects) and then with the existing data, and the memory some seconds later. --objects adds a
 * start with that many ConfigMaps:
 *
 *   npm run bench -- start [--rounds 3] [--objects 12000] [--runtime simulated|auto] [--save]
 *
 * Prints medians of the rounds. --save writes bench/results/start.json.
 * Other work on the machine changes the elapsed time, but hardly the CPU time.
 */
import { parseArgs } from 'node:util';
import { sleep, systemClock } from '../../../base/clock.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { loadKubeconfig } from '../../../client/kubeconfig.ts';
import { placeCluster } from '../../../testing/local-cluster.ts';
import type { LocalCluster } from '../../../testing/local-cluster.ts';
import { fillWithConfigMaps } from './fill.ts';
import { componentPids, cpuSeconds, residentBytes, shareBytes } from '../../load/process-usage.ts';
import { median } from '../../report/summary.ts';
import { saveResult } from '../report/save-result.ts';

const replicas = 3;
/** A pause that lets the remaining startup work finish and buffers flush. */
const settleMs = 8000;

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    objects: { type: 'string', default: '0' },
    runtime: { type: 'string', default: 'simulated' },
    save: { type: 'boolean', default: false },
  },
});

/** A figure for each component, with the sum under `all`. */
type ByComponent = Record<string, number>;
const measured = new Map<string, ByComponent[]>();

function record(what: string, cluster: LocalCluster, of: (pid: number) => number): void {
  const values: ByComponent = {};
  for (const [name, pid] of componentPids(cluster.dataDir)) values[name] = of(pid);
  values['all'] = Object.values(values).reduce((sum, value) => sum + value, 0);
  measured.set(what, [...(measured.get(what) ?? []), values]);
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
  measured.set(`s to ready, ${when}`, [...(measured.get(`s to ready, ${when}`) ?? []), { all: seconds }]);
  await sleep(settleMs);
  record(`CPU s ${settleMs / 1000} s later, ${when}`, cluster, cpuSeconds);
  recordMemory(when, cluster);
}

async function fill(cluster: LocalCluster, objects: number): Promise<void> {
  const client = createKubeClient({ ...loadKubeconfig(cluster.kubeconfig), userAgent: 'bench' });
  try {
    await fillWithConfigMaps(client, objects);
  } finally {
    await client.close();
  }
}

async function round(objects: number): Promise<void> {
  const cluster = await placeCluster(replicas);
  try {
    await start(cluster, 'first start');
    if (objects > 0) {
      await fill(cluster, objects);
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
const table = Object.fromEntries(
  [...measured].map(([what, rounds]) => {
    const components = Object.keys(rounds[0]!);
    const digits = what.includes('MB') ? 0 : 2;
    const of = (name: string): number => Number(median(rounds.map((values) => values[name]!)).toFixed(digits));
    return [what, Object.fromEntries(components.map((name) => [name, of(name)]))];
  }),
);
console.table(table);
if (flags.save) {
  saveResult('start', { medians: table });
}
