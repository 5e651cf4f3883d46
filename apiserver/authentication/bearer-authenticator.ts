import { messageOf } from '../../base/message-of.ts';
import { unverifiedClaims } from '../../base/crypto/json-web-token.ts';
import { silentLog, type Log } from '../../base/log.ts';
import { newUnauthorized } from '../../api/meta/status.ts';
import type { Authenticator } from './authenticator.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { User } from '../../api/meta/user.ts';
import { webSocketToken } from './web-socket-token.ts';

/**
 * Authenticates one kind of bearer token. If a token is invalid or of another kind, its methods return undefined, and
 * the next authenticator is tried.
 */
export interface TokenAuthenticator {
  authenticateToken(token: string): Promise<User | undefined> | User | undefined;
  /** checks a token for the `wanted` audiences; without this method, a token is valid for every audience */
  reviewToken?(token: string, wanted: readonly string[]): Promise<ReviewedToken | undefined>;
}

export interface ReviewedToken {
  readonly user: User;
  /** the audiences for which the token is valid */
  readonly audiences: readonly string[];
}

/** Makes tokens that name no audience valid only for `own`, this server's audiences. `kind` authenticates them. */
export const forAudiences = (own: readonly string[], kind: TokenAuthenticator): TokenAuthenticator => ({
  authenticateToken: (token) => kind.authenticateToken(token),
  reviewToken: async (token, wanted) => {
    if (wanted.length > 0 && !wanted.some((audience) => own.includes(audience))) return undefined;
    const user = await kind.authenticateToken(token);
    return user && { user, audiences: own };
  },
});

const shownClaimsLengthMax = 400;
const bearerPrefix = /^bearer +/i;

/** Returns the token of an Authorization header; undefined if there is none. */
function bearerToken(authorization: string | undefined): string | undefined {
  if (authorization === undefined || !bearerPrefix.test(authorization)) return undefined;
  const token = authorization.replace(bearerPrefix, '').trim();
  return token === '' ? undefined : token;
}

/** Handles `Authorization: Bearer …` for all kinds of tokens. Refuses unknown tokens. */
export class BearerAuthenticator implements Authenticator {
  readonly #kinds: readonly TokenAuthenticator[];
  readonly #log: Log;
  readonly #own: readonly string[];

  /** `own` lists this API server's own audiences */
  constructor(kinds: readonly TokenAuthenticator[], log: Log = silentLog, own: readonly string[] = []) {
    this.#own = own;
    this.#kinds = kinds;
    this.#log = log;
  }

  async authenticate(ctx: RequestContext): Promise<User | undefined> {
    const ofSocket = webSocketToken(ctx.headers);
    const token = bearerToken(ctx.headers.authorization) ?? ofSocket?.token;
    if (token === undefined) return undefined;
    const found = await this.review(token, []);
    if (found === undefined) throw newUnauthorized();
    // handlers must not see the token
    if (ofSocket !== undefined) ctx.headers = { ...ctx.headers, 'sec-websocket-protocol': ofSocket.otherProtocols };
    return found.user;
  }

  /** Reviews a token. An empty `wanted` stands for this server's audiences. The result names the matching audiences. */
  async review(token: string, wanted: readonly string[]): Promise<ReviewedToken | undefined> {
    const asked = wanted.length > 0 ? wanted : this.#own;
    const reasons: string[] = [];
    for (const kind of this.#kinds) {
      try {
        const found = await reviewed(kind, token, asked);
        if (found === undefined) continue;
        const audiences = asked.filter((audience) => found.audiences.includes(audience));
        if (asked.length === 0 || audiences.length > 0) return { user: found.user, audiences };
      } catch (error) {
        // another authenticator may still accept the token
        reasons.push(messageOf(error));
      }
    }
    // the reason is logged, but not sent to the client
    this.#log.info({ error: reasons.join('; ') || unknownTokenText(token) }, 'refused a bearer token');
    return undefined;
  }
}

/** Names the claims that usually explain why no authenticator accepts a JSON Web Token. They hold no secret. */
function unknownTokenText(token: string): string {
  const claims = unverifiedClaims(token);
  if (claims === undefined) return 'no authenticator accepts the token';
  const shown = JSON.stringify({ iss: claims.iss, exp: claims.exp, aud: claims.aud }).slice(0, shownClaimsLengthMax);
  return `no authenticator accepts the token, which claims ${shown}. Either iss or aud differs from the configured values, or the token is no longer valid`;
}

async function reviewed(
  kind: TokenAuthenticator,
  token: string,
  asked: readonly string[],
): Promise<ReviewedToken | undefined> {
  if (kind.reviewToken !== undefined) return kind.reviewToken(token, asked);
  const user = await kind.authenticateToken(token);
  return user && { user, audiences: asked };
}
