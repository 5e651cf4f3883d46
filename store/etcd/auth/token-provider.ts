import type { AuthInfo } from '../../auth/types.ts';
import type { Authenticated } from '../state-machine/apply-auth.ts';

/** Issues and checks the tokens of authenticated users. */
export interface TokenProvider {
  /** Returns the random part of a new token, which Raft replicates in the Authenticate command; '' for JWTs. */
  prefix(): string;
  /** Returns a new token for an applied Authenticate command. Throws if this member cannot create tokens. */
  issue(user: string, applied: Authenticated): string | Promise<string>;
  /**
   * Returns the token's user; undefined if the token is invalid or expired. `revision` is the current auth revision.
   */
  owner(token: string, revision: number): AuthInfo | undefined | Promise<AuthInfo | undefined>;
  /** called after this member has applied an Authenticate command */
  given(user: string, token: string): void;
  /** called after a user was deleted or got another password */
  forget(user: string): void;
  forgetAll(): void;
}
