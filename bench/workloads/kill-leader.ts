import { systemClock } from '../../base/clock.ts';
import type { RangeResponse } from '../../wire/proto/etcd-types.ts';
import { generate, numbered } from '../load/generate.ts';
import { rateFor, rounded } from '../load/measure.ts';
import type { StoreClient } from '../targets/store-client.ts';
import type { StoreProcesses } from '../targets/store-processes.ts';
import { keysBelow } from '../targets/store-target.ts';

export interface Failover {
  /** puts started each second */
  readonly perSecond: number;
  readonly killedAtMs: number;
  /** from the signal until the first put that was started after it is acknowledged; absent if there was none */
  readonly outageMs: number | undefined;
  readonly acknowledged: number;
  /** puts that got an error or no answer. The store may or may not have them */
  readonly failed: number;
  /** acknowledged puts that a member lacks afterwards. The killed member is started again and counts too */
  readonly lost: number;
  readonly bucketMs: number;
  /** acknowledged puts a second in each bucket */
  readonly rates: readonly number[];
}

const wantedRate = 1000;
const killAfterMs = 1500;
const durationMs = 5000;
const putTimeoutMs = 5000;
const outageMsMax = 60_000;
const bucketMs = 100;
const prefix = '/kuorum-bench/failover/';

/** Returns the numbers of the puts whose key and value a member has. */
async function storedAt(client: StoreClient): Promise<Set<string>> {
  const { kvs } = await client.call<RangeResponse>('KV/Range', keysBelow(prefix));
  const pairs = kvs.map(({ key, value }) => [key, value].map((bytes) => Buffer.from(bytes).toString()));
  return new Set(pairs.flatMap(([key, value = '']) => (key === prefix + value ? [value] : [])));
}

/**
 * Puts new keys at a fixed rate through the followers, kills the leader, and then looks for each acknowledged key in
 * each member. `highestRate` is that of puts through the leader, in the slowest of the compared stores.
 */
export async function killLeader(
  group: StoreProcesses,
  highestRate: number,
  signal: AbortSignal | undefined,
): Promise<Failover> {
  const perSecond = rateFor(wantedRate, highestRate / 2);
  const leader = await group.healthy();
  const survivors = group.members.filter((member) => member !== leader);
  const acknowledged: string[] = [];
  const rates = Array.from({ length: durationMs / bucketMs }, () => 0);
  let beginMs = Infinity;
  let killedMs = Infinity;
  let resumedMs = Infinity;
  let failed = 0;
  let killed: Promise<void> | undefined;
  const call = numbered(async (number) => {
    const startedMs = systemClock.monotonicMs();
    beginMs = Math.min(beginMs, startedMs);
    if (number === Math.floor((killAfterMs * perSecond) / 1000)) {
      killedMs = startedMs;
      killed = group.signal(leader, 'SIGKILL');
    }
    const put = { key: Buffer.from(`${prefix}${number}`), value: Buffer.from(`${number}`) };
    await survivors[number % survivors.length]!.client.put(put, putTimeoutMs);
    acknowledged.push(`${number}`);
    if (startedMs >= killedMs) resumedMs = Math.min(resumedMs, systemClock.monotonicMs());
  });
  const onEnd = (_: number, endMs: number, error: Error | undefined): void => {
    const bucket = Math.floor((endMs - beginMs) / bucketMs);
    if (error !== undefined) failed++;
    else if (bucket < rates.length) rates[bucket]! += 1000 / bucketMs;
  };
  await generate(call, { perSecond }, { durationMs, signal, onEnd });
  // on a slow machine the outage may last longer than the picture
  const isOut = (): boolean => resumedMs === Infinity && systemClock.monotonicMs() - killedMs < outageMsMax;
  while (isOut()) await generate(call, { perSecond: 10 }, { durationMs: 500, signal, onEnd });
  await killed;
  group.restart(leader);
  await group.healthy();
  const stored = await Promise.all(group.members.map(({ client }) => storedAt(client)));
  return {
    perSecond,
    killedAtMs: Math.round(killedMs - beginMs),
    outageMs: resumedMs === Infinity ? undefined : rounded(resumedMs - killedMs),
    acknowledged: acknowledged.length,
    failed,
    lost: acknowledged.filter((number) => stored.some((numbers) => !numbers.has(number))).length,
    bucketMs,
    rates,
  };
}
