/**
 * Compares three members of `kuorum etcd` with three of etcd on this machine, taking turns, with default settings. It
 * uses the generator and the workloads of `kuorum bench` and some more, without TLS and with mutual TLS. Puts also run
 * on a minimal program, the floor.
 *
 *   npm run bench -- [--rounds 5] [--minutes 18] [--only PART-OF-NAME ...] [--quick] [--etcd PATH] [--no-big]
 *                    [--tls both|on|off] [--seconds 2]
 *
 * It first measures stores with a million keys, and then as many rounds as `--rounds` and `--minutes` allow, at least
 * one. Each round has new processes. `--seconds` is the length of each phase. `--quick` runs one round of the main
 * workloads with phases of 1.5 s, and big stores only if `--only` names them. Prints a table and writes
 * bench/results/store.json and .svg.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { systemClock } from '../../../base/clock.ts';
import { findPeer } from '../../../testing/peers.ts';
import { thisMachine, workloadName } from '../../report/bench-result.ts';
import type { Measurement } from '../../report/bench-result.ts';
import { chartOf } from '../report/chart.ts';
import { describe, printTable, Results } from '../report/comparison.ts';
import type { Figures } from '../report/comparison.ts';
import { scheduling } from '../../report/summary.ts';
import { BenchRun } from '../../run/bench-run.ts';
import { measureOwnStores } from '../../run/measure-stores.ts';
import { versionOf } from '../../run/run-bench.ts';
import { StoreProcesses } from '../../targets/store-processes.ts';
import { furtherWorkloads, singleColdPuts, storeWorkloads, warmGenerator } from '../../workloads/store-workloads.ts';
import { measureBigStore } from './big-store.ts';
import { measureFloor } from './floor.ts';

/**
 * Our leader's busiest thread beside etcd's whole leader, which uses all cores: etcd needs so many of them to keep up.
 */
const threadFigure = 'µs: thread / leader';
const replicas = 3;
const bigName = '1,000,000 keys of 256 B';
const bigKeys = 1_000_000;
const bigKeysQuick = 100_000;

const { values: flags } = parseArgs({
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
const endMs = systemClock.monotonicMs() + Number(flags.minutes) * 60_000;
const withTls = { both: [false, true], on: [true], off: [false] }[flags.tls];
if (withTls === undefined) throw new Error('--tls both|on|off');
const etcd = flags.etcd ?? findPeer('etcd-3.7') ?? findPeer('etcd-3.6') ?? findPeer('etcd');
if (etcd === undefined) throw new Error('there is no etcd to compare with: install it, or name it with --etcd PATH');

/** `--only puts` and `--only put` both match. */
const isNamed = (name: string): boolean =>
  flags.only.some((part) => name.includes(part) || name.replace('s,', ',').includes(part));
const isWanted = (name: string, isMain: boolean): boolean =>
  isNamed(name) || (flags.only.length === 0 && (isMain || !flags.quick));
const main = [singleColdPuts, ...storeWorkloads];
const workloads = [...main, ...furtherWorkloads].filter((one) =>
  isWanted(workloadName({ ...one, workload: one.name }), main.includes(one)),
);
const hasBig = !flags['no-big'] && isWanted(bigName, false);
if (workloads.length === 0 && !hasBig) throw new Error(`no workload has "${flags.only.join('" or "')}" in its name`);

const results = new Results();
const sideOf = (target: string): 'kuorum' | 'floor' | 'real' =>
  target === 'kuorum' || target === 'floor' ? target : 'real';
const abort = new AbortController();
for (const name of ['SIGINT', 'SIGTERM'] as const)
  process.once(name, () => abort.abort(new Error(`interrupted by ${name}`)));

function figuresOf(one: Measurement): Figures {
  const at = one.latencyAtPerSecond === undefined ? '' : ` at ${one.latencyAtPerSecond}`;
  const figures = {
    'calls/s': one.perSecond,
    [`p50 ms${at}`]: one.isCold ? undefined : one.p50Ms,
    [`p99 ms${at}`]: one.p99Ms,
    'CPU µs': one.cpuUs,
    [threadFigure]: sideOf(one.target) === 'real' ? one.leaderCpuUs : one.leaderThreadCpuUs,
  };
  return Object.fromEntries(
    Object.entries(figures).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])),
  );
}

async function compareWorkloads(): Promise<Measurement[]> {
  const onFloor = withTls!.includes(false) ? workloads.filter(({ name }) => name.endsWith('puts')) : [];
  const total = rounds * (withTls!.length * 2 * workloads.length + onFloor.length);
  const run = new BenchRun({ durationMs, rounds: 1, signal: abort.signal, progress: console.log }, total);
  await warmGenerator();
  for (let round = 1, tookMs = 0; round <= rounds; round++) {
    const startedMs = systemClock.monotonicMs();
    if (round > 1 && startedMs + tookMs > endMs) {
      console.log(`no time for round ${round}`);
      break;
    }
    for (const hasTls of withTls!) await measureOwnStores(run, { sizes: [replicas], hasTls, etcd }, workloads);
    if (onFloor.length > 0) await measureFloor(run, onFloor);
    tookMs = systemClock.monotonicMs() - startedMs;
  }
  return run.measurements;
}

for (const peer of hasBig ? (['kuorum', 'etcd'] as const) : []) {
  const group = await StoreProcesses.start(peer, replicas, { etcd });
  try {
    const figures = await measureBigStore(group, flags.quick ? bigKeysQuick : bigKeys);
    results.add(bigName, sideOf(peer), figures);
    console.log(`${bigName}  ${peer}  ${describe(figures)}`);
  } finally {
    await group.stop();
  }
}
const measurements = workloads.length === 0 ? [] : await compareWorkloads();
const nameOf = (one: Measurement): string => `${workloadName(one)}${one.hasTls === true ? ', TLS' : ''}`;
for (const one of measurements) results.add(nameOf(one), sideOf(one.target), figuresOf(one));
const rows = results.rows();
printTable(rows, 'etcd');
for (const one of measurements) {
  if (one.isGeneratorLimit === true) console.log(`the generator was the limit: ${nameOf(one)}, ${one.target}`);
  if (one.error !== undefined) console.log(`failed: ${nameOf(one)}, ${one.target}: ${one.error}`);
  if (one.error !== undefined) process.exitCode = 1;
}
const date = new Date(systemClock.nowMs()).toISOString();
const report = {
  date,
  command: `npm run bench -- ${process.argv.slice(2).join(' ')}`.trim(),
  machine: thisMachine(),
  scheduling: scheduling(),
  etcd: versionOf(etcd),
  unit: 'medians of the rounds, through the leader of three members, fsync on; CPU of the three members together',
  rows,
  rounds: results.rounds,
};
mkdirSync('bench/results', { recursive: true });
const name = `bench/results/store${flags.quick ? '-quick' : ''}`;
writeFileSync(`${name}.json`, `${JSON.stringify(report, null, 2)}\n`);
writeFileSync(
  `${name}.svg`,
  chartOf(rows, `Kuorum and ${report.etcd}, ${report.machine}, ${date.slice(0, 10)}`, 'etcd'),
);
console.log(`written to ${name}.json and .svg`);
