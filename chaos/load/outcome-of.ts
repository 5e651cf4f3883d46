import type { Outcome, StateError } from '../../check/history.ts';

/** The etcd errors that depend on the store's state, each with its name in the history that the checker verifies. */
const stateErrors: Readonly<Record<string, StateError>> = {
  'etcdserver: mvcc: required revision has been compacted': 'compacted',
  'etcdserver: mvcc: required revision is a future revision': 'future-revision',
  'etcdserver: requested lease not found': 'lease-not-found',
  'etcdserver: lease already exists': 'lease-exists',
  'etcdserver: key not found': 'key-not-found',
};

/** Errors that prove that a request was never sent, or never proposed to Raft. */
const neverApplied = [/^No connection established/, /^etcdserver: too many requests/, /ECONNREFUSED/];

/** Returns the outcome of a failed call. It is unknown unless the error proves that nothing changed. */
export function outcomeOfError(error: unknown): Outcome {
  const { details, message = String(error) } = error as { details?: string; message?: string };
  const reason = details ?? message;
  const known = stateErrors[reason];
  // the checker cannot verify this error, because compactions by the API servers are not in the recorded history
  if (known === 'compacted') return { status: 'failed', reason };
  if (known !== undefined) return { status: 'error', error: known };
  return { status: neverApplied.some((pattern) => pattern.test(reason)) ? 'failed' : 'unknown', reason };
}
