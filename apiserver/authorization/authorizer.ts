import type { User } from '../../api/meta/user.ts';
import type { RequestInfo } from '../request/request-info.ts';

export interface Decision {
  readonly allowed: boolean;
  /** true for a final denial. Otherwise `allowed: false` means "no opinion", and the next authorizer decides */
  readonly denied?: boolean;
  /** for the Forbidden message: `forbidden: User "x" cannot get resource "pods" in API group "" …: <reason>` */
  readonly reason: string;
  /** why an authorizer could not decide. A request that is not allowed then gets 500 instead of 403 */
  readonly error?: string;
}

export interface Authorizer {
  authorize(user: User, info: RequestInfo): Decision | Promise<Decision>;
}
