import { sleep, systemClock } from '../../base/clock.ts';
import { systemRandom } from '../../base/random.ts';
import { WebhookCallFailure } from './webhook-failure.ts';

/** kube-apiserver's backoff: 500 ms, multiplied by 1.5 after each attempt, plus up to 20% jitter */
const firstDelayMs = 500;
const factor = 1.5;
const jitter = 0.2;
const attemptsMax = 5;

/** Errors of connections that broke. */
const brokenConnection: ReadonlySet<unknown> = new Set(['ECONNRESET', 'EPIPE']);
/** too many requests, internal error, gateway timeout */
const temporaryCodes: ReadonlySet<number> = new Set([429, 500, 504]);

/** True if a retry may succeed. As in Kubernetes, a refused connection is not retried. */
function isTemporary(error: unknown): boolean {
  if (error instanceof WebhookCallFailure && error.code > 0) {
    return temporaryCodes.has(error.code) || error.asksForRetry;
  }
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    if (brokenConnection.has((cause as NodeJS.ErrnoException).code)) return true;
  }
  return false;
}

/**
 * Retries a call a few times while its errors may be temporary, as kube-apiserver does for authentication and
 * authorization webhooks. Rejects with the last error.
 */
export async function withBackoff<T>(call: () => Promise<T>, delayMs = firstDelayMs): Promise<T> {
  let wait = delayMs;
  for (let attempt = 1; ; attempt++) {
    try {
      return await call();
    } catch (error) {
      if (attempt >= attemptsMax || !isTemporary(error)) throw error;
      await sleep(wait * (1 + jitter * systemRandom.next()), systemClock);
      wait *= factor;
    }
  }
}
