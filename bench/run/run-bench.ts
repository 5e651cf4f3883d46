import { execFileSync } from 'node:child_process';
import { statfsSync } from 'node:fs';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { version } from '../../base/version.ts';
import type { ClientConfig } from '../../client/types.ts';
import { thisMachine } from '../report/bench-result.ts';
import type { BenchResult } from '../report/bench-result.ts';
import { withTemporaryCluster } from '../targets/api-target.ts';
import type { StoreAccess } from '../targets/store-client.ts';
import { apiWorkloads } from '../workloads/api-workloads.ts';
import { storeWorkloads, warmGenerator } from '../workloads/store-workloads.ts';
import { BenchRun } from './bench-run.ts';
import type { RunSettings } from './bench-run.ts';
import { measureApi } from './measure-api.ts';
import { measureForeignStore, measureOwnStores } from './measure-stores.ts';

export interface BenchOptions extends RunSettings {
  /** for the report */
  readonly command: string;
  /** the sizes of temporary stores, and of temporary clusters */
  readonly storeSizes: readonly number[];
  readonly clusterSizes: readonly number[];
  /** the program of etcd, which then takes turns with each temporary store */
  readonly etcd?: string | undefined;
  readonly killsLeader: boolean;
  /** a store and a cluster that somebody else runs */
  readonly store?: { readonly urls: readonly string[]; readonly access: StoreAccess } | undefined;
  readonly cluster?: ClientConfig | undefined;
  readonly image: string;
}

const tmpfsMagic = 0x01021994;

/** Returns the first line of `PROGRAM --version`. */
export const versionOf = (program: string): string =>
  execFileSync(program, ['--version'], { encoding: 'utf8', stdio: 'pipe', timeout: 60_000 }).split('\n')[0]!;

/** Returns what a reader must know about this run's machine and programs. */
function circumstances({ storeSizes, clusterSizes, etcd }: BenchOptions): string[] {
  const isInMemory = storeSizes.length + clusterSizes.length > 0 && statfsSync(tmpdir()).type === tmpfsMagic;
  return [
    etcd !== undefined && `${versionOf(etcd)} (${etcd})`,
    clusterSizes.length > 0 && 'The pods of a temporary cluster are simulated: no process starts.',
    isInMemory && `${tmpdir()} is in memory, so writes wait for no disk. Set TMPDIR to a folder on a disk.`,
  ].filter((note) => note !== false);
}

// only servers that have just started are cold
const warmStore = storeWorkloads.filter(({ isCold }) => !isCold);
const warmApi = apiWorkloads.filter(({ isCold }) => !isCold);

async function measureAll(run: BenchRun, options: BenchOptions): Promise<void> {
  const { storeSizes, clusterSizes, etcd, store, cluster, image, progress } = options;
  if (storeSizes.length > 0) await warmGenerator();
  for (const replicas of storeSizes) {
    const killsLeader = options.killsLeader && replicas > 1;
    await measureOwnStores(run, { replicas, hasTls: true, etcd, killsLeader }, storeWorkloads);
  }
  if (store !== undefined) await measureForeignStore(run, store, warmStore);
  for (const replicas of clusterSizes) {
    progress(
      `starting a temporary cluster: ${replicas} ${replicas === 1 ? 'replica' : 'replicas'}, simulated containers`,
    );
    await withTemporaryCluster(replicas, options.signal, (started) =>
      measureApi(run, { ...started, image }, { api: 'kubernetes', target: 'kuorum', replicas }, apiWorkloads),
    );
  }
  if (cluster !== undefined) {
    const side = { api: 'kubernetes', target: cluster.servers[0]! } as const;
    await measureApi(run, { config: cluster, image, usage: () => Promise.resolve({}) }, side, warmApi);
  }
}

/** Runs all measurements of `kuorum bench`, or those until the signal aborts. It leaves no process, folder, key or object behind. */
export async function runBench(options: BenchOptions): Promise<BenchResult> {
  const { command, durationMs, storeSizes, clusterSizes, etcd, store, cluster, signal, progress } = options;
  const own =
    storeSizes.length * (etcd === undefined ? 1 : 2) * storeWorkloads.length +
    clusterSizes.length * apiWorkloads.length;
  const run = new BenchRun(options, own + (store ? warmStore.length : 0) + (cluster ? warmApi.length : 0));
  const { measurements, failovers, notes } = run;
  const startedAt = rfc3339(systemClock.nowMs());
  const [load = 0] = loadavg();
  const busy = `The machine is busy at the start (load ${load.toFixed(1)}), which lowers the figures and lengthens the run.`;
  notes.push(...circumstances(options));
  if (load > availableParallelism() / 2) {
    notes.push(busy);
    progress(busy);
  }
  await measureAll(run, options).catch((error: unknown) => {
    if (!signal.aborted) throw error;
    notes.push('The run was interrupted, so the later measurements are missing.');
  });
  return { command, version, startedAt, machine: thisMachine(), durationMs, measurements, failovers, notes };
}
