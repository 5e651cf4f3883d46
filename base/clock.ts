// the global `performance` is a getter, which costs as much as reading the clock
import { performance } from 'node:perf_hooks';
import { linkedAbort } from './abort.ts';
import { Beat, delayMsMax } from './time/beat.ts';

export { rfc3339, rfc3339Micro } from './time/rfc3339.ts';

/** The only access to the machine's clock. Other modules get a Clock, so that a simulation can replace it. */
export interface Clock {
  /** wall clock, milliseconds since 1970; may jump, so it is for timestamps and dates, never for durations */
  nowMs(): number;
  /** never goes back; for measuring and for timeouts */
  monotonicMs(): number;
  /**
   * Runs `action` once after `delayMs`. Pending I/O events are handled first.
   * Returns a function that cancels the timer.
   */
  after(delayMs: number, action: () => void): () => void;
  /** runs `action` every `periodMs` until cancelled; the first run may be slightly late */
  every(periodMs: number, action: () => void): () => void;
  /** runs `action` in the next turn of the event loop, after the callbacks that are already due */
  soon(action: () => void): void;
  /** the machine's wall clock, which `advanceWallClock` leaves alone; see machineTimeMs */
  machineMs?(): number;
  /** the total time that `advanceWallClock` has added; see elapsedMs */
  advancedMs?(): number;
  /**
   * Calls `action` after each `advanceWallClock`. Also calls `action(0)` shortly after the machine's clock jumps.
   * Returns a function that unsubscribes.
   */
  onAdvance?(action: (byMs: number) => void): () => void;
}

/**
 * The time for certificates and tokens.
 * It ignores `advanceWallClock`, because other programs validate certificates and tokens against the machine's clock.
 */
export const machineTimeMs = (clock: Pick<Clock, 'nowMs' | 'machineMs'>): number =>
  clock.machineMs?.() ?? clock.nowMs();

/**
 * The monotonic clock plus the time that a test has skipped with `advanceWallClock`. Use it for delays that apply to
 * workloads, such as back-offs and grace periods.
 */
export const elapsedMs = (clock: Pick<Clock, 'monotonicMs' | 'advancedMs'>): number =>
  clock.monotonicMs() + (clock.advancedMs?.() ?? 0);

/**
 * The offset between the wall clock and `elapsedMs`. It changes only if the machine's clock is set, or after a suspend.
 */
export const wallOffsetMs = (clock: Clock): number => clock.nowMs() - elapsedMs(clock);

/** Changes of `wallOffsetMs` below this are not jumps, but noise from reading two clocks one after the other. */
const jumpMsMin = 1000;

/** Returns how far the wall clock jumped between two readings of `wallOffsetMs`; 0 for less than `jumpMsMin`. */
export const jumpBetween = (beforeMs: number, afterMs: number): number =>
  Math.abs(afterMs - beforeMs) < jumpMsMin ? 0 : Math.round(afterMs - beforeMs);

const originReadings = 5;

/**
 * Returns the wall-clock time at which the monotonic clock was zero. `performance.timeOrigin` is inexact if a busy
 * machine has delayed the start of the process. So this function reads both clocks several times, and uses the reading
 * that took the least time.
 */
export function wallOrigin({ monotonicMs, nowMs }: Pick<Clock, 'monotonicMs' | 'nowMs'>): number {
  const readings = Array.from({ length: originReadings }, () => {
    const beforeMs = monotonicMs();
    const originMs = nowMs() - beforeMs;
    return { originMs, tookMs: monotonicMs() - beforeMs };
  });
  return readings.reduce((best, each) => (each.tookMs < best.tookMs ? each : best)).originMs;
}

const clocks = { nowMs: () => Date.now(), monotonicMs: () => performance.now() };
/**
 * The offset that makes `beatTimeMs` a monotonic time since 1970. With this shared origin, all processes of a machine
 * do their periodic work at the same instants, and wake each other less often.
 */
const originMs = wallOrigin(clocks);
export const beatTimeMs = (): number => originMs + performance.now();
const beat = new Beat(beatTimeMs);

let aheadMs = 0;
const advanceListeners = new Set<(byMs: number) => void>();

/** Milliseconds by which this thread's wall clock is ahead of the machine's. */
export const wallClockAheadMs = (): number => aheadMs;

/**
 * Advances this thread's wall clock, for tests of schedules and deadlines.
 * Timers, heartbeats and timeouts use the monotonic clock, which does not change.
 */
