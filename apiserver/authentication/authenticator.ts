import type { User } from '../../api/meta/user.ts';
import type { RequestContext } from '../request/request-context.ts';

export interface Authenticator {
  /** returns undefined if the request has no credentials of this kind; throws StatusError 401 for invalid ones */
  authenticate(ctx: RequestContext): User | undefined | Promise<User | undefined>;
}
