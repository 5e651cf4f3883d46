import { startTimer, systemClock, type Clock } from '../clock.ts';

type Timers = Pick<Clock, 'after' | 'monotonicMs'>;

const steps = 5;
/** An interval whose timer fires at least this late counts as stalled. */
const stallMs = 100;

/**
 * Runs `action` after `timeoutMs`, not counting the time in which this process was stalled. Returns a function that
 * cancels it. A stall delays our own side of a connect, handshake or request, so that time must not be blamed on the
 * peer. The timeout is split into five intervals, and a stalled interval is repeated. There are at most five repeats,
 * so the timeout still fires in a process that always lags.
 */
export function startTimeout(timeoutMs: number, action: () => void, clock: Timers = systemClock): () => void {
  const stepMs = timeoutMs / steps;
  let left = steps;
  let repeats = steps;
  let cancel: () => void;
  const step = (): void => {
    const dueMs = clock.monotonicMs() + stepMs;
    cancel = clock.after(stepMs, () => {
      if (clock.monotonicMs() - dueMs < stallMs || repeats-- <= 0) left--;
      if (left === 0) action();
      else step();
    });
  };
  step();
  return () => cancel();
}

const inBackground: Timers = { ...systemClock, after: (delayMs, action) => startTimer(delayMs, action, false) };

/** Like `AbortSignal.timeout`, but ignores stalls as `startTimeout` does. */
export function timeoutSignal(timeoutMs: number): AbortSignal {
  const controller = new AbortController();
  const abort = (): void =>
    controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
  startTimeout(timeoutMs, abort, inBackground);
  return controller.signal;
}

interface Exchange {
  destroy(error: Error): unknown;
  once(event: 'close', listener: () => void): unknown;
}

/** Destroys a socket or request that is still open after `timeoutMs`. Returns a function that cancels the timeout. */
export function limitTime(
  exchange: Exchange,
  timeoutMs: number,
  text = `no answer within ${timeoutMs} ms`,
): () => void {
  const cancel = startTimeout(timeoutMs, () => exchange.destroy(new Error(text)));
  exchange.once('close', cancel);
  return cancel;
}
