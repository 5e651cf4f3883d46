import type { CallContext } from '../../../wire/grpc/server.ts';
import { Access } from '../../auth/access.ts';
import { AuthError, nobody, type AuthInfo } from '../../auth/types.ts';
import type { LooseCommand } from '../state-machine/command.ts';
import type { StoreState } from '../state-machine/store-state.ts';
import type { AccessRule } from './access-rules.ts';
import type { AuthEvent } from '../state-machine/apply-context.ts';
import type { Passwords } from './passwords.ts';
import type { TokenProvider } from './token-provider.ts';

export interface AuthorizerOptions {
  readonly state: () => StoreState;
  readonly tokens: TokenProvider;
  readonly passwords: Passwords;
  /** if true, callers without a token are identified by the common name of their client certificate */
  readonly trustCommonName: boolean;
}

export type Caller = Pick<CallContext, 'metadata' | 'peerCommonName'>;

/** the metadata field that marks calls through the JSON gateway. For these, the client certificate is ignored */
const gatewayField = 'grpcgateway-accept';
const bearer = 'Bearer ';

/**
 * Identifies callers and checks their permissions. Check `enabled` before calling its methods, so that requests have no
 * overhead while authentication is off.
 */
export class Authorizer {
  readonly #options: AuthorizerOptions;

  constructor(options: AuthorizerOptions) {
    this.#options = options;
  }

  get enabled(): boolean {
    return this.#options.state().auth.enabled;
  }

  /** true if client certificates identify users */
  get usesCommonName(): boolean {
    return this.#options.trustCommonName && this.enabled;
  }

  get tokens(): TokenProvider {
    return this.#options.tokens;
  }

  get passwords(): Passwords {
    return this.#options.passwords;
  }

  /** Returns undefined for an anonymous caller. Throws if the token is invalid. */
  async who(call: Caller): Promise<AuthInfo | undefined> {
    const { state, tokens, trustCommonName } = this.#options;
    const given = call.metadata('token') ?? call.metadata('authorization');
    if (given !== undefined) {
      const token = given.startsWith(bearer) ? given.slice(bearer.length) : given;
      const info = await tokens.owner(token, state().auth.revision);
      if (info === undefined) throw new AuthError('invalid-auth-token');
      return info;
    }
    if (!trustCommonName || call.metadata(gatewayField) !== undefined) return undefined;
    const user = call.peerCommonName;
    return user === undefined ? undefined : { user, revision: state().auth.revision };
  }

  async require(rule: AccessRule, call: Caller): Promise<void> {
    const who = await this.who(call);
    if (rule === 'admin') this.#access(who ?? nobody).admin();
    else if (who === undefined) throw new AuthError('user-empty');
  }

  /** Adds the caller's identity to a command, because permissions are checked when the command is applied. */
  async signed(call: Caller, command: LooseCommand, needs?: 'user'): Promise<LooseCommand> {
    const who = await this.who(call);
    if (who === undefined && needs === 'user') throw new AuthError('user-empty');
    return who === undefined ? command : { ...command, user: who.user, authRevision: who.revision };
  }

  /** Runs `check` and `act` in the same event loop turn, so that permissions cannot change in between. */
  async ask<T>(call: Caller, check: (access: Access, who: AuthInfo) => void, act: () => T): Promise<T> {
    const who = (await this.who(call)) ?? nobody;
    check(this.#access(who), who);
    return act();
  }

  /**
   * Like `ask`, for reads of keys. It also throws 'auth-old-revision' if users or roles have changed since the caller
   * was authenticated.
   */
  async read<T>(call: Caller, check: (access: Access) => void, act: () => T): Promise<T> {
    return this.ask(
      call,
      (access, { revision }) => {
        check(access);
        const { auth } = this.#options.state();
        if (revision !== 0 && revision !== auth.revision) throw new AuthError('auth-old-revision');
      },
      act,
    );
  }

  /** Updates the tokens after a change of users and roles. */
  applied(event: AuthEvent): void {
    const { tokens } = this.#options;
    if (event.kind === 'token') tokens.given(event.user, event.token);
    else if (event.kind === 'forget') tokens.forget(event.user);
    else if (event.kind === 'disabled') tokens.forgetAll();
  }

  /** Forgets all tokens after a snapshot was restored, because we do not know which users changed. */
  restored(): void {
    this.#options.tokens.forgetAll();
  }

  #access(who: AuthInfo): Access {
    const { auth, mvcc } = this.#options.state();
    return new Access(auth, mvcc.leases, who);
  }
}
