import { createHistogram } from 'node:perf_hooks';
import { inBackground, nextWakeUpMs, systemClock } from '../../base/clock.ts';
import { DurationHistogram } from '../../base/metrics/duration-histogram.ts';
import { histogram, metric } from '../../base/metrics/metrics-text.ts';

/** The sampling period in a busy process. We do not use Node.js' monitor, which samples every 10 ms even when idle. */
const busyPeriodMs = 20;
const restingPeriodMs = 1000;
/** A process counts as busy above this fraction of one CPU. An idle replica uses less, even on a loaded machine. */
const busyFrom = 0.05;
const delayBounds = [0.01, 0.025, 0.05, 0.075, 0.1, 0.15, 0.25, 0.5, 1, 2.5, 5, 10];
const lagPrefix = 'nodejs_eventloop_lag';

/** The names of two histograms: the delay, and the part of it that the event loop's own work causes. */
export const delayNames = ['nodejs_eventloop_delay_seconds', 'nodejs_eventloop_own_delay_seconds'] as const;

interface Lateness {
  readonly lateMs: number;
  /**
   * An upper bound for the part of the delay that the event loop's own work causes. Other threads and processes cause
   * the rest. Undefined while the process is idle, because samples are then too far apart.
   */
  readonly ownMs: number | undefined;
}

function readCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/** Calls `record` with how late a periodic timer fires. It samples often in a busy process, seldom in an idle one. */
function watchLateness(record: (lateness: Lateness) => void): void {
  let cpuMs = readCpuMs();
  let measuredMs = nextWakeUpMs(systemClock.monotonicMs()); // the first period begins at a whole second
  const measure = (periodMs: number): void => {
    const nowMs = systemClock.monotonicMs();
    const lateMs = Math.max(0, nowMs - measuredMs - periodMs);
    measuredMs = nowMs;
    const before = cpuMs;
    cpuMs = readCpuMs();
    record({ lateMs, ownMs: periodMs === busyPeriodMs ? Math.min(lateMs, cpuMs - before) : undefined });
  };
  let before = { cpuMs, atMs: systemClock.monotonicMs() };
  let busy: NodeJS.Timeout | undefined;
  inBackground(restingPeriodMs, () => {
    if (busy === undefined) measure(restingPeriodMs);
    const now = { cpuMs: busy === undefined ? cpuMs : readCpuMs(), atMs: systemClock.monotonicMs() };
    const isBusy = now.cpuMs - before.cpuMs >= busyFrom * (now.atMs - before.atMs);
    before = now;
    if (isBusy) busy ??= setInterval(measure, busyPeriodMs, busyPeriodMs).unref();
    else {
      clearInterval(busy);
      busy = undefined;
      measuredMs = now.atMs;
    }
  });
}

/**
 * Measures the event loop's delay: how late a periodic timer fires.
 * Returns a function that renders the metrics. Each rendering resets the gauges, but not the histograms.
 */
export function eventLoopMetrics(): () => string {
  const lateness = createHistogram();
  const delays = new DurationHistogram(delayBounds);
  const ownDelays = new DurationHistogram(delayBounds);
  let lastMs = 0;
  watchLateness(({ lateMs, ownMs }) => {
    lastMs = lateMs;
    delays.observe(lateMs);
    if (ownMs !== undefined) ownDelays.observe(ownMs);
    lateness.record(Math.max(1, Math.round(lateMs * 1e6)));
  });
  const gauge = (part: string, help: string, nanoseconds: number): string =>
    metric(`${lagPrefix}${part}_seconds`, 'gauge', help, [[{}, nanoseconds / 1e9]]);
  return () => {
    // if no sample was taken since the last scrape, report the previous sample again
    if (lateness.count === 0) lateness.record(Math.max(1, Math.round(lastMs * 1e6)));
    const texts = [
      histogram(delayNames[0], 'Event loop delay: how late a periodic timer fires.', delays),
      histogram(
        delayNames[1],
        'The part of the event loop delay caused by work on the loop itself. Sampled only while the process is busy.',
        ownDelays,
      ),
      gauge('', 'Lag of event loop in seconds.', lastMs * 1e6),
      gauge('_min', 'The minimum recorded event loop delay.', lateness.min),
      gauge('_max', 'The maximum recorded event loop delay.', lateness.max),
      gauge('_mean', 'The mean of the recorded event loop delays.', lateness.mean),
      gauge('_stddev', 'The standard deviation of the recorded event loop delays.', lateness.stddev),
      ...[50, 90, 99].map((p) =>
        gauge(`_p${p}`, `The ${p}th percentile of the recorded event loop delays.`, lateness.percentile(p)),
      ),
    ];
    lateness.reset();
    return texts.join('');
  };
}
