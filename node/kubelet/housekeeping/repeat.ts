import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../client/api-errors.ts';

/** Repeats work periodically. The next round begins only after the last one has ended. */
export interface Repeated {
  /** runs a round at once, or after the current one */
  now(): Promise<void>;
  /** stops the work, and resolves when the current round has ended */
  stop(): Promise<void>;
}

export interface RepeatOptions {
  readonly clock: Clock;
  readonly log: Log;
  /** undefined if the work only runs on request */
  readonly periodMs: number | undefined;
  /** a verb phrase that completes the log message "could not …" */
  readonly what: string;
}

export function repeat({ clock, log, periodMs, what }: RepeatOptions, action: () => Promise<void>): Repeated {
  let running: Promise<void> | undefined;
  let isStopped = false;
  const run = (): Promise<void> => {
    const round = action()
      .catch((error: unknown) => {
        if (!isStopped) log.warn({ error: messageOf(error) }, `could not ${what}; trying again`);
      })
      .finally(() => (running = undefined));
    running = round;
    return round;
  };
  const cancel = periodMs === undefined ? () => {} : clock.every(periodMs, () => void (running ?? run()));
  return {
    async now() {
      await running;
      // if several callers waited for the same round, only one new round runs for all of them
      if (!isStopped) await (running ?? run());
    },
    async stop() {
      isStopped = true;
      cancel();
      await running;
    },
  };
}