export function advanceWallClock(byMs: number): void {
  aheadMs += byMs;
  for (const listener of advanceListeners) listener(byMs);
}

const jumpCheckMs = 5000;
let stopJumpChecks: (() => void) | undefined;

/** Polls for jumps of the wall clock, because the operating system does not report when its clock is set. */
function checkForJumps(): () => void {
  let lastMs = wallOffsetMs(systemClock);
  return inBackground(jumpCheckMs, () => {
    const offsetMs = wallOffsetMs(systemClock);
    if (jumpBetween(lastMs, offsetMs) !== 0) advanceWallClock(0);
    lastMs = offsetMs;
  });
}

/**
 * Node.js runs timers before it reads sockets, so after a stall a timeout could fire although the response has already
 * arrived. This timer runs `action` after pending I/O. If `holds` is true, it keeps the process alive.
 */
export function startTimer(delayMs: number, action: () => void, holds = true): () => void {
  let due: NodeJS.Immediate | undefined;
  let timer: NodeJS.Timeout;
  const wait = (leftMs: number): void => {
    timer =
      leftMs > delayMsMax
        ? setTimeout(() => wait(leftMs - delayMsMax), delayMsMax)
        : setTimeout(() => (due = setImmediate(action)), leftMs);
    if (!holds) timer.unref();
  };
  wait(delayMs);
  return () => {
    clearTimeout(timer);
    clearImmediate(due);
  };
}

export const systemClock: Clock = {
  ...clocks,
  nowMs: () => clocks.nowMs() + aheadMs,
  machineMs: clocks.nowMs,
  advancedMs: wallClockAheadMs,
  onAdvance(action) {
    advanceListeners.add(action);
    stopJumpChecks ??= checkForJumps();
    return () => {
      advanceListeners.delete(action);
      if (advanceListeners.size > 0) return;
      stopJumpChecks?.();
      stopJumpChecks = undefined;
    };
  },
  after: startTimer,
  every(periodMs, action) {
    if (Beat.suits(periodMs)) return beat.every(periodMs, action);
    const timer = setInterval(action, Math.min(periodMs, delayMsMax));
    return () => clearInterval(timer);
  },
  soon: (action) => void setImmediate(action),
};

/** Like `systemClock.every`, but does not keep the process alive. The period must be a multiple of 100 ms. */
export const inBackground = (periodMs: number, action: () => void): (() => void) => beat.every(periodMs, action, false);

const afterBeatMs = 5;

/**
 * Rounds the monotonic time `fromMs` up to the next whole second, when the process wakes anyway for periodic work. Use
 * it for one-off timers that need not be exact, so that they cause no extra wake-up.
 */
export const nextWakeUpMs = (fromMs: number): number =>
  Math.ceil((fromMs + originMs) / 1000) * 1000 - originMs + afterBeatMs;

/** Resolves after `delayMs`, or earlier if the wall clock is advanced or a signal aborts. It never rejects. */
export async function sleepOrAdvance(delayMs: number, clock: Clock, ...signals: AbortSignal[]): Promise<void> {
  const { controller: woken, unlink } = linkedAbort(signals);
  const forget = clock.onAdvance?.(() => woken.abort());
  try {
    await sleep(delayMs, clock, woken.signal).catch(() => {});
  } finally {
    forget?.();
    unlink();
  }
}

/** Resolves after `delayMs`; rejects with the signal's reason when aborted. */
export function sleep(delayMs: number, clock: Clock = systemClock, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) {
      reject(signal.reason as Error);
      return;
    }
    const onAbort = (): void => {
      cancel();
      reject(signal?.reason as Error);
    };
    const cancel = clock.after(delayMs, () => {
      signal?.removeEventListener('abort', onAbort);
      resolve();
    });
    signal?.addEventListener('abort', onAbort, { once: true });
  });
}

/**
 * Resolves at the next run of `clock.every(periodMs)` at which `isDue` returns true, or as soon as the signal aborts.
 * Unlike `sleep`, it shares the timer of other periodic work, so it causes no extra wake-up of an idle process.
 */
export function nextRound(periodMs: number, clock: Clock, signal: AbortSignal, isDue = () => true): Promise<void> {
  return new Promise((resolve) => {
    const wake = (): void => {
      cancel();
      signal.removeEventListener('abort', wake);
      resolve();
    };
    const cancel = clock.every(periodMs, () => isDue() && wake());
    signal.addEventListener('abort', wake, { once: true });
    if (signal.aborted) wake();
  });
}

export const dayMs = 24 * 3_600_000;
