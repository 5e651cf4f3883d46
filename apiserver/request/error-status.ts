import { messageOf } from '../../base/message-of.ts';
import { newInternalError, newServiceUnavailable, newTimeout, StatusError } from '../../api/meta/status.ts';
import { EtcdError, type EtcdErrorKind } from '../storage/etcd-client.ts';

const retrySeconds = 1;

/** Returns a 503 that tells clients to retry automatically. Use it only if the request has changed nothing. */
export function unavailable(message: string): StatusError {
  const error = newServiceUnavailable(message);
  error.status.details = { ...error.status.details, retryAfterSeconds: retrySeconds };
  return error;
}

const storeErrors: Partial<Record<EtcdErrorKind, (message: string) => StatusError>> = {
  unavailable: (why) => unavailable(`the store cannot be reached or has no leader: ${why}`),
  unusable: newServiceUnavailable,
  closed: () => unavailable('the API server is shutting down'),
  'unknown-outcome': (why) =>
    newTimeout(`the store did not answer in time, so the request may or may not have taken effect: ${why}`),
};

/** Converts any thrown value into the error for the client. Only a StatusError keeps its `details`. */
export function statusErrorOf(error: unknown): StatusError {
  if (error instanceof StatusError) return error;
  if (error instanceof EtcdError) {
    const worded = storeErrors[error.kind];
    return worded === undefined ? new StatusError(500, '', error.message) : worded(error.message);
  }
  return newInternalError(messageOf(error));
}
