import { newUnauthorized } from '../../api/meta/status.ts';
import type { Authenticator } from './authenticator.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { Stage } from '../request/stage.ts';
import type { User } from '../../api/meta/user.ts';
import { anonymousPolicy, type AllowsAnonymous } from './anonymous.ts';

export const authenticatedGroup = 'system:authenticated';
export const unauthenticatedGroup = 'system:unauthenticated';
export const anonymousUser: User = { name: 'system:anonymous', groups: [unauthenticatedGroup] };

/** Adds the group of all authenticated users, unless the user is anonymous or marked as unauthenticated. */
export const authenticated = (user: User): User =>
  user.name === anonymousUser.name ||
  user.groups.includes(authenticatedGroup) ||
  user.groups.includes(unauthenticatedGroup)
    ? user
    : { ...user, groups: [...user.groups, authenticatedGroup] };

async function identify(authenticators: readonly Authenticator[], ctx: RequestContext): Promise<User | undefined> {
  let refusal: unknown;
  for (const authenticator of authenticators) {
    try {
      const user = await authenticator.authenticate(ctx);
      if (user !== undefined) return user;
    } catch (error) {
      // Another credential of the request may still be valid.
      refusal ??= error;
    }
  }
  if (refusal !== undefined) throw refusal;
  return undefined;
}

/** True if the request has a valid credential. `authenticationStage` reuses the result from `ctx.identified`. */
export const isKnown = async (authenticators: readonly Authenticator[], ctx: RequestContext): Promise<boolean> => {
  ctx.identified = identify(authenticators, ctx);
  return (await ctx.identified.catch(() => undefined)) !== undefined;
};

/**
 * Sets `ctx.user`. Responds 401 for invalid credentials, and for missing ones if anonymous requests are not allowed.
 */
export const authenticationStage =
  (authenticators: readonly Authenticator[], allowsAnonymous: AllowsAnonymous = anonymousPolicy(undefined)): Stage =>
  async (ctx, next) => {
    const user = await (ctx.identified ?? identify(authenticators, ctx));
    if (user !== undefined) {
      ctx.user = authenticated(user);
    } else if (allowsAnonymous(ctx.info.path)) {
      ctx.user = anonymousUser;
    } else {
      throw newUnauthorized();
    }
    await next();
  };
