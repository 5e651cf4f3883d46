/**
 * `npm run soak [-- --minutes 60]` exercises a cluster with real containers, CRDs, watches and leader kills.
 * It exits with 1 if the workload fails, or if memory, descriptors, mounts, processes, disk or metric series still grow
 * in the second half of the run.
 */
import { scriptFlags } from '../../base/testing/script-flags.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { print } from '../../base/print.ts';
import { Cluster } from '../../cluster/cluster.ts';
import { StoreAdmin } from '../../cluster/members/store-admin.ts';
import { startCluster, type LocalCluster } from '../../testing/local-cluster.ts';
import { trendsOf, type Figure, type Trend } from './growth.ts';
import { Load } from './load.ts';
import { measure } from './measure.ts';

const { values } = scriptFlags(import.meta.url, { options: { minutes: { type: 'string', default: '60' } } });
const minutes = Number(values.minutes);
if (!(minutes >= 1)) throw new Error(`--minutes must be a number of at least 1, not ${values.minutes}`);

const end = new AbortController();
let failures = 0;
const counts: Record<string, number> = {};

/** Calls `round` repeatedly until the run ends. Rounds never overlap, and start at least `periodMs` apart. */
async function repeat(name: string, periodMs: number, round: (number: number) => Promise<unknown>): Promise<void> {
  for (let number = 0; !end.signal.aborted; number++) {
    const period = sleep(periodMs, systemClock, end.signal).catch(() => {});
    await round(number).catch((error: unknown) => {
      failures++;
      print(`${name}, round ${number}: ${messageOf(error)}`);
    });
    counts[name] = number + 1;
    await period;
  }
}

async function killLeader(cluster: LocalCluster, survivor: string): Promise<void> {
  const { layout } = Cluster.open(cluster.dataDir);
  const others = layout.replicas.filter(({ name }) => name !== survivor);
  await new StoreAdmin(layout).handOver(others.map(({ peerUrl }) => peerUrl));
  const leader = (await cluster.status()).replicas.find(({ role }) => role === 'leader')?.name;
  if (leader === undefined || leader === survivor) return killLeader(cluster, survivor);
  await cluster.run('kill', leader);
  await cluster.run('start', leader);
}

async function soak(cluster: LocalCluster): Promise<Figure[][]> {
  const { leaders } = await cluster.until('controllers run', (status) => !!status.leaders?.['kube-controller-manager']);
  // never kill the replica with the active controllers, so that their leaks can add up over the whole run
  const survivor = /replica-\d+/.exec(leaders?.['kube-controller-manager'] ?? '')?.[0] ?? 'replica-1';
  const load = new Load(cluster);
  const samples: Figure[][] = [];
  const cancelEnd = systemClock.after(minutes * 60_000, () => end.abort());
  await Promise.all([
    repeat('definitions', 15_000, (round) => load.definition(round)),
    repeat('abandoned watches', 1_000, (round) => load.watch(round)),
    repeat('kills', 300_000, () => killLeader(cluster, survivor)),
    repeat('applications', 15_000, async (round) => {
      await load.application(round);
      // measure after each test application has been deleted, when no pod is left
      samples.push(await measure(cluster, survivor));
      const memory = samples.at(-1)?.filter(({ unit }) => unit === 'MB of memory') ?? [];
      if (round % 20 === 0) print(`MB of memory: ${memory.map(({ of, value }) => `${of} ${value}`).join(', ')}`);
    }),
  ]);
  cancelEnd();
  await load.close();
  return samples;
}

// with a long leader election lease, the controllers stay on one replica even on a busy machine
const cluster = await startCluster({ runtime: 'oci', lease: '30s' });
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => void cluster.destroy().finally(() => process.exit(1)));
}
let trends: Trend[];
try {
  trends = trendsOf(await soak(cluster));
} finally {
  await cluster.destroy();
}
print('\nThe lower quartile of each measurement in each quarter of the run:');
for (const { of, unit, levels, grows } of trends) {
  const columns = levels.map((level) => String(level).padStart(7)).join('');
  print(`${of.padEnd(10)} ${unit.padEnd(13)}${columns}${grows ? '  GROWS' : ''}`);
}
const growing = trends.filter(({ grows }) => grows).length;
const done = Object.entries(counts).map(([name, count]) => `${count} ${name}`);
print(`\n${done.join(', ')}: ${failures} failed, and ${growing} measurements keep growing`);
process.exit(failures + growing > 0 ? 1 : 0);
