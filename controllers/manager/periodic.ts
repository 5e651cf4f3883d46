import { setMaxListeners } from 'node:events';
import { sleepOrAdvance } from '../../base/clock.ts';
import { messageOf } from '../../client/api-errors.ts';
import { asOneDecision } from '../../client/as-one-decision.ts';
import type { Controller, ControllerContext } from './controller-context.ts';

export interface PeriodicController extends Controller {
  /** starts the next run of `action` without waiting for the rest of the period */
  runSoon(): void;
}

/**
 * Runs `action` now, then in a loop with pauses of `periodMs`. Advancing the clock ends a pause. Failures are logged.
 */
export function periodicController(
  { client, clock, log }: ControllerContext,
  periodMs: number,
  action: (signal: AbortSignal) => Promise<void>,
): PeriodicController {
  const abort = new AbortController();
  let pause = new AbortController();
  // One run of `action` can have many requests in flight, and each listens to this signal.
  setMaxListeners(0, abort.signal);
  let running: Promise<void> | undefined;
  const run = async (): Promise<void> => {
    while (!abort.signal.aborted) {
      pause = new AbortController();
      try {
        await asOneDecision(client, () => action(abort.signal));
      } catch (error) {
        if (!abort.signal.aborted)
          log.warn({ error: messageOf(error) }, 'a periodic check failed; trying again in the next round');
      }
      await sleepOrAdvance(periodMs, clock, abort.signal, pause.signal);
    }
  };
  return {
    start: () => {
      running ??= run();
    },
    runSoon: () => pause.abort(),
    stop: async () => {
      abort.abort(new Error('stopped'));
      await running;
    },
  };
}
