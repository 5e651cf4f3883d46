import { messageOf } from '../../base/message-of.ts';
import { generate, type Call, type Generated, type Limits, type Pace } from './generate.ts';

/** The calls of a workload, ready to run. */
export interface Session {
  readonly call: Call;
  close(): void | Promise<void>;
}

/** One kind of call, and how to measure it on a `Subject`: a store or an API. */
export interface Workload<Subject> {
  readonly name: string;
  readonly inFlight: number;
  /** the calls per second at which latency is measured; absent if only throughput matters */
  readonly rate?: number;
  /** replaces `rate`, and is not lowered for a slow subject */
  readonly exactRate?: number | undefined;
  /** the maximum number of calls in one phase. Set for workloads whose calls add objects or revisions */
  readonly callsMax?: number;
  /** true to measure the first `callsMax` calls after the subject starts, without a warm-up or a time limit */
  readonly isCold?: true;
  /** the number of watch events that one call causes. If it is set, rates and CPU times are per event */
  readonly eventsPerCall?: number;
  open(subject: Subject, signal: AbortSignal | undefined): Session | Promise<Session>;
}

/** The CPU seconds that the servers have used since their start. A field is absent if it cannot be read. */
export interface Usage {
  readonly all?: number | undefined;
  readonly leader?: number | undefined;
  readonly leaderThreads?: ReadonlyMap<number, number> | undefined;
}

/** The subject of a measurement: a store or an API server. */
export interface Measurable {
  usage(): Promise<Usage>;
  /** Rejects if the subject has too little free space for the next phase. */
  checkRoom?(): Promise<void>;
}

/** The results of one round. */
export interface Measured {
  readonly perSecond: number;
  /** the fixed rate at which the latency was measured. Absent if it was measured at full speed */
  readonly latencyAtPerSecond?: number | undefined;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  /** the number of calls from which p50 and p99 were computed */
  readonly latencyCalls?: number;
  /** CPU time per call, summed over all servers */
  readonly cpuUs?: number | undefined;
  readonly leaderCpuUs?: number | undefined;
  /** CPU time per call in the leader's busiest thread */
  readonly leaderThreadCpuUs?: number | undefined;
  readonly generatorCpuUs: number;
  /** true if the load generator was the bottleneck, so the server may be faster than `perSecond` */
  readonly isGeneratorLimit: boolean;
}

/** The rounds of one workload on one subject. After an error, there are fewer rounds than requested. */
export interface Outcome {
  readonly rounds: Measured[];
  error?: string;
}

export interface Phases extends Pick<Limits, 'durationMs' | 'signal'> {
  readonly rounds: number;
}

/** The maximum number of phases of a workload: a warm-up, then a throughput and a latency phase per round. */
export const phaseCount = (rounds: number): number => 1 + 2 * rounds;

const warmUpShare = 0.75;
const busyShareMax = 0.9;
/** Above this fraction of the maximum throughput, latency is mostly queueing time. */
const loadShareMax = 0.8;

export const rounded = (value: number): number => Number(value.toPrecision(value >= 1000 ? 5 : 3));

const latencyOf = ({ latencies, calls }: Generated): Pick<Measured, 'p50Ms' | 'p99Ms' | 'latencyCalls'> => ({
  latencyCalls: calls,
  p50Ms: rounded(latencies.percentile(0.5)),
  p99Ms: rounded(latencies.percentile(0.99)),
});

/**
 * Returns `wanted` if it is at most `loadShareMax` of the `highest` measured rate; otherwise about half of `highest`.
 */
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

async function fastestPhase(
  subject: Measurable,
  run: () => Promise<Generated>,
  eventsPerCall: number,
): Promise<Measured> {
  const before = await subject.usage();
  const ownBefore = process.cpuUsage();
  const fastest = await run();
  const { user, system } = process.cpuUsage(ownBefore);
  const count = fastest.calls * eventsPerCall;
  return {
    perSecond: rounded(count / fastest.seconds),
    ...cpuOf(before, await subject.usage(), count),
    generatorCpuUs: rounded((user + system) / count),
    isGeneratorLimit: fastest.busyShare > busyShareMax,
    ...latencyOf(fastest),
  };
}

interface Contender<Subject> {
  readonly subject: Subject;
  readonly outcome: Outcome;
  session?: Session;
}

/**
 * Warms the subjects up, measures their maximum throughput and CPU time, and then their latencies at one fixed rate
 * that all of them sustain. The subjects take turns in each round, so that a change of the machine's load affects all
 * equally. A subject gets no call after its first error.
 */
export async function measure<Subject extends Measurable>(
  workload: Workload<Subject>,
  subjects: readonly Subject[],
  { durationMs, signal, rounds }: Phases,
): Promise<Outcome[]> {
  const { inFlight, rate, callsMax, isCold = false, eventsPerCall = 1 } = workload;
  const all = subjects.map((subject): Contender<Subject> => ({ subject, outcome: { rounds: [] } }));
  const working = (): Contender<Subject>[] => all.filter(({ outcome }) => outcome.error === undefined);
  const inTurn = async (phase: (one: Contender<Subject>) => Promise<unknown>): Promise<void> => {
    for (const one of working()) {
      signal?.throwIfAborted();
      try {
        await one.subject.checkRoom?.();
        await phase(one);
      } catch (error) {
        one.outcome.error = messageOf(error);
      }
    }
    signal?.throwIfAborted();
  };
  const load = ({ session }: Contender<Subject>, pace: Pace, share = 1): Promise<Generated> =>
    generate(session!.call, pace, { durationMs: isCold ? Infinity : durationMs * share, callsMax, signal });
  try {
    await inTurn(async (one) => (one.session = await workload.open(one.subject, signal)));
    if (!isCold) await inTurn((one) => load(one, { inFlight }, warmUpShare));
    for (let round = 0; round < rounds; round++) {
      await inTurn(async (one) => {
        one.outcome.rounds.push(await fastestPhase(one.subject, () => load(one, { inFlight }), eventsPerCall));
      });
    }
    if (rate === undefined) return all.map(({ outcome }) => outcome);
    const highest = working().flatMap(({ outcome }) => outcome.rounds.map((one) => one.perSecond / eventsPerCall));
    const perSecond = workload.exactRate ?? rateFor(rate, Math.min(...highest));
    for (let round = 0; round < rounds; round++) {
      await inTurn(async (one) => {
        const latency = latencyOf(await load(one, { perSecond }));
        one.outcome.rounds[round] = { ...one.outcome.rounds[round]!, latencyAtPerSecond: perSecond, ...latency };
      });
    }
    return all.map(({ outcome }) => outcome);
  } finally {
    for (const { session } of all) await session?.close();
  }
}
