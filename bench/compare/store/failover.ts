/**
 * Measures how long a store of three members accepts no writes after its leader dies or hangs. It runs three processes
 * with default settings, and begins a write through each survivor every few milliseconds. The time ends with the first
 * acknowledgement of a write that began after the signal. Run: npm run bench -- failover [--kills 50] [--mode
 * kill|pause|stop|disk] [--peer kuorum|etcd]
 *
 * Prints a line for each try and a summary, and writes bench/results/failover-<peer>-<mode>.json.
 */
import { parseArgs } from 'node:util';
import { sleep, systemClock } from '../../../base/clock.ts';
import { SteadyWriter } from './steady-writer.ts';
import { scheduling, summaryOf } from '../../report/summary.ts';
import { StoreProcesses } from '../../targets/store-processes.ts';
import type { Peer, StoreMember } from '../../targets/store-processes.ts';
import { saveResult } from '../report/save-result.ts';

const members = 3;
const writePeriodMs = 5;
const writeTimeoutMs = 3_000;
const timeoutMs = 30_000;
const settleMs = 700;

const modes = ['kill', 'pause', 'stop', 'disk'] as const;
type Mode = (typeof modes)[number];

/** The messages of a failover in a survivor's log, in order. */
const steps: readonly (readonly [name: string, message: RegExp])[] = [
  ['close seen', /^no connection to peer|^a peer is gone/],
  ['no leader', /^no leader now/],
  ['campaign', /^campaigning/],
  ['elected', /leads term \d+$/],
  ['first commit', /^first commit/],
];

interface Try {
  readonly outageMs: number;
  /** when a survivor first logged each step, in whole milliseconds after the signal */
  readonly steps: Readonly<Record<string, number>>;
}

/** How long a write to the leader's log hangs in mode disk. */
const stuckMs = 4_000;

function strike(group: StoreProcesses, leader: StoreMember, mode: Mode): Promise<void> {
  if (mode === 'kill') return group.signal(leader, 'SIGKILL');
  if (mode === 'stop') return group.signal(leader, 'SIGTERM');
  if (mode === 'disk') return group.arm(leader, 'walBeforeSync', `1*sleep(${stuckMs})`);
  leader.process.kill('SIGSTOP');
  return Promise.resolve();
}

async function firstWrite(writers: readonly SteadyWriter[], sinceMs: number): Promise<number> {
  const deadline = sinceMs + timeoutMs;
  for (; systemClock.monotonicMs() < deadline; await sleep(2)) {
    const ends = writers.map((writer) => writer.firstAfter(sinceMs)).filter((end) => end !== undefined);
    if (ends.length > 0) return Math.min(...ends) - sinceMs;
  }
  throw new Error(`no write within ${timeoutMs} ms`);
}

/**
 * Returns the longest time without an acknowledged write until the leader hands over.
 * Writes continue with the other members' disks.
 */
async function longestGap(writers: readonly SteadyWriter[], sinceMs: number): Promise<number> {
  await sleep(stuckMs / 2);
  const ends = writers.flatMap(({ acknowledged }) => acknowledged.map(({ endedMs }) => endedMs));
  const moments = [sinceMs, ...ends.filter((end) => end > sinceMs).sort((a, b) => a - b), systemClock.monotonicMs()];
  return Math.max(...moments.slice(1).map((moment, i) => moment - moments[i]!));
}

function stepsOf(group: StoreProcesses, survivors: readonly StoreMember[], sinceWallMs: number): Try['steps'] {
  if (group.peer !== 'kuorum') return {};
  const lines = survivors.flatMap((member) => group.logSince(member, Math.floor(sinceWallMs)));
  const found: Record<string, number> = {};
  for (const [name, message] of steps) {
    const times = lines.filter(({ msg }) => message.test(msg)).map(({ atMs }) => atMs);
    if (times.length > 0) found[name] = Math.max(0, Math.round(Math.min(...times) - sinceWallMs));
  }
  return found;
}

async function once(group: StoreProcesses, mode: Mode, number: number): Promise<Try> {
  const leader = await group.healthy();
  const survivors = group.members.filter((member) => member !== leader);
  const writers = survivors.map(
    ({ client, name }) => new SteadyWriter(client, `failover/${name}`, writePeriodMs, writeTimeoutMs),
  );
  try {
    await sleep(settleMs + (number % 10) * 11); // different phases of the heartbeat
    if (writers.some((writer) => writer.acknowledged.length === 0)) throw new Error('no write before the strike');
    const sinceMs = systemClock.monotonicMs();
    const sinceWallMs = systemClock.nowMs();
    const struck = strike(group, leader, mode);
    const outageMs = mode === 'disk' ? await longestGap(writers, sinceMs) : await firstWrite(writers, sinceMs);
    await struck;
    await sleep(50); // members write their logs a moment later
    return { outageMs, steps: stepsOf(group, survivors, sinceWallMs) };
  } finally {
    for (const writer of writers) writer.stop();
    if (mode === 'disk') await sleep(stuckMs);
    else if (mode === 'pause') leader.process.kill('SIGCONT');
    else group.restart(leader);
  }
}

const { values: flags } = parseArgs({
  options: {
    kills: { type: 'string', default: '50' },
    mode: { type: 'string', default: 'kill' },
    peer: { type: 'string', default: 'kuorum' },
    'keep-logs': { type: 'boolean', default: false },
  },
});
const mode = modes.find((name) => name === flags.mode);
const peer = (['kuorum', 'etcd'] as const).find((name) => name === flags.peer);
if (mode === undefined || peer === undefined) throw new Error('--mode kill|pause|stop|disk, --peer kuorum|etcd');

async function measure(peer: Peer, mode: Mode, count: number): Promise<Try[]> {
  const group = await StoreProcesses.start(
    peer,
    members,
    mode === 'disk' ? { env: { GOFAIL_HTTP: '127.0.0.1:0' } } : {},
  );
  const tries: Try[] = [];
  try {
    for (let number = 1; number <= count; number++) {
      const one = await once(group, mode, number);
      tries.push(one);
      const shown = Object.entries(one.steps).map(([name, ms]) => `${name} ${ms}`);
      console.log(`${mode} ${number}: ${Math.round(one.outageMs)} ms  (${shown.join(', ')})`);
    }
  } finally {
    if (flags['keep-logs']) console.log(group.folder);
    await group.stop(flags['keep-logs']);
  }
  return tries;
}

const started = systemClock.nowMs();
const tries = await measure(peer, mode, Number(flags.kills));
const outage = summaryOf(tries.map(({ outageMs }) => outageMs));
const breakdown = Object.fromEntries(
  steps.map(([name]) => [name, summaryOf(tries.map((one) => one.steps[name]).filter((ms) => ms !== undefined))]),
);
console.log(`${peer}, ${mode}, ${tries.length} tries: milliseconds without writes`);
console.table({ outage, ...(peer === 'kuorum' && breakdown) });
saveResult(
  `failover-${peer}-${mode}`,
  `npm run bench -- failover --kills ${flags.kills} --mode ${mode} --peer ${peer}`,
  {
    date: new Date(started).toISOString(),
    scheduling: scheduling(),
    unit: 'ms from the signal to the first acknowledged write begun after it through a survivor, three members, defaults',
    outage,
    ...(peer === 'kuorum' && { breakdown }),
    tries,
  },
);
