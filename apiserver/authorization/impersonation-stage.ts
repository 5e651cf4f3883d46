import { newBadRequest } from '../../api/meta/status.ts';
import type { Authorizer } from './authorizer.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { Stage } from '../request/stage.ts';
import type { User } from '../../api/meta/user.ts';
import { forbidden } from './authorization-stage.ts';
import { headerValues } from '../authentication/header-values.ts';
import { constrainedImpersonations, fullImpersonation, type Impersonation, type Wanted } from './impersonation.ts';

/** Decodes percent-encoding. Like Kubernetes, returns invalid text unchanged. */
function unescaped(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function wantedUser(ctx: RequestContext): Wanted | undefined {
  if (!Object.keys(ctx.headers).some((header) => header.startsWith('impersonate-'))) return undefined;
  const [name = ''] = headerValues(ctx, 'impersonate-user');
  const [uid = ''] = headerValues(ctx, 'impersonate-uid');
  const groups = headerValues(ctx, 'impersonate-group');
  const prefix = 'impersonate-extra-';
  const extras = Object.keys(ctx.headers).filter((header) => header.startsWith(prefix));
  // use fromEntries, so that `__proto__` is an ordinary key
  const extra = Object.fromEntries(
    extras.map((header) => [unescaped(header.slice(prefix.length)), headerValues(ctx, header)]),
  );
  if (name === '') {
    if (uid !== '' || groups.length > 0 || Object.keys(extra).length > 0) {
      throw newBadRequest('requested impersonation of groups, uid or extra without impersonating a user');
    }
    return undefined;
  }
  return { name, uid, groups, extra };
}

/** Returns the first question that the authorizer does not allow, with its reason. */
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

/** Returns the first way that the authorizer allows. Throws the refusal of `full` if there is none. */
async function allowedWay(
  authorizer: Authorizer,
  real: User,
  ways: readonly Impersonation[],
  full: Impersonation,
): Promise<Impersonation> {
  let error: Error | undefined;
  for (const way of ways) {
    const refusal = await refusalOf(authorizer, real, way);
    if (refusal === undefined) return way;
    if (way === full) error = forbidden(real, refusal.question, refusal.reason);
  }
  throw error;
}

const rememberedUsersMax = 10_000;

/**
 * Handles `kubectl --as=…`: the request runs as another user, if the real one may impersonate each part of that
 * identity.
 */
export function impersonationStage(authorizer: Authorizer, hasConstrained = true): Stage {
  /**
   * Like Kubernetes, we try the narrower rights first, except for users whose last impersonation needed the full one.
   */
  const fullFirst = new Set<string>();
  return async (ctx, next) => {
    const wanted = wantedUser(ctx);
    const real = ctx.user;
    if (wanted !== undefined && real !== undefined) {
      const full = fullImpersonation(wanted);
      const constrained = hasConstrained ? constrainedImpersonations(real, wanted, ctx.info) : [];
      const ways = fullFirst.has(real.name) ? [full, ...constrained] : [...constrained, full];
      const way = await allowedWay(authorizer, real, ways, full);
      if (fullFirst.size >= rememberedUsersMax) fullFirst.clear();
      if (way === full) fullFirst.add(real.name);
      else fullFirst.delete(real.name);
      ctx.user = way.user;
      ctx.audit?.impersonates(way.user);
    }
    await next();
  };
}
