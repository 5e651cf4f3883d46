/**
 * The load generator, with two ways to pace calls:
 *
 *     in flight    ├──1──┤├────3────┤├─5─┤     each answer starts the next call, which measures the highest rate
 *                  ├───2───┤├─4─┤├──6──┤
 *     fixed rate   ├─1─┤  ├──────2──────┤      call n is due at n / rate, whatever the server does. Its latency
 *                  ▲      ▲      ▲├──3───┤     counts from then: a stall delays every call that was due during it
 */
import { once } from 'node:events';
import { performance } from 'node:perf_hooks';
import { Worker } from 'node:worker_threads';
import { systemClock } from '../../base/clock.ts';
import { pollUntil } from '../../base/time/poll-until.ts';
import { Latencies } from './latencies.ts';

export type Done = (error?: Error) => void;
/** Starts one call, and calls `done` once in a later turn of the event loop. */
export type Call = (done: Done) => void;

export type Pace = { readonly inFlight: number } | { readonly perSecond: number };

export interface Limits {
  /** for how long new calls are started */
  readonly durationMs: number;
  readonly callsMax?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /**
   * gets each call's due time and end time, on the monotonic clock. If it is set, a failed
   * call does not end the run
   */
  readonly onEnd?: (dueMs: number, endMs: number, error: Error | undefined) => void;
}

export interface Generated {
  /** the calls that succeeded */
  readonly calls: number;
  /** from the start until the last response */
  readonly seconds: number;
  readonly latencies: Latencies;
  /** the share of `seconds` in which the generator's thread was busy, not waiting for responses */
  readonly busyShare: number;
}

/** At a fixed rate, at most this many calls are in flight; later ones wait. The wait counts as latency. */
const inFlightMax = 4096;
const silenceSecondsMax = 60;
const tickMsMin = 0.25;
const drainMsMax = 1000;

/**
 * Node.js timers fire up to a millisecond late, which would double the measured latency of a read. So a worker thread
 * keeps time with `Atomics.wait`, which is more precise.
 */
const tickerProgram = `
const { parentPort, workerData: periodMs } = require('node:worker_threads');
const never = new Int32Array(new SharedArrayBuffer(4));
const nowMs = () => Number(process.hrtime.bigint()) / 1e6;
const beginMs = nowMs();
parentPort.postMessage(beginMs);
for (;;) {
  Atomics.wait(never, 0, 0, periodMs - ((nowMs() - beginMs) % periodMs));
  parentPort.postMessage(0);
}`;

/**
 * Starts a thread that sends a message once per period. Resolves with the thread and the monotonic
 * time of its next tick.
 */
async function startTicker(periodMs: number): Promise<{ ticker: Worker; beginMs: number }> {
  const ticker = new Worker(tickerProgram, { eval: true, workerData: periodMs, execArgv: [] });
  const [machineMs] = (await once(ticker, 'message')) as [number];
  const offsetMs = systemClock.monotonicMs() - Number(process.hrtime.bigint()) / 1e6;
  // begin with a later tick, because the first message may have been delayed
  const firstMs = machineMs + offsetMs;
  return { ticker, beginMs: firstMs + Math.ceil((systemClock.monotonicMs() - firstMs) / periodMs) * periodMs };
}

/**
 * Makes calls until a limit is reached, and waits for their responses.
 * Rejects if a call fails (unless `onEnd` is set), if the server stops responding, or if the signal aborts.
 */
export async function generate(call: Call, pace: Pace, limits: Limits): Promise<Generated> {
  const { durationMs, signal, onEnd } = limits;
  const periodMs = 'perSecond' in pace ? 1000 / pace.perSecond : undefined;
  const paced = periodMs === undefined ? undefined : await startTicker(Math.max(tickMsMin, periodMs));
  const beginMs = paced?.beginMs ?? systemClock.monotonicMs();
  const slots = 'inFlight' in pace ? pace.inFlight : inFlightMax;
  let total = Math.min(limits.callsMax ?? Infinity, periodMs === undefined ? Infinity : durationMs / periodMs);
  const latencies = new Latencies();
  const busyBefore = performance.eventLoopUtilization();
  let started = 0;
  let ended = 0;
  let calls = 0;
  let silentSeconds = 0;
  let stopWatching = (): void => {};
  const finished = new Promise<number>((resolve, reject) => {
    const fail = (error: unknown): void => {
      total = 0;
      reject(error);
    };
    const start = (dueMs: number): void => {
      started++;
      call((error) => {
        const nowMs = systemClock.monotonicMs();
        ended++;
        silentSeconds = 0;
        onEnd?.(dueMs, nowMs, error);
        if (error === undefined) {
          calls++;
          latencies.add(nowMs - dueMs);
        } else if (onEnd === undefined) return fail(error);
        if (periodMs === undefined && nowMs - beginMs >= durationMs) total = 0;
        startDue(nowMs);
        if (ended === started && started >= total) resolve(nowMs);
      });
    };
    const nextDueMs = (nowMs: number): number => {
      if (started >= total || started - ended >= slots) return Infinity;
      return periodMs === undefined ? nowMs : beginMs + started * periodMs;
    };
    const startDue = (nowMs: number): void => {
      for (let dueMs = nextDueMs(nowMs); dueMs <= nowMs; dueMs = nextDueMs(nowMs)) start(dueMs);
    };
    stopWatching = systemClock.every(250, () => {
      silentSeconds += 0.25;
      if (signal?.aborted === true) fail(signal.reason);
      else if (silentSeconds > silenceSecondsMax) fail(new Error(`no answer within ${silenceSecondsMax} s`));
    });
    paced?.ticker.on('message', () => startDue(systemClock.monotonicMs()));
    startDue(systemClock.monotonicMs());
  });
  try {
    const seconds = ((await finished) - beginMs) / 1000;
    return { calls, seconds, latencies, busyShare: performance.eventLoopUtilization(busyBefore).utilization };
  } catch (error) {
    // wait for the calls in flight, or a write could reach the server after the caller has cleaned up
    await pollUntil(() => ended >= started, drainMsMax, 10);
    throw error;
  } finally {
    stopWatching();
    await paced?.ticker.terminate();
  }
}

/** Makes exactly `count` calls. */
export const repeat = (call: Call, count: number, inFlight: number, signal?: AbortSignal): Promise<Generated> =>
  generate(call, { inFlight }, { durationMs: Infinity, callsMax: count, signal });

/** Returns a call that runs an asynchronous function with the numbers 0, 1, 2 and so on. */
export function numbered(work: (number: number) => Promise<unknown>): Call {
  let next = 0;
  return (ended) => void work(next++).then(() => ended(), ended);
}
