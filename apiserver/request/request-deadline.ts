import { systemClock } from '../../base/clock.ts';
import { goDurationMs } from '../../base/time/go-duration.ts';
import { newBadRequest, newTimeout } from '../../api/meta/status.ts';
import type { Stage } from './stage.ts';
import { isLongRunning } from './long-running.ts';

/** as in kube-apiserver's --request-timeout */
export const requestTimeoutMsDefault = 60_000;

const switchingProtocols = 101;

/** Returns the `?timeout=30s` of a request; undefined without one. Throws 400 for an invalid duration. */
function askedMs(query: URLSearchParams): number | undefined {
  const text = query.get('timeout');
  if (text === null || text === '') return undefined;
  const ms = goDurationMs(text);
  if (ms === undefined) {
    throw newBadRequest(
      `invalid timeout specified in the request URL - time: invalid duration ${JSON.stringify(text)}`,
    );
  }
  return ms === 0 ? undefined : ms;
}

/**
 * Applies a timeout to all but long-running requests. After a timeout, the outcome of a write is unknown. A response
 * that the client has not finished reading by the deadline is aborted, as in kube-apiserver.
 */
export const requestDeadline =
  (timeoutMs: number): Stage =>
  (ctx, next) => {
    if (isLongRunning(ctx.info)) return next();
    return new Promise((resolve, reject) => {
      const limitMs = Math.min(askedMs(ctx.query) ?? timeoutMs, timeoutMs || Infinity);
      const done = next().then(resolve, reject);
      if (limitMs <= 0) return;
      const cancel = systemClock.after(limitMs, () => {
        if (ctx.reply.code === switchingProtocols) return; // an upgraded connection to an aggregated API has no timeout
        if (ctx.reply.sent) ctx.reply.cut();
        reject(newTimeout('request did not complete within the allotted timeout'));
      });
      void done.then(cancel);
    });
  };
