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
