import { notice } from '../print.ts';
import { UserError } from '../user-error.ts';

export const endSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * Returns an AbortSignal that aborts on Ctrl-C, `kill` or a closed terminal. These events then no longer end the
 * process, so the caller can clean up.
 */
export function abortOnEndSignals(reasonOf = (name: string): Error => new Error(name)): AbortSignal {
  const abort = new AbortController();
  for (const name of endSignals) process.on(name, () => abort.abort(reasonOf(name)));
  return abort.signal;
}

/**
 * For work that must not end in the middle of a restart. The first signal only aborts the result, with an error that
 * gives this advice. A second signal ends the process at once.
 */
export function afterFirstEndSignal(advice: string): AbortSignal {
  const abort = new AbortController();
  const end = (): void => {
    for (const name of endSignals) process.off(name, end);
    notice('stopping after the current step. Press Ctrl-C again to stop at once');
    abort.abort(new UserError(`interrupted. ${advice}`, 130));
  };
  for (const name of endSignals) process.on(name, end);
  return abort.signal;
}
