import { generate } from './generate.ts';
import type { Call, Generated, Limits } from './generate.ts';

/** The calls of a workload, ready to run. */
export interface Session {
  readonly call: Call;
  close(): void | Promise<void>;
}

/** One kind of call, and how to measure it on a `Subject`: a store or an API. */
export interface Workload<Subject> {
  readonly name: string;
  readonly inFlight: number;
  /** calls a second for the latency; absent if only the rate matters */
  readonly rate?: number;
  /** the most calls of one phase, for calls that leave something behind */
  readonly callsMax?: number;
  /** true if it measures the first `callsMax` calls after a start, without a warm-up */
  readonly isCold?: true;
  /** the watch events of one call. Rates and CPU times are then those of events */
  readonly eventsPerCall?: number;
  open(subject: Subject, signal: AbortSignal | undefined): Session | Promise<Session>;
}

/** The CPU seconds that the servers have used since their start. A field is absent if it cannot be read. */
export interface Usage {
  readonly all?: number | undefined;
  readonly leader?: number | undefined;
  readonly leaderThreads?: ReadonlyMap<number, number> | undefined;
}

export interface Measured {
  readonly perSecond: number;
  /** the fixed rate at which the latency was measured. Absent for cold calls, whose latency is that at full speed */
  readonly latencyAtPerSecond?: number | undefined;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  /** the number of calls behind these two */
  readonly latencyCalls?: number;
  /** CPU time for a call, of all servers together */
  readonly cpuUs?: number | undefined;
  readonly leaderCpuUs?: number | undefined;
  /** of the leader's busiest thread */
  readonly leaderThreadCpuUs?: number | undefined;
  readonly generatorCpuUs: number;
  /** true if the generator hardly ever waited, so that the server may be faster than `perSecond` */
  readonly isGeneratorLimit: boolean;
}

const warmUpShare = 0.75;
/** A cold workload ends after so many durations, also if it has calls left. */
const coldDurationsMax = 5;
const busyShareMax = 0.9;
/** Above this share of the highest rate, latency is mostly time in a queue. */
const loadShareMax = 0.8;

export const rounded = (value: number): number => Number(value.toPrecision(value >= 1000 ? 5 : 3));

const latencyOf = ({ latencies, calls }: Generated): Pick<Measured, 'p50Ms' | 'p99Ms' | 'latencyCalls'> => ({
  latencyCalls: calls,
  p50Ms: rounded(latencies.percentile(0.5)),
  p99Ms: rounded(latencies.percentile(0.99)),
});

/** Returns the wanted rate, or about half of the highest one if the server cannot sustain it. */
export const rateFor = (wanted: number, highest: number): number =>
  wanted <= highest * loadShareMax ? wanted : Math.max(1, Number((highest / 2).toPrecision(1)));

function cpuOf(
  before: Usage,
  after: Usage,
  count: number,
): Pick<Measured, `${'cpu' | 'leaderCpu' | 'leaderThreadCpu'}Us`> {
  const each = (to?: number, from?: number): number | undefined =>
    to === undefined || from === undefined || to <= from ? undefined : rounded(((to - from) * 1e6) / count);
  const threads = [...(after.leaderThreads ?? [])].map(([id, used]) => used - (before.leaderThreads?.get(id) ?? 0));
  return {
    cpuUs: each(after.all, before.all),
    leaderCpuUs: each(after.leader, before.leader),
    leaderThreadCpuUs: threads.length === 0 ? undefined : each(Math.max(...threads), 0),
  };
}

/** Warms the servers up, measures the highest rate with its CPU time, and then the latency at a fixed rate. */
export async function measure<Subject extends { usage(): Promise<Usage> }>(
  workload: Workload<Subject>,
  subject: Subject,
  { durationMs, signal }: Pick<Limits, 'durationMs' | 'signal'>,
): Promise<Measured> {
  const { inFlight, rate, callsMax, isCold = false, eventsPerCall = 1 } = workload;
  const session = await workload.open(subject, signal);
  const limits = (share: number): Limits => ({ durationMs: durationMs * share, callsMax, signal });
  try {
    if (!isCold) await generate(session.call, { inFlight }, limits(warmUpShare));
    const before = await subject.usage();
    const ownBefore = process.cpuUsage();
    const fastest = await generate(session.call, { inFlight }, limits(isCold ? coldDurationsMax : 1));
    const { user, system } = process.cpuUsage(ownBefore);
    const count = fastest.calls * eventsPerCall;
    const measured = {
      perSecond: rounded(count / fastest.seconds),
      ...cpuOf(before, await subject.usage(), count),
      generatorCpuUs: rounded((user + system) / count),
      isGeneratorLimit: fastest.busyShare > busyShareMax,
    };
    if (isCold || rate === undefined) return { ...measured, ...latencyOf(fastest) };
    const perSecond = rateFor(rate, fastest.calls / fastest.seconds);
    const steady = await generate(session.call, { perSecond }, limits(1));
    return { ...measured, latencyAtPerSecond: perSecond, ...latencyOf(steady) };
  } finally {
    await session.close();
  }
}
