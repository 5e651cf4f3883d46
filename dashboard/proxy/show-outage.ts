import { rfc3339, sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { timeoutSignal } from '../../base/time/timeout.ts';
import { isForbidden, isNotFound } from '../../client/api-errors.ts';
import { ApiError } from '../../client/types.ts';
import type { ApiAccess } from './api-access.ts';
import type { Handler } from './exchange.ts';

const periodMs = 2000;
const answerMsMax = 10_000;
/** OpenSSL's messages for a certificate from another certificate authority. */
const untrusted =
  /self.signed certificate|certificate signature failure|unable to (verify the first|get local issuer) certificate/;

/**
 * Tells the page whether the API server is ready. It polls, because the watches cannot tell: a watch is silent both if
 * nothing changes and if the server has lost its store.
 */
export const showOutage =
  ({ client }: ApiAccess): Handler<'outage'> =>
  async (_input, { signal, send }) => {
    let since: string | undefined;
    let isReplaced = false;
    while (!signal.aborted) {
      const failure = await client.request('GET', '/readyz', undefined, timeoutSignal(answerMsMax), '*/*').then(
        () => undefined,
        // a server that hides this path from the user still answers
        (error: unknown) => (isForbidden(error) || isNotFound(error) ? undefined : error),
      );
      since = failure === undefined ? undefined : (since ?? rfc3339(systemClock.nowMs()));
      // an untrusted certificate means that a new cluster has this address. Remember that while the new cluster is down
      isReplaced = failure !== undefined && (isReplaced || untrusted.test(messageOf(failure)));
      const isUnauthorized = failure instanceof ApiError && failure.code === 401;
      await send(since === undefined ? null : { since, isReplaced, isUnauthorized });
      await sleep(periodMs, systemClock, signal).catch(() => {});
    }
  };
