/**
 * Measures `startCluster()`, which users call in tests: the time until it resolves, the CPU time of the cluster until
 * then, and the time of `stop()`:
 *
 *   npm run bench -- library [--rounds 10] [--nodes 1]
 *
 * On a busy machine, put `chrt -r 1` before the command (see scheduling() in summary.ts).
 */
import { createRequire } from 'node:module';
import { parseArgs } from 'node:util';
import { systemClock } from '../../../base/clock.ts';
import { childrenOf } from '../../../base/system/process-table.ts';
import type * as library from '../../../library/types.ts';
import { cpuSeconds } from '../../load/process-usage.ts';
import { scheduling, summaryOf } from '../../report/summary.ts';

const { values: flags } = parseArgs({
  options: { rounds: { type: 'string', default: '10' }, nodes: { type: 'string', default: '1' } },
});
const { startCluster } = createRequire(import.meta.url)('../../../dist/library.cjs') as typeof library;

const starts: number[] = [];
const cpu: number[] = [];
const stops: number[] = [];
for (let round = 0; round < Number(flags.rounds); round++) {
  const others = new Set(childrenOf(process.pid));
  const beganMs = systemClock.monotonicMs();
  const cluster = await startCluster({ nodes: Number(flags.nodes) });
  starts.push(systemClock.monotonicMs() - beganMs);
  const own = childrenOf(process.pid).filter((pid) => !others.has(pid));
  cpu.push(own.reduce((sum, pid) => sum + cpuSeconds(pid) * 1000, 0));
  const endsMs = systemClock.monotonicMs();
  await cluster.stop();
  stops.push(systemClock.monotonicMs() - endsMs);
}
console.log(`scheduling: ${scheduling()}; all in ms`);
console.table({ 'start to ready': summaryOf(starts), 'CPU time': summaryOf(cpu), stop: summaryOf(stops) });
