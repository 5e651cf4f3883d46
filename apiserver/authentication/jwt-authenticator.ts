import type { JWTPayload } from 'jose';
import type { User } from '../../api/meta/user.ts';
import { unverifiedClaims } from '../../base/crypto/json-web-token.ts';
import type { TokenAuthenticator } from './bearer-authenticator.ts';
import type { CelExpression } from './cel-conditions.ts';
import type { IssuerKeys, IssuerLocation } from './issuer-keys.ts';

/** The source of a user's attribute: a claim with an optional prefix, or an expression. */
export interface Mapping {
  readonly claim?: string;
  readonly prefix?: string;
  readonly expression?: CelExpression;
}

export interface ValidationRule {
  readonly expression: CelExpression;
  readonly message: string;
}

/** A trusted issuer of JSON Web Tokens, and how the claims of its tokens map to a user. */
export interface JwtSettings extends IssuerLocation {
  /** tokens must have one of these audiences */
  readonly audiences: readonly string[];
  readonly algorithms: readonly string[];
  readonly username: Mapping;
  readonly groups?: Mapping;
  readonly uid?: Mapping;
  readonly extra?: readonly { readonly key: string; readonly expression: CelExpression }[];
  readonly requiredClaims?: ReadonlyMap<string, string>;
  readonly claimRules?: readonly ValidationRule[];
  readonly userRules?: readonly ValidationRule[];
}

/** As in go-oidc, a token is accepted this long before its `nbf`, to allow for clock skew. `exp` has no leeway. */
const leewaySeconds = 60;

const listOf = (value: unknown, what: string): string[] => {
  const list = typeof value === 'string' ? [value] : value;
  if (list === null || list === undefined) return [];
  if (Array.isArray(list) && list.every((item) => typeof item === 'string')) return list;
  throw new Error(`oidc: ${what} must be a string or an array of strings`);
};

/** Verifies the tokens of one OpenID Connect issuer, using the keys that the issuer publishes. */
export class JwtAuthenticator implements TokenAuthenticator {
  readonly #settings: JwtSettings;
  readonly #keys: IssuerKeys;
  readonly #nowMs: () => number;

  constructor(settings: JwtSettings, keys: IssuerKeys, nowMs: () => number) {
    this.#settings = settings;
    this.#keys = keys;
    this.#nowMs = nowMs;
  }

  /** Returns undefined for tokens of other issuers. Rejects with the reason if a token of this issuer is invalid. */
  async authenticateToken(token: string): Promise<User | undefined> {
    const { issuer, audiences, algorithms } = this.#settings;
    if (unverifiedClaims(token)?.['iss'] !== issuer) return undefined;
    const nowMs = this.#nowMs();
    const claims = await this.#keys.verify(token, {
      issuer,
      audience: [...audiences],
      algorithms: [...algorithms],
      currentDate: new Date(nowMs),
      clockTolerance: leewaySeconds,
      requiredClaims: ['exp'],
    });
    if ((claims.exp ?? 0) * 1000 < nowMs) throw new Error('oidc: token is expired');
    listOf(claims.aud, 'claim "aud"'); // throws if an audience is not a string, which jose does not check
    return this.#userOf(claims);
  }

  #userOf(claims: JWTPayload): User {
    const { requiredClaims, claimRules = [], userRules = [] } = this.#settings;
    const name = this.#usernameOf(claims);
    const groups = this.#groupsOf(claims);
    const uid = this.#uidOf(claims);
    const extra = this.#extraOf(claims);
    for (const [claim, value] of requiredClaims ?? []) {
      if (!Object.hasOwn(claims, claim)) throw new Error(`oidc: required claim ${claim} not present in ID token`);
      if (claims[claim] !== value) throw new Error(`oidc: required claim ${claim} value does not match`);
    }
    check(claimRules, claims, 'claim validation expression');
    const user = { name, groups, ...(uid !== '' && { uid }), ...(Object.keys(extra).length > 0 && { extra }) };
    check(userRules, { username: name, groups, uid, extra }, 'user info validation rule');
    return user;
  }

  #usernameOf(claims: JWTPayload): string {
    const { claim = '', prefix = '', expression } = this.#settings.username;
    const value = expression === undefined ? claims[claim] : expression.valueFor(claims);
    if (typeof value !== 'string') throw new Error(`oidc: parse username claims "${claim}": a string is expected`);
    if (expression !== undefined && value === '') {
      throw new Error('oidc: empty username via CEL expression is not allowed');
    }
    if (claim === 'email' && Object.hasOwn(claims, 'email_verified') && claims['email_verified'] !== true) {
      throw new Error('oidc: email not verified');
    }
    return `${prefix}${value}`;
  }

  #groupsOf(claims: JWTPayload): string[] {
    const { claim, prefix = '', expression } = this.#settings.groups ?? {};
    if (expression !== undefined) return listOf(expression.valueFor(claims), 'groups').filter((group) => group !== '');
    if (claim === undefined || !Object.hasOwn(claims, claim)) return [];
    const value = claims[claim];
    // Go decodes null as an empty string
    const groups = Array.isArray(value) ? value.map((group: unknown) => group ?? '') : value;
    return listOf(groups, `claim "${claim}"`).map((group) => `${prefix}${group}`);
  }

  #uidOf(claims: JWTPayload): string {
    const { claim, expression } = this.#settings.uid ?? {};
    if (claim === undefined && expression === undefined) return '';
    const value = expression === undefined ? claims[claim ?? ''] : expression.valueFor(claims);
    if (value === null && expression === undefined) return '';
    if (typeof value !== 'string') throw new Error('oidc: the uid must be a string');
    return value;
  }

  #extraOf(claims: JWTPayload): Record<string, string[]> {
    const extra: Record<string, string[]> = {};
    const { jti } = claims;
    if (typeof jti === 'string' && jti !== '') extra['authentication.kubernetes.io/credential-id'] = [`JTI=${jti}`];
    for (const { key, expression } of this.#settings.extra ?? []) {
      const values = listOf(expression.valueFor(claims), `extra ${key}`).filter((value) => value !== '');
      if (values.length > 0) extra[key] = values;
    }
    return extra;
  }
}

function check(rules: readonly ValidationRule[], value: unknown, what: string): void {
  for (const { expression, message } of rules) {
    if (expression.valueFor(value) === true) continue;
    const why = message === '' ? `validation expression '${expression.text}' failed` : message;
    throw new Error(`oidc: error evaluating ${what}: ${why}`);
  }
}
