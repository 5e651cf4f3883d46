import { sleep, systemClock } from '../../base/clock.ts';
import { nameSuffix } from '../../base/random.ts';
import type { RangeResponse } from '../../wire/proto/etcd-types.ts';
import { generate, numbered } from '../load/generate.ts';
import { rounded } from '../load/measure.ts';
import type { StoreClient } from '../targets/store-client.ts';
import type { StoreMember, StoreProcesses } from '../targets/store-processes.ts';
import { keysBelow } from '../targets/store-target.ts';

export interface Failover {
  /** puts started each second */
  readonly perSecond: number;
  readonly killedAtMs: number;
  /** the time from the fault until a put sent after the fault is first acknowledged; undefined if none ever was */
  readonly outageMs: number | undefined;
  readonly acknowledged: number;
  /** puts that got an error or no response. The store may or may not have them */
  readonly failed: number;
  /** acknowledged puts that are missing on some member afterwards. The killed member is restarted and checked too */
  readonly lost: number;
  readonly bucketMs: number;
  /** acknowledged puts per second, for each time bucket */
  readonly rates: readonly number[];
}

const putTimeoutMs = 5000;
const outageMsMax = 60_000;
const bucketMs = 100;
const diskHangMs = 4000;

/** Each function starts a fault, and resolves with a function that ends the fault. */
export const leaderFaults = {
  kill: (group, leader) => group.signal(leader, 'SIGKILL').then(() => () => group.restart(leader)),
  stop: (group, leader) => group.signal(leader, 'SIGTERM').then(() => () => group.restart(leader)),
  pause(_, { process }) {
    process.kill('SIGSTOP');
    return Promise.resolve(() => process.kill('SIGCONT'));
  },
  disk: (group, leader) =>
    group.arm(leader, 'walBeforeSync', `1*sleep(${diskHangMs})`).then(() => () => sleep(diskHangMs)),
} satisfies Record<string, (group: StoreProcesses, leader: StoreMember) => Promise<() => unknown>>;
export type LeaderFault = keyof typeof leaderFaults;

interface Schedule {
  readonly fault: LeaderFault;
  readonly perSecond: number;
  /** the time from the start of the load to the fault */
  readonly afterMs: number;
  /** the minimum duration of the load. If writes have not resumed by then, the load continues until they do */
  readonly durationMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** Returns the sequence numbers of the puts that this member has stored with the right value. */
async function storedAt(client: StoreClient, prefix: string): Promise<Set<string>> {
  const { kvs } = await client.call<RangeResponse>('KV/Range', keysBelow(prefix));
  const pairs = kvs.map(({ key, value }) => [key, value].map((bytes) => Buffer.from(bytes).toString()));
  return new Set(pairs.flatMap(([key, value = '']) => (key === prefix + value ? [value] : [])));
}

/**
 * Puts new keys at a fixed rate through the followers, injects the fault into the leader, and then checks that each
 * member has each acknowledged key. `longestGapMs` is the longest time between two acknowledgements.
 */
export async function failLeader(
  group: StoreProcesses,
  { fault, perSecond, afterMs, durationMs, signal }: Schedule,
): Promise<{ failover: Failover; longestGapMs: number }> {
  const prefix = `/kuorum-bench/failover/${nameSuffix(8)}/`;
  const leader = await group.healthy();
  const survivors = group.members.filter((member) => member !== leader);
  const acknowledged: string[] = [];
  const endsMs: number[] = [];
  const rates = Array.from({ length: durationMs / bucketMs }, () => 0);
  let beginMs = Infinity;
  let killedMs = Infinity;
  let resumedMs = Infinity;
  let failed = 0;
  let begun: Promise<() => unknown> | undefined;
  const call = numbered(async (number) => {
    const startedMs = systemClock.monotonicMs();
    beginMs = Math.min(beginMs, startedMs);
    if (number === Math.floor((afterMs * perSecond) / 1000)) {
      killedMs = startedMs;
      begun = leaderFaults[fault](group, leader);
    }
    const put = { key: Buffer.from(`${prefix}${number}`), value: Buffer.from(`${number}`) };
    await survivors[number % survivors.length]!.client.put(put, putTimeoutMs);
    acknowledged.push(`${number}`);
    endsMs.push(systemClock.monotonicMs());
    if (startedMs >= killedMs) resumedMs = Math.min(resumedMs, systemClock.monotonicMs());
  });
  const onEnd = (_: number, endMs: number, error: Error | undefined): void => {
    const bucket = Math.floor((endMs - beginMs) / bucketMs);
    if (error !== undefined) failed++;
    else if (bucket < rates.length) rates[bucket]! += 1000 / bucketMs;
  };
  await generate(call, { perSecond }, { durationMs, signal, onEnd });
  // on a slow machine the outage may outlast `durationMs`, so keep writing until a put succeeds
  const isOut = (): boolean => resumedMs === Infinity && systemClock.monotonicMs() - killedMs < outageMsMax;
  while (isOut()) await generate(call, { perSecond: 10 }, { durationMs: 500, signal, onEnd });
  const endFault = await begun;
  await endFault?.();
  await group.healthy();
  const stored = await Promise.all(group.members.map(({ client }) => storedAt(client, prefix)));
  const failover = {
    perSecond,
    killedAtMs: Math.round(killedMs - beginMs),
    outageMs: resumedMs === Infinity ? undefined : rounded(resumedMs - killedMs),
    acknowledged: acknowledged.length,
    failed,
    lost: acknowledged.filter((number) => stored.some((numbers) => !numbers.has(number))).length,
    bucketMs,
    rates,
  };
  return { failover, longestGapMs: endsMs.reduce((most, end, i) => Math.max(most, end - (endsMs[i - 1] ?? end)), 0) };
}
