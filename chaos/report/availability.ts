import type { FaultRecord } from '../faults/fault-record.ts';
import type { Done } from '../load/activity.ts';

export interface Outage {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Availability {
  /** the fraction of the time without an outage, from 0 to 1 */
  readonly available: number;
  /** periods longer than `outageMinMs` in which clients waited and no write was acknowledged */
  readonly outages: readonly Outage[];
  readonly longestMs: number;
  readonly calls: number;
  readonly answered: number;
  readonly writes: number;
  /** true if the clients tried a write or met an outage in the measured time. Otherwise `available` means nothing */
  readonly isMeasured: boolean;
}

/** A stall that is longer than this is an outage. Shorter ones are normal. */
const outageMinMs = 300;

const isAcknowledged = ({ ok, write }: Done): boolean => ok && write;

/**
 * Returns the periods between `fromMs` and `endMs` in which clients waited and no write was acknowledged. Clients wait
 * during a call, and between two failed calls with no acknowledged write in between. Other time is idle:
 *
 *     calls    -ok      --failed   --failed       ---ok
 *     stalls   =        =============             ===
 */
function stallsOf(done: readonly Done[], fromMs: number, endMs: number): Outage[] {
  const calls = done.toSorted((a, b) => a.endMs - b.endMs);
  let failedMs = Infinity;
  const waits = calls.map((call) => {
    const startMs = call.ok ? call.startMs : Math.min(call.startMs, failedMs);
    if (!call.ok) failedMs = call.endMs;
    else if (call.write) failedMs = Infinity;
    return { ...call, startMs };
  });
  // from the last wait to the first, join those that overlap, and split at each acknowledged write
  const stalls: { fromMs: number; toMs: number }[] = [];
  for (const wait of waits.reverse()) {
    const later = stalls.at(-1);
    const startMs = Math.min(wait.startMs, later?.fromMs ?? Infinity);
    if (later !== undefined && later.fromMs <= wait.endMs && !isAcknowledged(wait)) later.fromMs = startMs;
    else {
      if (later !== undefined) later.fromMs = Math.max(later.fromMs, wait.endMs);
      stalls.push({ fromMs: startMs, toMs: wait.endMs });
    }
  }
  return stalls
    .map((stall) => ({ fromMs: Math.max(stall.fromMs, fromMs), toMs: Math.min(stall.toMs, endMs) }))
    .filter((stall) => lengthOf(stall) > 0)
    .reverse();
}

/**
 * An outage longer than this fails the run. Faults are much shorter than this, and always leave or restore a
 * majority.
 */
const outageMaxMs = 60_000;

/**
 * Describes each outage that is longer than `outageMaxMs` plus `allowedMs`. `allowedMs` is extra time for the user's
 * settings, such as long faults or long pauses between calls.
 */
export const tooLong = (api: string, { outages }: Availability, allowedMs = 0): string[] =>
  outages
    .filter((outage) => lengthOf(outage) > outageMaxMs + allowedMs)
    .map(({ fromMs, toMs }) => {
      const [from, to] = [fromMs, toMs].map((ms) => (ms / 1000).toFixed(1));
      return `no write to the ${api} API was acknowledged from ${from} s to ${to} s`;
    });

const lengthOf = ({ fromMs, toMs }: Outage): number => toMs - fromMs;

/** Measures from `fromMs` on, normally the first fault. Before that, the clients may still be connecting. */
export function availabilityOf(done: readonly Done[], endMs: number, fromMs = 0): Availability {
  const all = stallsOf(done, fromMs, endMs);
  const outages = all.filter((gap) => lengthOf(gap) > outageMinMs);
  const out = outages.reduce((sum, gap) => sum + lengthOf(gap), 0);
  return {
    available: endMs > fromMs ? 1 - out / (endMs - fromMs) : 1,
    outages,
    longestMs: Math.round(all.reduce((most, gap) => Math.max(most, lengthOf(gap)), 0)),
    calls: done.length,
    answered: done.filter(({ ok }) => ok).length,
    writes: done.filter(isAcknowledged).length,
    isMeasured: outages.length > 0 || done.some((call) => call.write && call.endMs > fromMs && call.startMs < endMs),
  };
}

export interface FaultSummary {
  readonly fault: string;
  readonly count: number;
  readonly leaderHits: number;
  /** the median, over all faults of this kind, of the longest stall that each fault caused */
  readonly medianMs: number;
  readonly longestMs: number;
}

/** How long after its end a fault can still cause an outage, for example because a replica rejoins the cluster. */
const aftermathMs = 2000;

/**
 * Returns the fault that most likely caused a gap in the writes. The fault must have been active during the gap or just
 * before it. The fault whose start is closest to the gap's start wins.
 */
export function causeOf(gap: Outage, faults: readonly FaultRecord[]): FaultRecord | undefined {
  const distance = ({ fromMs }: FaultRecord): number => Math.abs(fromMs - gap.fromMs);
  const around = faults.filter(({ fromMs, toMs }) => gap.toMs > fromMs && gap.fromMs < toMs + aftermathMs);
  return around.sort((a, b) => distance(a) - distance(b))[0];
}

export function outagesByFault(faults: readonly FaultRecord[], done: readonly Done[], endMs: number): FaultSummary[] {
  const all = stallsOf(done, faults[0]?.fromMs ?? 0, endMs);

  const longestOf = new Map<FaultRecord | undefined, number>();
  for (const gap of all) {
    const cause = causeOf(gap, faults);
    longestOf.set(cause, Math.max(longestOf.get(cause) ?? 0, lengthOf(gap)));
  }
  return [...Map.groupBy(faults, ({ fault }) => fault)]
    .map(([fault, records]) => {
      const sorted = records.map((record) => longestOf.get(record) ?? 0).sort((a, b) => a - b);
      return {
        fault,
        count: sorted.length,
        leaderHits: records.filter(({ leaderHit }) => leaderHit).length,
        medianMs: Math.round(sorted[Math.floor(sorted.length / 2)] ?? 0),
        longestMs: Math.round(sorted.at(-1) ?? 0),
      };
    })
    .sort((a, b) => b.longestMs - a.longestMs);
}

export interface Throughput {
  readonly bucketMs: number;
  /** answered calls per second in each bucket of time */
  readonly rates: readonly number[];
}

const bucketsAbout = 240;
const bucketMsMin = 250;

/** Returns the throughput over time. A shorter run gets shorter buckets, so that its brief outages stay visible. */
export function throughputOf(done: readonly Done[], endMs: number): Throughput {
  const bucketMs = Math.max(bucketMsMin, Math.round(endMs / bucketsAbout / bucketMsMin) * bucketMsMin);
  const counts = Array.from({ length: Math.max(1, Math.floor(endMs / bucketMs)) }, () => 0);
  const last = counts.length - 1;
  for (const { endMs: at, ok } of done) {
    if (ok && at < endMs) counts[Math.min(last, Math.floor(at / bucketMs))]!++;
  }
  // add the leftover milliseconds to the last bucket, because a separate bucket would be too short for a rate
  const lengthMs = (bucket: number): number => (bucket < last ? bucketMs : Math.max(1, endMs - last * bucketMs));
  return { bucketMs, rates: counts.map((count, bucket) => Math.round((count * 1000) / lengthMs(bucket))) };
}
