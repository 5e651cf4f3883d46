import { authenticatedGroup, unauthenticatedGroup } from '../authentication/authentication-stage.ts';
import type { Authorizer, Decision } from './authorizer.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { User } from '../../api/meta/user.ts';

export const privilegedGroup = 'system:masters';

/** Allows every request from the group system:masters, regardless of the stored policy. */
export const privilegedAuthorizer: Authorizer = {
  authorize: (user: User): Decision => ({ allowed: user.groups.includes(privilegedGroup), reason: '' }),
};

const healthPaths: ReadonlySet<string> = new Set(['/healthz', '/livez', '/readyz', '/version']);

/** Allows all clients to read the health endpoints, even while the policy is unreadable. */
export const healthAuthorizer: Authorizer = {
  authorize: ({ groups }: User, info: RequestInfo): Decision => ({
    allowed:
      !info.isResourceRequest &&
      healthPaths.has(info.path) &&
      info.verb === 'get' &&
      // every real client is in one of these groups, but the user in an access review may be in neither
      (groups.includes(authenticatedGroup) || groups.includes(unauthenticatedGroup)),
    reason: '',
  }),
};

/**
 * Combines authorizers. The first that allows or denies decides; if none does, the request is not allowed, and the
 * result lists the reasons of all of them.
 */
export class UnionAuthorizer implements Authorizer {
  readonly #authorizers: readonly Authorizer[];
  readonly #names: readonly string[] | undefined;

  /** With `names`, each of the listed reasons begins with the name of its authorizer. */
  constructor(authorizers: readonly Authorizer[], names?: readonly string[]) {
    this.#names = names;
    this.#authorizers = authorizers;
  }

  async authorize(user: User, info: RequestInfo): Promise<Decision> {
    const reasons: string[] = [];
    let error: string | undefined;
    for (const authorizer of this.#authorizers) {
      const decision = await authorizer.authorize(user, info);
      if (decision.allowed || decision.denied === true) return decision;
      if (decision.reason !== '') {
        const name = this.#names?.[this.#authorizers.indexOf(authorizer)];
        reasons.push(name === undefined ? decision.reason : `${name}: ${decision.reason}`);
      }
      error ??= decision.error;
    }
    const reason = reasons.join('\n');
    return error === undefined ? { allowed: false, reason } : { allowed: false, reason, error };
  }
}
