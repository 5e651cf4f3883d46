import { execFileSync } from 'node:child_process';
import { statfsSync } from 'node:fs';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { growHeapFast } from '../../base/system/heap-growth.ts';
import { version } from '../../base/version.ts';
import type { ClientConfig } from '../../client/types.ts';
import { thisMachine, type BenchResult } from '../report/bench-result.ts';

import type { StoreAccess } from '../targets/store-client.ts';
import { apiWorkloads } from '../workloads/api-workloads.ts';
import { storeWorkloads, warmGenerator } from '../workloads/store-workloads.ts';
import { BenchRun, type RunSettings } from './bench-run.ts';
import { prepareForeignCluster } from './foreign-cluster.ts';
import { prepareForeignStore } from './foreign-store.ts';
import { measureOwnClusters } from './measure-clusters.ts';
import { measureOwnStores } from './measure-stores.ts';

export interface BenchOptions extends RunSettings {
  /** the command line, which the report shows */
  readonly command: string;
  /** the replica counts of the temporary stores and clusters to measure */
  readonly storeSizes: readonly number[];
  readonly clusterSizes: readonly number[];
  /** the path of an etcd binary; if set, etcd is measured too, alternating with Kuorum's store */
  readonly etcd?: string | undefined;
  readonly killsLeader: boolean;
  /** an existing store and an existing cluster to measure; the benchmark does not start them */
  readonly store?: { readonly urls: readonly string[]; readonly access: StoreAccess } | undefined;
  readonly cluster?: ClientConfig | undefined;
  readonly image: string;
}

const tmpfsMagic = 0x01021994;
/** The minimum warm-up time that Node.js needs to compile the hot code. */
const warmMsMin = 1000;

/** Returns the first line of `PROGRAM --version`. */
export const versionOf = (program: string): string =>
  execFileSync(program, ['--version'], { encoding: 'utf8', stdio: 'pipe', timeout: 60_000 }).split('\n')[0]!;

const notesOf = ({ clusterSizes, etcd }: BenchOptions): string[] =>
  [
    etcd !== undefined && `${versionOf(etcd)} (${etcd})`,
    clusterSizes.length > 0 && 'The pods of a temporary cluster are simulated: no process starts.',
  ].filter((note) => note !== false);

/** Checks before the run for conditions that would make its figures unreliable, and returns a warning for each. */
function warningsOf({ storeSizes, clusterSizes, durationMs, rounds }: BenchOptions): string[] {
  const isInMemory = storeSizes.length + clusterSizes.length > 0 && statfsSync(tmpdir()).type === tmpfsMagic;
  const [load = 0] = loadavg();
  return [
    isInMemory && `${tmpdir()} is in memory, so writes never wait for a disk. Set TMPDIR to a folder on a disk.`,
    load > availableParallelism() / 2 &&
      `The machine is busy at the start (load ${load.toFixed(1)}), which lowers the figures and lengthens the run.`,
    rounds === 1 && 'Each row was measured once. Its spread is unknown, so every comparison counts as a tie.',
    durationMs < warmMsMin && 'With a --duration below 1s, the servers may not have warmed up for the "warm" rows.',
  ].filter((warning) => warning !== false);
}

// cold workloads need servers that have just started, so they are skipped for an existing store or cluster
const warmStore = storeWorkloads.filter(({ isCold }) => !isCold);
const warmApi = apiWorkloads.filter(({ isCold }) => !isCold);

async function measureAll(run: BenchRun, options: BenchOptions): Promise<void> {
  const { storeSizes, clusterSizes, etcd, killsLeader, store, cluster, image } = options;
  if (store !== undefined) growHeapFast(); // for temporary stores, `warmGenerator` does this
  // check the existing store and cluster before putting load on either
  const measureStore = store && (await prepareForeignStore(run, store, warmStore));
  const measureCluster = cluster && (await prepareForeignCluster(run, cluster, image, warmApi));
  await measureStore?.();
  await measureCluster?.();
  if (storeSizes.length > 0) {
    await warmGenerator();
    await measureOwnStores(run, { sizes: storeSizes, hasTls: true, etcd, killsLeader }, storeWorkloads);
  }
  if (clusterSizes.length > 0) await measureOwnClusters(run, clusterSizes, image, apiWorkloads);
}

/**
 * Runs all measurements of `kuorum bench`, and stops early if the signal aborts. It removes the processes, folders,
 * keys and objects that it created, and lists in `leftovers` any keys and objects that it could not remove.
 */
export async function runBench(options: BenchOptions): Promise<BenchResult> {
  const { command, durationMs, storeSizes, clusterSizes, etcd, store, cluster, signal } = options;
  const own =
    storeSizes.length * (etcd === undefined ? 1 : 2) * storeWorkloads.length +
    clusterSizes.length * apiWorkloads.length;
  const run = new BenchRun(options, own + (store ? warmStore.length : 0) + (cluster ? warmApi.length : 0));
  const { measurements, failovers, notes, warnings, leftovers } = run;
  const startedAt = rfc3339(systemClock.nowMs());
  notes.push(...notesOf(options));
  for (const warning of warningsOf(options)) run.warn(warning);
  let error: string | undefined;
  await measureAll(run, options).catch((thrown: unknown) => {
    if (signal.aborted) return run.warn('The run was interrupted, so the later measurements are missing.');
    if (measurements.length === 0) throw thrown;
    error = messageOf(thrown);
    run.warn(`The run failed, so the later measurements are missing: ${error}`);
  });
  return {
    command,
    version,
    startedAt,
    machine: thisMachine(),
    durationMs,
    measurements,
    failovers,
    notes,
    warnings,
    leftovers,
    error,
  };
}
