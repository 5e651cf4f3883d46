/**
 * Measures a member with a million keys: resident memory after writing them, and after a start with them, and the duration
 * of that start. It compares `kuorum etcd` with etcd, one member each, with default settings. Run: npm run bench:memory -- [--keys 1000000]
 *
 * Prints a table and writes bench/results/memory-<date>.json.
 */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { sleep, systemClock } from '../../base/clock.ts';
import { StoreProcesses } from '../targets/store-processes.ts';
import type { Peer, StoreMember } from '../targets/store-processes.ts';
import { saveResult } from '../report/save-result.ts';
import { benchValue } from '../workloads/store-calls.ts';
import { fill } from './big-store.ts';

const startTimeoutMs = 300_000;
/** The pause in which buffers are written. */
const settleMs = 15_000;

interface Memory {
  readonly residentMB: number;
  /** the part that is not the content of a file, which the system could drop */
  readonly anonymousMB: number;
}
interface Measured {
  readonly peer: Peer;
  readonly loadS: number;
  readonly loaded: Memory;
  readonly peakMB: number;
  readonly startMs: number;
  readonly started: Memory;
}

function field(member: StoreMember, name: string): number {
  const text = readFileSync(`/proc/${member.process.pid}/status`, 'utf8');
  return Math.round(Number(new RegExp(`^${name}:\\s*(\\d+) kB`, 'm').exec(text)?.[1]) / 1024);
}
const memoryOf = (member: StoreMember): Memory => ({
  residentMB: field(member, 'VmRSS'),
  anonymousMB: field(member, 'RssAnon'),
});

async function untilIdle(member: StoreMember): Promise<void> {
  await sleep(settleMs);
  // a status request costs nothing and shows that the member answers
  await member.client.status();
}

async function measure(peer: Peer, keys: number): Promise<Measured> {
  const group = await StoreProcesses.start(peer, 1);
  const member = group.members[0]!;
  try {
    const beginMs = systemClock.monotonicMs();
    // like real names, the keys are not in order and begin alike
    await fill(member, keys, (number) => `/registry/bench/${String((number * 7919) % keys).padStart(10, '0')}`);
    const loadS = (systemClock.monotonicMs() - beginMs) / 1000;
    await untilIdle(member);
    const loaded = memoryOf(member);
    const peakMB = field(member, 'VmHWM');
    await group.signal(member, 'SIGTERM');
    const stoppedMs = systemClock.monotonicMs();
    group.restart(member);
    await group.healthy(startTimeoutMs);
    const startMs = Math.round(systemClock.monotonicMs() - stoppedMs);
    await untilIdle(member);
    return { peer, loadS: Math.round(loadS), loaded, peakMB, startMs, started: memoryOf(member) };
  } finally {
    await group.stop();
  }
}

const { values: flags } = parseArgs({
  options: { keys: { type: 'string', default: '1000000' }, peer: { type: 'string', default: 'kuorum,etcd' } },
});
const keys = Number(flags.keys);
const peers = (['kuorum', 'etcd'] as const).filter((peer) => flags.peer.split(',').includes(peer));
const measured: Measured[] = [];
for (const peer of peers) {
  const one = await measure(peer, keys);
  measured.push(one);
  console.log(JSON.stringify(one));
}
saveResult('memory', `npm run bench:memory -- --keys ${keys}`, {
  what: `${keys} keys with values of ${benchValue.length} bytes, one member, default settings`,
  measured,
});
