import { privilegedGroup } from '../authorization/union-authorizer.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { Stage } from '../request/stage.ts';
import { isLongRunning } from '../request/long-running.ts';
import { readVerbs, isTrue } from '../request/request-info.ts';
import type { Classified, FlowController } from './flow-controller.ts';
import type { Rejection } from './priority-level.ts';

const retryAfterSeconds = 1;
/** how long a request may wait in a queue: a quarter of the default request timeout */
const waitMsDefault = 15_000;

/** Like kube-apiserver, responds with plain text instead of a Status. */
function refuseAsTooMany(ctx: RequestContext): void {
  ctx.reply.header('retry-after', String(retryAfterSeconds));
  ctx.reply.header('x-content-type-options', 'nosniff');
  ctx.reply.send(429, 'text/plain; charset=utf-8', 'Too many requests, please try again later.\n');
}

function label(ctx: RequestContext, { schema, level }: Classified): void {
  ctx.reply.header('x-kubernetes-pf-flowschema-uid', schema.metadata?.uid ?? '');
  ctx.reply.header('x-kubernetes-pf-prioritylevel-uid', level.uid);
}

/** True for a watch that does not begin with the existing objects. */
const isResumedWatch = ({ info, query }: RequestContext): boolean =>
  info.verb === 'watch' && Number(query.get('resourceVersion')) > 0 && !isTrue(query.get('sendInitialEvents'));

async function seatsOf(
  controller: FlowController,
  ctx: RequestContext,
  found: Classified,
  waitMs: number,
): Promise<(() => void) | Rejection> {
  const seats = isResumedWatch(ctx) ? 1 : controller.seatsFor(found, ctx.info);
  const at = found.level.tryStart(seats);
  if (at !== undefined) return at;
  const schema = found.schema.metadata?.name ?? '';
  const flow = `${schema}\0${found.distinguisher}`;
  return found.level.wait({ flow, schema, seats, waitMsMax: waitMs, signal: ctx.signal });
}

/** Queues each request in its priority level. If the queue is full, the client gets a 429 and retries. */
export const flowStage =
  (controller: FlowController, waitMs = waitMsDefault): Stage =>
  async (ctx, next) => {
    const isWatch = ctx.info.verb === 'watch';
    const found = ctx.user === undefined ? undefined : controller.classify(ctx.user, ctx.info);
    if (found === undefined || (!isWatch && isLongRunning(ctx.info))) {
      await next();
      return;
    }
    label(ctx, found);
    const release = await seatsOf(controller, ctx, found, waitMs);
    const count = controller.countOf(found);
    if (typeof release === 'string') {
      count.rejected[release] = (count.rejected[release] ?? 0) + 1;
      refuseAsTooMany(ctx);
      return;
    }
    count.dispatched++;
    // watches and upgraded connections need their seats only until they have started
    if (isWatch || ctx.upgrade !== undefined) ctx.reply.observe?.(() => release());
    try {
      await next();
    } finally {
      release();
    }
  };

/** Used if API Priority and Fairness is disabled. Limits concurrent reads and writes separately; 0 means no limit. */
export function inFlightStage(readsMax: number, changesMax: number): Stage {
  let reads = 0;
  let changes = 0;
  return async (ctx, next) => {
    if (isLongRunning(ctx.info)) {
      await next();
      return;
    }
    const isRead = readVerbs.has(ctx.info.verb);
    const [now, max] = isRead ? [reads, readsMax] : [changes, changesMax];
    const isAdmin = ctx.user?.groups.includes(privilegedGroup) ?? false;
    if (max > 0 && now >= max && !isAdmin) {
      refuseAsTooMany(ctx);
      return;
    }
    if (isRead) reads++;
    else changes++;
    try {
      await next();
    } finally {
      if (isRead) reads--;
      else changes--;
    }
  };
}
