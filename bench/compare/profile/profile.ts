/**
 * Profiles the leader of a three-member `kuorum etcd`, once for each workload of `npm run bench`:
 *
 *   npm run bench -- profile [--only PART-OF-NAME ...]
 *
 * Prints where the CPU time goes, and writes the result to bench/runs/profile.json and profile.md. Takes about
 * two minutes.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { refuseUsage, scriptFlags } from '../../../base/testing/script-flags.ts';
import { systemClock } from '../../../base/clock.ts';
import { generate } from '../../load/generate.ts';
import { workloadName } from '../../report/bench-result.ts';
import { targetOf } from '../../targets/store-target.ts';
import { profileOf } from './cpu-profiler.ts';
import { sharesOf, type Share } from './profile-shares.ts';
import { profileTable, type WorkloadProfile } from './profile-table.ts';
import { StoreProcesses } from '../../targets/store-processes.ts';
import { furtherWorkloads, storeWorkloads } from '../../workloads/store-workloads.ts';

const { values: flags } = scriptFlags(import.meta.url, {
  options: { only: { type: 'string', multiple: true, default: [] } },
});
const isWanted = (name: string): boolean => flags.only.length === 0 || flags.only.some((part) => name.includes(part));
const warmUpMs = 2000;
/** Long enough for the CPU profiler to take thousands of samples. */
const profileMs = 3000;

const list = (shares: readonly Share[]): string =>
  shares.map(({ name, percent }) => `    ${percent.toFixed(1).padStart(5)} %  ${name}`).join('\n');

const mapText = readFileSync(new URL('../../../dist/etcd.cjs.map', import.meta.url), 'utf8');
const map = new SourceMap(JSON.parse(mapText) as SourceMapPayload);
function pathOf(line: number, column: number): string {
  const entry = map.findEntry(line, column);
  return 'originalSource' in entry ? entry.originalSource.replace('../', '') : 'the bundle';
}

const chosen = [...storeWorkloads, ...furtherWorkloads]
  .map((workload) => ({ ...workload, name: workloadName({ ...workload, workload: workload.name }) }))
  .filter(({ name, isCold }) => !isCold && isWanted(name));
if (chosen.length === 0) refuseUsage(`no workload has "${flags.only.join('" or "')}" in its name`);
const group = await StoreProcesses.start('kuorum', 3);
const found: Record<string, WorkloadProfile> = {};
try {
  const leader = await group.healthy();
  const target = await targetOf(group);
  for (const workload of chosen) {
    const { name, inFlight, callsMax, eventsPerCall = 1 } = workload;
    const session = await workload.open(target, undefined);
    await generate(session.call, { inFlight }, { durationMs: warmUpMs, callsMax });
    let leaderUs = 0;
    let membersUs = 0;
    const profile = await profileOf(leader.process.pid!, async () => {
      const before = await target.usage();
      const { calls } = await generate(session.call, { inFlight }, { durationMs: profileMs, callsMax });
      const after = await target.usage();
      const us = (part: 'leader' | 'all'): number => ((after[part]! - before[part]!) * 1e6) / (calls * eventsPerCall);
      leaderUs = us('leader');
      membersUs = us('all');
    });
    await session.close();
    const shares = sharesOf(profile, pathOf);
    found[name] = { leaderUs, membersUs, ...shares };
    console.log(`${name}: ${leaderUs.toFixed(1)} µs of leader CPU per operation\n${list(shares.rooms)}`);
    console.log(`  functions:\n${list(shares.functions)}\n`);
  }
} finally {
  await group.stop();
}
const command = ['npm run bench -- profile', ...flags.only.flatMap((name) => ['--only', `"${name}"`])].join(' ');
const day = new Date(systemClock.nowMs()).toISOString().slice(0, 10);
const results = new URL('../../runs/', import.meta.url);
mkdirSync(results, { recursive: true });
writeFileSync(new URL(`profile.json`, results), `${JSON.stringify({ command, workloads: found }, null, 2)}\n`);
const title = `# Where the leader's time goes\n\n\`${command}\`, ${day}: microseconds of CPU time per operation.\n\n`;
writeFileSync(new URL(`profile.md`, results), title + profileTable(found));
console.log(`written to bench/runs/profile.json and .md`);
