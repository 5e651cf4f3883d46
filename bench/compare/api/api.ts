/**
 * `kuorum apiserver` on a three-member `kuorum etcd`, beside the real kube-apiserver on a three-member etcd, on this
 * machine, taking turns, with default settings. The load comes from h2load (nghttp2-client) over TLS with a token, and
 * the watches from our own client.
 *
 *   npm run bench -- api [--rounds 3] [--only PART-OF-NAME ...] [--objects 12000] [--quick]
 *                         [--minutes 8]   begins no round after this time
 *
 * Prints a table; writes bench/results/api.json. Runs unattended, in less than 12 minutes,
 * and leaves nothing behind. If a measurement fails, the report names it, and the others continue.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { sleep, systemClock } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { findPeer } from '../../../testing/peers.ts';
import { ApiProcesses } from './api-processes.ts';
import { apiWorkloads, fill } from './api-workloads.ts';
import type { ApiWorkload } from './api-workloads.ts';
import { thisMachine } from '../../report/bench-result.ts';
import { versionOf } from '../../run/run-bench.ts';
import { describe, printTable, Results } from '../report/comparison.ts';
import { scheduling } from '../../report/summary.ts';
import type { Peer } from '../../targets/store-processes.ts';
import type { Figures } from '../report/comparison.ts';

const replicasName = 'API: three replicas';
const firstName = 'API: the first server, on an empty store';
const quickShare = 0.1;
const replicas = 3;
/** The pause in which buffers are written. */
const settleMs = 5000;
const realName = 'kube-apiserver';

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    only: { type: 'string', multiple: true, default: [] },
    objects: { type: 'string', default: '12000' },
    quick: { type: 'boolean', default: false },
    minutes: { type: 'string', default: '8' },
  },
});
const rounds = flags.quick ? 1 : Number(flags.rounds);
const share = flags.quick ? quickShare : 1;
const objects = Math.ceil(Number(flags.objects) * share);
const isWanted = (name: string): boolean => flags.only.length === 0 || flags.only.some((part) => name.includes(part));
const apiserver = findPeer('kube-apiserver');
const etcd = findPeer('etcd-3.7') ?? findPeer('etcd-3.6') ?? findPeer('etcd');
if (apiserver === undefined || etcd === undefined) {
  throw new Error('there is no kube-apiserver or no etcd to compare with: npm run peers');
}
const programs = { apiserver, etcd };
const results = new Results();
const loads: number[] = [];
const failures: { readonly workload: string; readonly side: string; readonly why: string }[] = [];
const startMs = systemClock.monotonicMs();

function record(round: string, name: string, group: ApiProcesses, figures: Figures): void {
  results.add(name, group.side, figures);
  loads.push(Math.round((loadavg()[0] ?? 0) * 10) / 10);
  console.log(`${round}  ${name}  ${group.side === 'kuorum' ? 'kuorum' : realName}  ${describe(figures)}`);
}

async function measure(round: string, workload: ApiWorkload, group: ApiProcesses): Promise<void> {
  const { name } = workload;
  try {
    record(round, name, group, await workload.run(group, share));
  } catch (error) {
    const why = messageOf(error).split('\n')[0]!;
    failures.push({ workload: name, side: group.side, why });
    console.log(`${round}  ${name}  ${group.side === 'kuorum' ? 'kuorum' : realName}  failed: ${why}`);
  }
}

/** Starts the other two replicas at once on the full store, measures the memory of all, and stops the two again. */
async function measureReplicas(group: ApiProcesses): Promise<void> {
  const added = await Promise.all(Array.from({ length: replicas - 1 }, () => group.addServer()));
  await sleep(settleMs);
  record('start', replicasName, group, {
    's to ready': Math.max(...added.map(({ readySeconds }) => readySeconds)),
    'resident MB': group.residentMB(),
  });
  for (const server of added) await group.removeServer(server);
}

async function startGroup(peer: Peer): Promise<ApiProcesses> {
  const group = await ApiProcesses.start(peer, programs);
  try {
    record('start', firstName, group, { 's to ready': group.servers[0]!.readySeconds });
    await fill(group, objects);
    if (isWanted(replicasName)) await measureReplicas(group);
    return group;
  } catch (error) {
    await group.stop();
    throw error;
  }
}

async function compare(): Promise<void> {
  const groups: ApiProcesses[] = [];
  try {
    for (const peer of ['kuorum', 'etcd'] as const) groups.push(await startGroup(peer));
    const endMs = startMs + Number(flags.minutes) * 60_000;
    for (let round = 1; round <= rounds; round++) {
      if (round > 1 && systemClock.monotonicMs() >= endMs) break;
      for (const workload of apiWorkloads.filter(({ name }) => isWanted(name))) {
        // change the order in each round, so that other work on the machine affects both
        for (const group of round % 2 === 1 ? groups : groups.toReversed()) {
          await measure(`round ${round}`, workload, group);
        }
      }
    }
  } finally {
    for (const group of groups) await group.stop();
  }
}

const loadBefore = loadavg().map((load) => Math.round(load * 10) / 10);
await compare();
const rows = results.rows();
printTable(rows, realName);
const date = new Date(systemClock.nowMs()).toISOString();
const machine = thisMachine();
const report = {
  date,
  command: `npm run bench -- api ${process.argv.slice(2).join(' ')}`.trim(),
  machine,
  scheduling: scheduling(),
  node: process.version,
  kubernetes: versionOf(apiserver),
  etcd: versionOf(etcd),
  unit: 'medians of the rounds; one API server over three store members, fsync on, JSON over TLS; CPU of all server processes together; watches: from the request of a change to the event at the client',
  load: {
    before: loadBefore,
    afterEachMeasurement: loads,
    what: 'load averages of one minute, what this run does included',
  },
  objects,
  rows,
  failures,
  rounds: results.rounds,
};
mkdirSync('bench/results', { recursive: true });
const name = `bench/results/api${flags.quick ? '-quick' : ''}`;
writeFileSync(`${name}.json`, `${JSON.stringify(report, null, 2)}\n`);
if (failures.length > 0) process.exitCode = 1;
console.log(`written to ${name}.json`);
