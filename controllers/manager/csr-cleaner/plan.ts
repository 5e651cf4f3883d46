import type { CertificateSigningRequest } from '../../../api/types/certificates-v1.ts';

const hourMs = 3_600_000;
/** how long an issued, denied or failed request is kept; long enough for the requester to see the result */
const decidedMs = hourMs;
/** how long a request is kept while it waits for approval or for its certificate */
const waitingMs = 24 * hourMs;

const isOlder = (time: string | undefined, ageMs: number, nowMs: number): boolean =>
  time !== undefined && nowMs - Date.parse(time) > ageMs;

/** True if the request can be deleted. `hasExpired` refers to its certificate. */
export function isOutdated(request: CertificateSigningRequest, hasExpired: boolean, nowMs: number): boolean {
  const { conditions = [], certificate } = request.status ?? {};
  if (conditions.length === 0) return isOlder(request.metadata?.creationTimestamp, waitingMs, nowMs);
  return conditions.some(({ type, lastUpdateTime }) => {
    if (type === 'Denied' || type === 'Failed') return isOlder(lastUpdateTime, decidedMs, nowMs);
    if (type !== 'Approved') return false;
    if (!certificate) return isOlder(lastUpdateTime, waitingMs, nowMs);
    return isOlder(lastUpdateTime, decidedMs, nowMs) || hasExpired;
  });
}
