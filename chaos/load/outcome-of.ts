import type { Outcome } from '../../check/history.ts';
import { stateErrorOf } from '../../check/wire.ts';

/** Errors that prove that a request was never sent, or never proposed to Raft. */
const neverApplied = [/^No connection established/, /^etcdserver: too many requests/, /ECONNREFUSED/];

/** Returns the outcome of a failed call. It is unknown unless the error proves that nothing changed. */
export function outcomeOfError(error: unknown): Outcome {
  const { details, message = String(error) } = error as { details?: string; message?: string };
  const reason = details ?? message;
  const known = stateErrorOf(reason);
  // the checker cannot verify this error, because compactions by the API servers are not in the recorded history
  if (known === 'compacted') return { status: 'failed', reason };
  if (known !== undefined) return { status: 'error', error: known };
  return { status: neverApplied.some((pattern) => pattern.test(reason)) ? 'failed' : 'unknown', reason };
}
