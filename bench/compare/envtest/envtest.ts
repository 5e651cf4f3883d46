/**
 * Starts and stops an API server with its etcd the way controller-runtime's envtest does: `kuorum envtest` beside the
 * real kube-apiserver and etcd, taking turns. Also measures `startCluster()` of the package's library.
 *
 *   npm run bench -- envtest [--rounds 5] [--save]
 *
 * On a busy machine, put `chrt -r 1` before the command (see scheduling() in summary.ts).
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { sleep, systemClock } from '../../../base/clock.ts';
import { findPeer } from '../../../testing/peers.ts';
import type * as library from '../../../library/types.ts';
import { EnvtestPlane, writeFiles } from './envtest-plane.ts';
import type { PlaneFiles, Programs } from './envtest-plane.ts';
import { printTable, Results } from '../report/comparison.ts';
import { scheduling, summaryOf } from '../../report/summary.ts';
import { saveResult } from '../report/save-result.ts';

/** The pause before memory is measured. */
const settleMs = 3000;

const { values: flags } = parseArgs({
  options: { rounds: { type: 'string', default: '5' }, save: { type: 'boolean', default: false } },
});
const assets = fileURLToPath(new URL('../../../bin/envtest', import.meta.url));
const apiserver = findPeer('kube-apiserver');
const etcd = findPeer('etcd-3.6') ?? findPeer('etcd');
if (apiserver === undefined || etcd === undefined) {
  throw new Error('there is no kube-apiserver or no etcd to compare with: npm run peers');
}
process.env['KUORUM_NO_BUILD'] = '1'; // an installed package has nothing to build
const sides: Readonly<Record<'kuorum' | 'real', Programs>> = {
  kuorum: { apiserver: join(assets, 'kube-apiserver'), etcd: join(assets, 'etcd'), apiserverFlags: [] },
  // without them it looks for this machine's address in a network, and this benchmark needs none
  real: { apiserver, etcd, apiserverFlags: ['--advertise-address=192.0.2.1', '--endpoint-reconciler-type=none'] },
};

/** Returns the CPU time of all ended processes that this one started. */
function endedSeconds(): number {
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

async function round(side: 'kuorum' | 'real', folder: string, files: PlaneFiles, results: Results): Promise<void> {
  const plane = new EnvtestPlane(sides[side], join(folder, side), files);
  try {
    const startMs = systemClock.monotonicMs();
    const before = endedSeconds();
    await plane.start();
    const readyMs = systemClock.monotonicMs();
    const cpu = endedSeconds() - before + plane.cpuSeconds();
    await sleep(settleMs);
    const memory = plane.memoryMB();
    const stopMs = systemClock.monotonicMs();
    await plane.stop();
    results.add('envtest', side, {
      'start, ms': readyMs - startMs,
      'start, processor ms': cpu * 1000,
      'memory, MB': memory,
      'stop, ms': systemClock.monotonicMs() - stopMs,
    });
  } finally {
    await plane.stop();
  }
}

/** Returns the times until `startCluster()` resolves, in milliseconds. */
async function libraryStarts(rounds: number): Promise<number[]> {
  const { startCluster } = createRequire(import.meta.url)('../../../dist/library.cjs') as typeof library;
  const times: number[] = [];
  for (let i = 0; i < rounds; i++) {
    const startMs = systemClock.monotonicMs();
    const cluster = await startCluster();
    times.push(systemClock.monotonicMs() - startMs);
    await cluster.stop();
  }
  return times;
}

const folder = mkdtempSync(join(tmpdir(), 'kuorum-bench-envtest-'));
const results = new Results();
let starts: number[] = [];
try {
  const files = await writeFiles(join(folder, 'pki'));
  for (let i = 0; i < Number(flags.rounds); i++) {
    for (const side of ['kuorum', 'real'] as const) await round(side, folder, files, results);
  }
  starts = await libraryStarts(Number(flags.rounds));
} finally {
  rmSync(folder, { recursive: true, force: true });
}
console.log(`scheduling: ${scheduling()}; medians of ${flags.rounds} rounds`);
printTable(results.rows(), 'real');
console.log('startCluster() with one replica, ms:');
console.table([summaryOf(starts)]);
if (flags.save) {
  saveResult('envtest', `npm run bench -- envtest ${process.argv.slice(2).join(' ')}`, {
    scheduling: scheduling(),
    rows: results.rows(),
    startCluster: summaryOf(starts),
  });
}
