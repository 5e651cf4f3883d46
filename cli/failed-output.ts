let outputError: Error | undefined;

/** True if `error` says that the reader of stdout has left. The same code from another pipe or socket is a failure. */
export const isClosedOutput = (error: unknown): boolean =>
  (error as NodeJS.ErrnoException).code === 'EPIPE' && outputError !== undefined;

/**
 * A listener for errors of stdout. Exits quietly if the reader has closed the pipe, as in `kuorum logs front | head`.
 * A command that must keep running prevents the exit by adding its own listener.
 */
export function exitOnFailedOutput(error: NodeJS.ErrnoException): void {
  outputError = error;
  const { code, message } = error;
  if (process.stdout.listenerCount('error') > 1) return;
  if (code === 'EPIPE' || code === 'ECONNRESET') process.exit(0);
  process.stderr.write(`kuorum: cannot write the output: ${message}\n`);
  process.exit(1);
}
