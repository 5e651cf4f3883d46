import { sleep, systemClock } from '../../../base/clock.ts';
import { numbered, repeat } from '../../load/generate.ts';
import { residentBytes } from '../../load/process-usage.ts';
import type { StoreMember, StoreProcesses } from '../../targets/store-processes.ts';
import type { Figures } from '../report/comparison.ts';
import { benchValue } from '../../workloads/store-calls.ts';

const putsPerTxn = 128;
const txnsInFlight = 16;
const timeoutMs = 60_000;
const settleMs = 10_000;
/** The number of puts while a member is down. */
const missedPuts = 50_000;
const pollMs = 10;
const waitMsMax = 300_000;

/** Puts `count` keys with values of 256 B, many at a time. `keyOf` maps 0, 1, 2… to the keys. */
export async function fill({ client }: StoreMember, count: number, keyOf: (number: number) => string): Promise<void> {
  const txn = (number: number): Promise<unknown> => {
    const first = number * putsPerTxn;
    const success = Array.from({ length: Math.min(putsPerTxn, count - first) }, (_, i) => ({
      requestPut: { key: Buffer.from(keyOf(first + i)), value: benchValue },
    }));
    return client.txn({ success }, timeoutMs);
  };
  await repeat(numbered(txn), Math.ceil(count / putsPerTxn), txnsInFlight);
}

const bigKey = (number: number): string => `big/${String(number).padStart(9, '0')}`;

/** Returns the milliseconds until the member answers and its applied index has reached that of `leader`. */
async function untilCurrent(member: StoreMember, leader: StoreMember): Promise<number> {
  const startedMs = systemClock.monotonicMs();
  const applied = ({ client }: StoreMember): Promise<number> =>
    client.status().then(
      (status) => status.raftAppliedIndex,
      () => NaN,
    );
  for (;;) {
    const [wanted, own] = await Promise.all([applied(leader), applied(member)]);
    const tookMs = systemClock.monotonicMs() - startedMs;
    if (own >= wanted) return tookMs;
    if (tookMs > waitMsMax) throw new Error(`${member.name} has not caught up after ${waitMsMax} ms`);
    await sleep(pollMs);
  }
}

/** Measures a store with many keys: its memory use, its startup time, and how long a member takes to catch up. */
export async function measureBigStore(group: StoreProcesses, keys: number): Promise<Figures> {
  const leader = await group.healthy();
  const startedMs = systemClock.monotonicMs();
  await fill(leader, keys, bigKey);
  const fillS = (systemClock.monotonicMs() - startedMs) / 1000;
  await sleep(settleMs);
  const resident = group.members.map(({ process }) => residentBytes(process.pid!));
  const member = group.members.find((each) => each !== leader)!;
  await group.signal(member, 'SIGKILL');
  group.restart(member);
  const startMs = await untilCurrent(member, leader);
  await group.signal(member, 'SIGKILL');
  await fill(leader, missedPuts, (number) => bigKey(keys + number));
  group.restart(member);
  const catchUpMs = await untilCurrent(member, leader);
  return {
    'keys loaded/s': keys / fillS,
    'resident MiB': resident.reduce((sum, bytes) => sum + bytes, 0) / resident.length / 2 ** 20,
    'start ms': startMs,
    'catch-up ms': catchUpMs,
  };
}
