import { goQuote } from '../../api/meta/go-text.ts';
import { newForbidden, newInternalError, newUnauthorized, type StatusError } from '../../api/meta/status.ts';
import type { Authorizer } from './authorizer.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { Stage } from '../request/stage.ts';
import type { User } from '../../api/meta/user.ts';

/** Returns a message like `User "x" cannot list resource "pods" in API group "" in the namespace "default"` */
function denial(user: User, info: RequestInfo): string {
  const who = `User ${goQuote(user.name)} cannot ${info.verb}`;
  if (!info.isResourceRequest) return `${who} path ${goQuote(info.path)}`;
  const resource = info.subresource === '' ? info.resource : `${info.resource}/${info.subresource}`;
  const scope = info.namespace === '' ? 'at the cluster scope' : `in the namespace ${goQuote(info.namespace)}`;
  return `${who} resource ${goQuote(resource)} in API group ${goQuote(info.group)} ${scope}`;
}

/** The error for a forbidden request. `reason` has the authorizer's details, if any. */
export function forbidden(user: User, info: RequestInfo, reason: string): StatusError {
  const why = reason === '' ? denial(user, info) : `${denial(user, info)}: ${reason}`;
  return newForbidden(info.isResourceRequest ? info : undefined, info.name, why);
}

/** Throws unless the user may perform `verb` on the request's object. */
export async function authorizeAs(authorizer: Authorizer, ctx: RequestContext, verb: string): Promise<void> {
  if (ctx.user === undefined) throw newUnauthorized();
  const info = { ...ctx.info, verb };
  const decision = await authorizer.authorize(ctx.user, info);
  if (!decision.allowed) throw forbidden(ctx.user, info, decision.reason);
}

/** Authorizes every request, and records the decision and its reason in the audit log. */
export const authorizationStage =
  (authorizer: Authorizer): Stage =>
  async (ctx, next) => {
    if (ctx.user === undefined) throw newUnauthorized();
    const { allowed, reason, error } = await authorizer.authorize(ctx.user, ctx.info);
    if (!allowed && error !== undefined) {
      ctx.audit?.annotate('authorization.k8s.io/reason', 'internal error');
      throw newInternalError(error);
    }
    ctx.audit?.annotate('authorization.k8s.io/decision', allowed ? 'allow' : 'forbid');
    ctx.audit?.annotate('authorization.k8s.io/reason', reason);
    if (!allowed) throw forbidden(ctx.user, ctx.info, reason);
    await next();
  };
