import type { Log } from '../../../base/log.ts';
import { systemClock } from '../../../base/clock.ts';
import { endSignals } from '../../../base/system/end-signals.ts';
import { messageOf } from '../../../base/user-error.ts';
import { notifyReady } from './notify-systemd.ts';

/** Something that runs in a component's process and must be stopped with it, such as a server. */
export interface Part {
  readonly name: string;
  stop(): Promise<void>;
  /** resolves with an error if the part fails. The process then ends with exit code 1 */
  readonly failed?: Promise<Error>;
  /** resolves when the part is ready; absent if it is ready from the start */
  readonly ready?: Promise<void>;
}

const stopGraceMs = 8000;
/**
 * The grace period after a part has failed. It is short, because the remaining parts cannot serve clients alone, and
 * would only keep them waiting.
 */
const failureGraceMs = 500;

async function stopAll(parts: readonly Part[], log: Log): Promise<void> {
  for (const part of [...parts].reverse()) {
    try {
      await part.stop();
    } catch (error) {
      log.warn({ part: part.name, error: messageOf(error) }, 'did not stop cleanly');
    }
  }
}

/**
 * Tells systemd when all parts are ready. Runs until SIGTERM, SIGINT or a part's failure, and then stops the parts in
 * reverse order. `moreMs` extends the grace period for stopping.
 */
export async function runUntilSignal(parts: readonly Part[], log: Log, moreMs = 0): Promise<void> {
  const signalled = new Promise<string>((resolve) => {
    for (const name of endSignals) process.once(name, () => resolve(name));
  });
  const readiness = parts.flatMap(({ ready }) => ready ?? []);
  let isStopping = false;
  void Promise.all(readiness).then(
    () => notifyReady(log),
    (error: unknown) => {
      if (!isStopping) throw error; // stopping a part may reject its `ready`
    },
  );
  const failures = parts.flatMap((part) =>
    part.failed ? [part.failed.then((error) => ({ part: part.name, error }))] : [],
  );
  const end = await Promise.race([signalled, ...failures]);
  isStopping = true;
  if (typeof end === 'string') log.info({ signal: end }, 'stopping');
  else log.error({ part: end.part, error: end.error.message }, `${end.part} failed: ${end.error.message}`);
  const failed = typeof end !== 'string';
  systemClock.after(failed ? failureGraceMs : stopGraceMs + moreMs, () => process.exit(failed ? 1 : 0));
  await stopAll(parts, log);
  process.exit(failed ? 1 : 0);
}

/** Logs unhandled errors and ends the process, because its state is unknown after them. */
export function exitOnUncaughtError(log: Log): void {
  const exit = (error: unknown, message: string): void => {
    log.error({ error: (error instanceof Error && error.stack) || messageOf(error) }, message);
    systemClock.after(100, () => process.exit(1));
  };
  process.on('uncaughtException', (error) => exit(error, 'uncaught exception'));
  process.on('unhandledRejection', (reason) => exit(reason, 'unhandled rejection'));
}
