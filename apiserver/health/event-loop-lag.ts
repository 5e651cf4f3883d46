import { createHistogram } from 'node:perf_hooks';
import { Gauge, Histogram, type Registry } from 'prom-client';
import { inBackground, systemClock } from '../../base/clock.ts';
import { mainThreadCpu } from './thread-cpu.ts';

/** How often a busy process measures. Node.js' own monitor measures every 10 ms, even in an idle process. */
const busyPeriodMs = 20;
const restingPeriodMs = 1000;
/** The share of a CPU from which a process counts as busy. An idle replica uses less, even on a busy machine. */
const busyFrom = 0.05;
const delayBounds = [0.01, 0.025, 0.05, 0.075, 0.1, 0.15, 0.25, 0.5, 1, 2.5, 5, 10];
const prefix = 'nodejs_eventloop_lag';

/** The names of prom-client's own gauges, which ours replace. */
export const eventLoopLagNames = ['', '_min', '_max', '_mean', '_stddev', '_p50', '_p90', '_p99'].map(
  (part) => `${prefix}${part}_seconds`,
);

/** The names of two histograms: the lateness, and the part of it that the event loop's own work causes. */
export const delayNames = ['nodejs_eventloop_delay_seconds', 'nodejs_eventloop_own_delay_seconds'] as const;

interface Lateness {
  readonly lateMs: number;
  /**
   * The event loop's own work causes at most this much of the lateness. Other threads and processes cause the rest. Undefined if the last
   * measurement is too old to tell.
   */
  readonly ownMs: number | undefined;
}

/** Calls `record` with how late periodic work begins: often in a busy process, seldom in an idle one. */
function watchLateness(record: (lateness: Lateness) => void): void {
  const readCpuMs = mainThreadCpu() ?? ((): number => performance.eventLoopUtilization().active);
  let cpuMs = readCpuMs();
  let lookedMs = systemClock.monotonicMs();
  const look = (periodMs: number): void => {
    const nowMs = systemClock.monotonicMs();
    const lateMs = Math.max(0, nowMs - lookedMs - periodMs);
    lookedMs = nowMs;
    const before = cpuMs;
    cpuMs = readCpuMs();
    record({ lateMs, ownMs: periodMs === busyPeriodMs ? Math.min(lateMs, cpuMs - before) : undefined });
  };
  let before = { cpuMs, atMs: lookedMs };
  let busy: NodeJS.Timeout | undefined;
  inBackground(restingPeriodMs, () => {
    if (busy === undefined) look(restingPeriodMs);
    const now = { cpuMs: busy === undefined ? cpuMs : readCpuMs(), atMs: systemClock.monotonicMs() };
    const isBusy = now.cpuMs - before.cpuMs >= busyFrom * (now.atMs - before.atMs);
    before = now;
    if (isBusy) busy ??= setInterval(look, busyPeriodMs, busyPeriodMs).unref();
    else {
      clearInterval(busy);
      busy = undefined;
    }
  });
}

/** Registers how late periodic work begins: gauges since they were last read, and histograms since the start. */
export function registerEventLoopLag(registry: Registry): void {
  const lateness = createHistogram();
  let lastMs = 0;
  const histogram = (name: string, help: string): Histogram =>
    new Histogram({ name, help, buckets: delayBounds, registers: [registry] });
  const delays = histogram(delayNames[0], 'How late the event loop begins periodic work.');
  const ownDelays = histogram(
    delayNames[1],
    'How late the event loop begins periodic work because it computes, in CPU time. Counted while it is busy.',
  );
  watchLateness(({ lateMs, ownMs }) => {
    lastMs = lateMs;
    delays.observe(lateMs / 1e3);
    if (ownMs !== undefined) ownDelays.observe(ownMs / 1e3);
    lateness.record(Math.max(1, Math.round(lateMs * 1e6)));
  });
  const gauge = (part: string, help: string, collect?: () => void): Gauge =>
    new Gauge({ name: `${prefix}${part}_seconds`, help, registers: [registry], collect });
  const [min, max, mean, stddev, p50, p90, p99] = [
    gauge('_min', 'The minimum recorded event loop delay.'),
    gauge('_max', 'The maximum recorded event loop delay.'),
    gauge('_mean', 'The mean of the recorded event loop delays.'),
    gauge('_stddev', 'The standard deviation of the recorded event loop delays.'),
    gauge('_p50', 'The 50th percentile of the recorded event loop delays.'),
    gauge('_p90', 'The 90th percentile of the recorded event loop delays.'),
    gauge('_p99', 'The 99th percentile of the recorded event loop delays.'),
  ] as const;
  const last = gauge('', 'Lag of event loop in seconds.', () => {
    last.set(lastMs / 1e3);
    if (lateness.count === 0) return;
    min.set(lateness.min / 1e9);
    max.set(lateness.max / 1e9);
    mean.set(lateness.mean / 1e9);
    stddev.set(lateness.stddev / 1e9);
    p50.set(lateness.percentile(50) / 1e9);
    p90.set(lateness.percentile(90) / 1e9);
    p99.set(lateness.percentile(99) / 1e9);
    lateness.reset();
  });
}
