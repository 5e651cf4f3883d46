import { newBadRequest } from '../../api/meta/status.ts';
import { percentDecoded } from '../../base/http/percent-decoded.ts';
import type { Authorizer } from './authorizer.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { Stage } from '../request/stage.ts';
import type { User } from '../../api/meta/user.ts';
import { forbidden } from './authorization-stage.ts';
import { headerValues } from '../authentication/header-values.ts';
import {
  constrainedImpersonations,
  fullImpersonation,
  type Impersonation,
  type RequestedIdentity,
} from './impersonation.ts';

function wantedUser(ctx: RequestContext): RequestedIdentity | undefined {
  if (!Object.keys(ctx.headers).some((header) => header.startsWith('impersonate-'))) return undefined;
  const [name = ''] = headerValues(ctx, 'impersonate-user');
  const [uid = ''] = headerValues(ctx, 'impersonate-uid');
  const groups = headerValues(ctx, 'impersonate-group');
  const prefix = 'impersonate-extra-';
  const extras = Object.keys(ctx.headers).filter((header) => header.startsWith(prefix));
  // use fromEntries, so that `__proto__` is an ordinary key
  const extra = Object.fromEntries(
    extras.map((header) => [percentDecoded(header.slice(prefix.length)), headerValues(ctx, header)]),
  );
  if (name === '') {
    if (uid !== '' || groups.length > 0 || Object.keys(extra).length > 0) {
      throw newBadRequest('requested impersonation of groups, uid or extra without impersonating a user');
    }
    return undefined;
  }
  return { name, uid, groups, extra };
}

/** Returns the first authorization check that is denied, with its reason. */
async function refusalOf(
  authorizer: Authorizer,
  real: User,
  { questions }: Impersonation,
): Promise<{ question: RequestInfo; reason: string } | undefined> {
  for (const question of questions) {
    const { allowed, reason } = await authorizer.authorize(real, question);
    if (!allowed) return { question, reason };
  }
  return undefined;
}

/** Returns the first impersonation mode that the authorizer allows. Otherwise throws the 403 of the `full` mode. */
async function firstAllowedMode(
  authorizer: Authorizer,
  real: User,
  modes: readonly Impersonation[],
  full: Impersonation,
): Promise<Impersonation> {
  let error: Error | undefined;
  for (const mode of modes) {
    const refusal = await refusalOf(authorizer, real, mode);
    if (refusal === undefined) return mode;
    if (mode === full) error = forbidden(real, refusal.question, refusal.reason);
  }
  throw error;
}

const rememberedUsersMax = 10_000;

/**
 * Handles `kubectl --as=…`: the request runs as another user, if the authenticated user may impersonate each part of
 * that identity (name, uid, groups and extra).
 */
export function impersonationStage(authorizer: Authorizer, hasConstrained = true): Stage {
  /**
   * The users whose last request needed full impersonation. Like Kubernetes, we try that mode first for them, and
   * constrained impersonation first for all others.
   */
  const fullFirst = new Set<string>();
  return async (ctx, next) => {
    const wanted = wantedUser(ctx);
    const real = ctx.user;
    if (wanted !== undefined && real !== undefined) {
      const full = fullImpersonation(wanted);
      const constrained = hasConstrained ? constrainedImpersonations(real, wanted, ctx.info) : [];
      const modes = fullFirst.has(real.name) ? [full, ...constrained] : [...constrained, full];
      const mode = await firstAllowedMode(authorizer, real, modes, full);
      if (fullFirst.size >= rememberedUsersMax) fullFirst.clear();
      if (mode === full) fullFirst.add(real.name);
      else fullFirst.delete(real.name);
      ctx.user = mode.user;
      ctx.audit?.impersonates(mode.user);
    }
    await next();
  };
}
