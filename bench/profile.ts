/**
 * Profiles the leader of a three-member `kuorum etcd`, once for each workload of `npm run bench`:
 *
 *   npm run bench:profile -- [--only PART-OF-NAME ...]
 *
 * Prints the shares, and writes them to bench/results/profile-<date>.json and as a table to .md. Takes about two minutes on a
 * quiet machine. It skips workloads that need etcd's `benchmark` if that is not installed.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { systemClock } from '../base/clock.ts';
import { benchValue, rangeKeys } from './calls.ts';
import { profileOf } from './cpu-profiler.ts';
import { etcdBenchmark } from './etcd-benchmark.ts';
import { cpuSeconds } from './process-usage.ts';
import { sharesOf } from './profile-shares.ts';
import type { Share } from './profile-shares.ts';
import { profileTable } from './profile-table.ts';
import type { WorkloadProfile } from './profile-table.ts';
import { StoreProcesses } from './store-processes.ts';
import { workloads } from './workloads.ts';

const { values: flags } = parseArgs({ options: { only: { type: 'string', multiple: true, default: [] } } });
const isWanted = (name: string): boolean => flags.only.length === 0 || flags.only.some((part) => name.includes(part));
const putTimeoutMs = 10_000;
const warmUpShare = 0.25;
/** The share of the operations of `npm run bench`, which is enough for thousands of samples. */
const profileShare = 0.5;

const list = (shares: readonly Share[]): string =>
  shares.map(({ name, percent }) => `    ${percent.toFixed(1).padStart(5)} %  ${name}`).join('\n');

const chosen = workloads.filter(({ name }) => isWanted(name));
const runnable = chosen.filter(({ needsEtcdBenchmark }) => !needsEtcdBenchmark || etcdBenchmark() !== undefined);
const group = await StoreProcesses.start('kuorum', 3);
const found: Record<string, WorkloadProfile> = {};
try {
  const bundle = readFileSync(new URL('../dist/etcd.cjs', import.meta.url), 'latin1');
  const leader = await group.healthy();
  for (const key of rangeKeys) await leader.client.put({ key, value: benchValue }, putTimeoutMs);
  for (const workload of runnable) {
    const { name } = workload;
    const operations = Math.ceil(workload.operations * profileShare);
    await workload.run(leader.clientUrl, Math.ceil(operations * warmUpShare));
    const used = (): number[] => group.members.map(({ process }) => cpuSeconds(process.pid!) * 1e6);
    let usedUs: number[] = [];
    const profile = await profileOf(leader.process.pid!, async () => {
      const before = used();
      await workload.run(leader.clientUrl, operations);
      usedUs = used().map((us, i) => us - before[i]!);
    });
    const shares = sharesOf(profile, bundle);
    const leaderUs = usedUs[group.members.indexOf(leader)]! / operations;
    const membersUs = usedUs.reduce((sum, us) => sum + us, 0) / operations;
    found[name] = { leaderUs, membersUs, ...shares };
    console.log(`${name}: ${leaderUs.toFixed(1)} µs of the leader an operation\n${list(shares.rooms)}`);
    console.log(`  functions:\n${list(shares.functions)}\n`);
  }
} finally {
  await group.stop();
}
const command = ['npm run bench:profile', ...flags.only.flatMap((name) => ['--only', `"${name}"`])].join(' ');
const day = new Date(systemClock.nowMs()).toISOString().slice(0, 10);
const results = new URL('results/', import.meta.url);
mkdirSync(results, { recursive: true });
writeFileSync(new URL(`profile-${day}.json`, results), `${JSON.stringify({ command, workloads: found }, null, 2)}\n`);
const title = `# Where the leader's time goes\n\n\`${command}\`, ${day}: microseconds of CPU time an operation.\n\n`;
writeFileSync(new URL(`profile-${day}.md`, results), title + profileTable(found));
console.log(`written to bench/results/profile-${day}.json and .md`);
