/**
 * Compares 3-member clusters of `kuorum etcd` and etcd. They run in turns on this machine, with default settings. We
 * use the load generator and the workloads of `kuorum bench`, plus a few others, both without TLS and with mutual TLS.
 * Puts also run on a minimal baseline program (floor-member.ts).
 *
 *   npm run bench -- [--rounds 5] [--minutes 18] [--only PART-OF-NAME ...] [--quick] [--etcd PATH] [--no-big]
 *                    [--tls both|on|off] [--seconds 2]
 *
 * It first measures stores with a million keys, and then the workloads. Each round starts new processes. Workload
 * rounds after the first are skipped if they would exceed `--minutes`. `--seconds` is the length of each phase.
 * `--quick` runs one round of the main workloads with phases of 1.5 s. With `--quick`, the million-key stores get just
 * 100,000 keys, and are measured only if `--only` names them.
 */
import { refuseUsage, scriptFlags } from '../../../base/testing/script-flags.ts';
import { systemClock } from '../../../base/clock.ts';
import { workloadName, type Measurement } from '../../report/bench-result.ts';
import { realEtcd } from '../api/control-plane.ts';
import { Results, figuresOf } from '../report/comparison.ts';
import { BenchRun } from '../../run/bench-run.ts';
import { measureOwnStores } from '../../run/measure-stores.ts';
import { versionOf } from '../../run/run-bench.ts';
import { StoreProcesses } from '../../targets/store-processes.ts';
import {
  furtherWorkloads,
  singleColdPuts,
  type StoreWorkload,
  storeWorkloads,
  warmGenerator,
} from '../../workloads/store-workloads.ts';
import { measureBigStore } from './big-store.ts';
import { measureFloor } from './floor.ts';

/**
 * The label for the leader's CPU time. For Kuorum we measure the busiest thread, and for etcd the whole process, which
 * uses all cores. The ratio shows how many cores etcd needs to match our throughput.
 */
const threadFigure = 'µs: thread / leader';
const replicas = 3;
const bigName = '1,000,000 keys of 256 B';
const bigKeys = 1_000_000;
const bigKeysQuick = 100_000;

const { values: flags } = scriptFlags(import.meta.url, {
  options: {
    rounds: { type: 'string' },
    minutes: { type: 'string', default: '18' },
    seconds: { type: 'string' },
    only: { type: 'string', multiple: true, default: [] },
    quick: { type: 'boolean', default: false },
    'no-big': { type: 'boolean', default: false },
    tls: { type: 'string', default: 'both' },
    etcd: { type: 'string' },
  },
});
const rounds = Number(flags.rounds ?? (flags.quick ? 1 : 5));
const durationMs = Number(flags.seconds ?? (flags.quick ? 1.5 : 2)) * 1000;
if (!(rounds >= 1 && durationMs > 0)) refuseUsage('--rounds and --seconds must be positive numbers');
const withTls = { both: [false, true], on: [true], off: [false] }[flags.tls];
if (withTls === undefined) refuseUsage('--tls must be both, on or off');

/** True if `--only` selects the workload. A singular matches too: `put, 1` selects `puts, 1 in flight`. */
const isNamed = (name: string): boolean =>
  flags.only.some((part) => name.includes(part) || name.replace('s,', ',').includes(part));
const isWanted = (name: string, isMain: boolean): boolean =>
  isNamed(name) || (flags.only.length === 0 && (isMain || !flags.quick));
const main = [singleColdPuts, ...storeWorkloads];
const workloads = [...main, ...furtherWorkloads].filter((one) =>
  isWanted(workloadName({ ...one, workload: one.name }), main.includes(one)),
);
const hasBig = !flags['no-big'] && isWanted(bigName, false);
if (workloads.length === 0 && !hasBig) refuseUsage(`no workload has "${flags.only.join('" or "')}" in its name`);

const etcd = flags.etcd ?? realEtcd();
const results = new Results();

async function compareWorkloads(): Promise<Measurement[]> {
  const onFloor = withTls!.includes(false) ? workloads.filter(({ name }) => name.endsWith('puts')) : [];
  const total = rounds * (withTls!.length * 2 * workloads.length + onFloor.length);
  const run = new BenchRun(
    { durationMs, rounds: 1, signal: new AbortController().signal, progress: console.log },
    total,
  );
  const endMs = systemClock.monotonicMs() + Number(flags.minutes) * 60_000;
  // the rate is part of a row's name, so later rounds and the baseline must use that of the first round
  const atFirstRate = (list: readonly StoreWorkload[], hasTls: boolean): StoreWorkload[] =>
    list.map((workload) => {
      const first = run.measurements.find(
        (one) =>
          one.workload === workload.name &&
          one.inFlight === workload.inFlight &&
          one.hasTls === hasTls &&
          one.latencyAtPerSecond !== undefined,
      );
      return { ...workload, exactRate: first?.latencyAtPerSecond };
    });
  await warmGenerator();
  for (let round = 1, tookMs = 0; round <= rounds; round++) {
    const startedMs = systemClock.monotonicMs();
    if (round > 1 && startedMs + tookMs > endMs) {
      console.log(`no time for round ${round}`);
      break;
    }
    for (const hasTls of withTls!)
      await measureOwnStores(run, { sizes: [replicas], hasTls, etcd }, atFirstRate(workloads, hasTls));
    if (onFloor.length > 0) await measureFloor(run, atFirstRate(onFloor, false));
    tookMs = systemClock.monotonicMs() - startedMs;
  }
  return run.measurements;
}

async function compareBigStores(): Promise<void> {
  for (const kind of ['kuorum', 'etcd'] as const) {
    const group = await StoreProcesses.start(kind, replicas, { etcd });
    try {
      results.add(bigName, kind, await measureBigStore(group, flags.quick ? bigKeysQuick : bigKeys));
    } finally {
      await group.stop();
    }
  }
}

if (hasBig) for (let round = 1; round <= rounds; round++) await compareBigStores();
const measurements = workloads.length === 0 ? [] : await compareWorkloads();
for (const one of measurements) {
  const name = `${workloadName(one)}${one.hasTls === true ? ', TLS' : ''}`;
  const threadUs = one.target === 'etcd' ? one.leaderCpuUs : one.leaderThreadCpuUs;
  results.add(name, one.target, { ...figuresOf(one), [threadFigure]: threadUs });
  if (one.isGeneratorLimit === true) console.log(`the load generator was the bottleneck: ${name}, ${one.target}`);
  if (one.error !== undefined) results.fail(name, one.target, one.error);
}
results.report([versionOf(etcd)]);
