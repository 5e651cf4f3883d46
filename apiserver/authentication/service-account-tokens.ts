import { createPrivateKey, createPublicKey, type KeyObject, randomUUID } from 'node:crypto';
import { tokenLifetime } from '../../api/validation/field-checks.ts';
import { rfc3339 } from '../../base/clock.ts';
import { withoutTrailingSlashes } from '../../base/http/trailing-slashes.ts';
import { newBadRequest, newConflict, newInvalid, newNotFound } from '../../api/meta/status.ts';
import { parseGroupVersion } from '../../api/schema/schema.ts';
import type { BoundObjectReference, TokenRequestSpec } from '../../api/types/authentication-v1.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import {
  signToken,
  unverifiedClaims,
  verifiedClaims,
  type VerifyingKey,
  verifyingKey,
} from '../../base/crypto/json-web-token.ts';
import type { NonResourceRoute } from '../request/non-resource-route.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { serviceAccountUser, type User } from '../../api/meta/user.ts';
import type { ReviewedToken, TokenAuthenticator } from './bearer-authenticator.ts';
import {
  accountUser,
  bindable,
  claimName,
  leewayMs,
  legacyAccount,
  legacyIssuer,
  boundObjectsExist,
} from './service-account-claims.ts';
import type { PrivateClaims } from './service-account-claims.ts';
import { sha256 } from './sha256.ts';

/** Keys and issuers, as in the flags `--service-account-…`. Keys and certificates are PEM. */
export interface ServiceAccountKeys {
  /** an RSA key, or an EC key with the curve P-256, P-384 or P-521; without it, the server cannot issue tokens */
  readonly signingKey?: string;
  /** additional public keys for verifying tokens, such as rotated keys and the keys of other servers */
  readonly verifyKeys?: readonly string[];
  /** the accepted token issuers; new tokens use the first one */
  readonly issuers?: readonly string[];
  /** the maximum lifetime of a token */
  readonly maxSeconds?: number;
  /** makes pod tokens valid for a year, for programs that never reload their token */
  readonly extends?: boolean;
  /** the URL of the public keys (JWKS), if another server publishes them */
  readonly jwksUri?: string;
  /** if false, the server does not check that a bound token's account and bound object still exist */
  readonly lookup?: boolean;
}

export interface ServiceAccountTokenOptions extends ServiceAccountKeys {
  readonly store: ObjectStore;
  readonly nowMs: () => number;
  /** the audiences of this server; default: the issuers */
  readonly audiences?: readonly string[];
}

const defaultIssuer = 'https://kubernetes.default.svc.cluster.local';
export const defaultSeconds = 3600;

/**
 * The lifetime that the ServiceAccount admission plugin sets for pod tokens. The seven extra seconds distinguish these
 * tokens from those that a user requests for one hour.
 */
const podTokenSeconds = 3607;
const extendedSeconds = 365 * 24 * 3600;
/** Verified tokens are cached, because checking a signature takes longer than the rest of a small request. */
const cachedTokensMax = 4_096;
const keysMaxAgeSeconds = 3600;

/** Matches a PEM block, except the EC PARAMETERS block that `openssl ecparam -genkey` writes before the key. */
const pemBlock = /-----BEGIN (?!EC PARAMETERS)[^-]+-----[^]*?-----END [^-]+-----/g;

/** Returns the public keys in a PEM string, which can contain several public keys, private keys or certificates. */
const publicKeysOf = (pem: string): KeyObject[] =>
  (pem.match(pemBlock) ?? [pem]).map((block) => createPublicKey(block));

const isStringList = (value: unknown): value is string[] =>
  Array.isArray(value) && value.every((item) => typeof item === 'string');

export class ServiceAccountTokens implements TokenAuthenticator {
  readonly #options: ServiceAccountTokenOptions;
  readonly #signingKey: KeyObject | undefined;
  readonly #keys: readonly VerifyingKey[];
  readonly #issuers: readonly string[];
  readonly #audiences: readonly string[];
  readonly #verified = new Map<string, Record<string, unknown>>();

  constructor(options: ServiceAccountTokenOptions) {
    this.#options = options;
    const { signingKey, verifyKeys = [], issuers = [] } = options;
    this.#signingKey = signingKey === undefined ? undefined : createPrivateKey(signingKey);
    const own = this.#signingKey === undefined ? [] : [createPublicKey(this.#signingKey)];
    const all = [...own, ...verifyKeys.flatMap(publicKeysOf)].map(verifyingKey);
    this.#keys = [...new Map(all.map((key) => [key.id, key])).values()];
    this.#issuers = issuers.length > 0 ? issuers : [defaultIssuer];
    this.#audiences = options.audiences?.length ? options.audiences : this.#issuers;
  }

  /** The audiences of this server. */
  get audiences(): readonly string[] {
    return this.#audiences;
  }

  get #issuer(): string {
    return this.#issuers[0] ?? defaultIssuer;
  }

  async authenticateToken(token: string, audiences: readonly string[] = []): Promise<User | undefined> {
    return (await this.reviewToken(token, audiences))?.user;
  }

  async reviewToken(token: string, asked: readonly string[]): Promise<ReviewedToken | undefined> {
    const claims = await this.#verifiedClaims(token);
    if (claims === undefined) return undefined;
    const wanted = asked.length > 0 ? asked : this.#audiences;
    const isLegacy = claims['iss'] === legacyIssuer;
    // a legacy token has no `aud`, so this server's audiences apply
    const audiences = isLegacy ? this.#audiences : claims['aud'];
    if (!isStringList(audiences) || !audiences.some((audience) => wanted.includes(audience))) return undefined;
    const user = await (isLegacy ? this.#legacyUser(claims, token) : this.#boundUser(claims));
    return user && { user, audiences };
  }

  /** Checks a legacy token, which is stored in a Secret. */
  async #legacyUser(claims: Record<string, unknown>, token: string): Promise<User | undefined> {
    const own = await legacyAccount(claims, token, this.#options.store, this.#options.nowMs());
    return own && accountUser(own, undefined);
  }

  async #boundUser(claims: Record<string, unknown>): Promise<User | undefined> {
    if (!this.#isInTime(claims)) return undefined;
    const own = claims[claimName] as PrivateClaims | undefined;
    if (own?.serviceaccount === undefined) return undefined;
    const { store, nowMs, lookup = true } = this.#options;
    if (lookup && !(await boundObjectsExist(own, store, nowMs()))) return undefined;
    return accountUser(own, claims['jti']);
  }

  /** Returns the claims of a token that has one of our issuers and a valid signature. */
  async #verifiedClaims(token: string): Promise<Record<string, unknown> | undefined> {
    const digest = sha256(token);
    const known = this.#verified.get(digest);
    if (known !== undefined) return known;
    const issuer = unverifiedClaims(token)?.['iss'];
    if (issuer === undefined || (issuer !== legacyIssuer && !this.#issuers.includes(issuer))) return undefined;
    const claims = await verifiedClaims(token, this.#keys);
    if (claims === undefined) return undefined;
    const [oldest] = this.#verified.keys();
    if (this.#verified.size >= cachedTokensMax && oldest !== undefined) this.#verified.delete(oldest);
    this.#verified.set(digest, claims);
    return claims;
  }

  /** Answers POST serviceaccounts/{name}/token. Calls `warn` if it shortens the requested lifetime. */
  async mint(
    request: KubeObject,
    namespace: string,
    name: string,
    warn: (text: string) => void = () => {},
  ): Promise<KubeObject> {
    const key = this.#signingKey;
    if (key === undefined) throw newBadRequest('this server has no key to sign tokens');
    const spec = (request['spec'] ?? {}) as TokenRequestSpec;
    const errors = tokenLifetime('spec.expirationSeconds', spec.expirationSeconds ?? defaultSeconds);
    if (errors.length > 0) throw newInvalid({ group: 'authentication.k8s.io', kind: 'TokenRequest' }, '', errors);
    const account = await this.#options.store.getNow('', 'serviceaccounts', namespace, name);
    if (account === undefined) throw newNotFound({ group: '', resource: 'serviceaccounts' }, name);
    const uid = account.metadata?.uid ?? '';
    if (request.metadata?.uid && request.metadata.uid !== uid) {
      const why = `the request is for the UID ${request.metadata.uid}, but the service account has the UID ${uid}`;
      throw newConflict({ group: 'authentication.k8s.io', resource: 'TokenRequest' }, name, why);
    }
    const bound = await this.#boundClaims(spec.boundObjectRef, namespace, name);
    const audiences = spec.audiences?.length ? spec.audiences : [...this.#audiences];
    const seconds = this.#shortened(spec.expirationSeconds ?? defaultSeconds, warn);
    const issuedAt = Math.floor(this.#options.nowMs() / 1000);
    const isExtended = this.#isExtended(bound, seconds, audiences);
    const token = await signToken(key, {
      aud: audiences,
      exp: issuedAt + (isExtended ? extendedSeconds : seconds),
      iat: issuedAt,
      iss: this.#issuer,
      jti: randomUUID(),
      [claimName]: {
        namespace,
        ...bound,
        serviceaccount: { name, uid },
        ...(isExtended && { warnafter: issuedAt + seconds }),
      },
      nbf: issuedAt,
      sub: serviceAccountUser(namespace, name),
    });
    const now = rfc3339(this.#options.nowMs());
    return {
      ...request,
      metadata: { ...request.metadata, name, namespace, uid, creationTimestamp: now },
      spec: { ...spec, audiences, expirationSeconds: seconds, boundObjectRef: spec.boundObjectRef ?? undefined },
      status: { token, expirationTimestamp: rfc3339((issuedAt + seconds) * 1000) },
    };
  }

  #shortened(asked: number, warn: (text: string) => void): number {
    const { maxSeconds = 0 } = this.#options;
    if (maxSeconds <= 0 || asked <= maxSeconds) return asked;
    warn(`requested expiration of ${asked} seconds shortened to ${maxSeconds} seconds`);
    return maxSeconds;
  }

  #isExtended(bound: Partial<PrivateClaims>, seconds: number, audiences: readonly string[]): boolean {
    const isForUs = audiences.every((audience) => this.#audiences.includes(audience));
    return this.#options.extends === true && bound.pod !== undefined && seconds === podTokenSeconds && isForUs;
  }

  /** Returns the OIDC discovery and JWKS routes, for programs that verify tokens themselves. */
  routes(): NonResourceRoute[] {
    const jwksPath = '/openid/v1/jwks';
    const keys = this.#keys.map(({ key, id, algorithm }) => ({
      use: 'sig',
      kid: id,
      alg: algorithm,
      ...key.export({ format: 'jwk' }),
    }));
    const configuration = {
      issuer: this.#issuer,
      jwks_uri: this.#options.jwksUri ?? `${withoutTrailingSlashes(this.#issuer)}${jwksPath}`,
      response_types_supported: ['id_token'],
      subject_types_supported: ['public'],
      id_token_signing_alg_values_supported: [...new Set(keys.map((key) => key.alg))],
    };
    const publish =
      (contentType: string, body: string): NonResourceRoute['handle'] =>
      (ctx) => {
        ctx.reply.header('cache-control', `public, max-age=${keysMaxAgeSeconds}`);
        ctx.reply.send(200, contentType, body);
      };
    return [
      {
        path: '/.well-known/openid-configuration',
        match: 'exact',
        handle: publish('application/json', JSON.stringify(configuration)),
      },
      { path: jwksPath, match: 'exact', handle: publish('application/jwk-set+json', JSON.stringify({ keys })) },
    ];
  }

  /**
   * Checks `exp`, `nbf` and `iat`.
   * Like kube-apiserver, it allows a clock skew of `leewayMs` in both directions.
   */
  #isInTime({ exp, nbf, iat }: Record<string, unknown>): boolean {
    const nowMs = this.#options.nowMs();
    const isNotInFuture = (seconds: unknown): boolean =>
      seconds === undefined || (typeof seconds === 'number' && seconds * 1000 <= nowMs + leewayMs);
    return typeof exp === 'number' && nowMs - leewayMs <= exp * 1000 && isNotInFuture(nbf) && isNotInFuture(iat);
  }

  async #boundClaims(
    ref: BoundObjectReference | undefined,
    namespace: string,
    account: string,
  ): Promise<Partial<PrivateClaims>> {
    // kubectl sends null for omitted fields.
    if (!ref) return {};
    const kind = Object.hasOwn(bindable, ref.kind ?? '') ? bindable[ref.kind ?? ''] : undefined;
    const { group, version } = parseGroupVersion(ref.apiVersion ?? '');
    if (kind === undefined || group !== '') {
      throw newBadRequest(`cannot bind token to object of type ${group}/${version}, Kind=${ref.kind ?? ''}`);
    }
    const { store } = this.#options;
    const resource = { group: '', resource: kind.resource };
    const object = await store.getNow('', kind.resource, kind.namespaced ? namespace : '', ref.name ?? '');
    if (object === undefined) throw newNotFound(resource, ref.name ?? '');
    const uid = object.metadata?.uid ?? '';
    const { serviceAccountName, nodeName } = (object['spec'] ?? {}) as Record<string, string | undefined>;
    if (kind.claim === 'pod' && (serviceAccountName || 'default') !== account) {
      throw newBadRequest(
        `cannot bind token for serviceaccount "${account}" to pod running with different serviceaccount name.`,
      );
    }
    if (ref.uid && ref.uid !== uid) {
      throw newConflict(
        { group: '', resource: ref.kind ?? '' },
        ref.name ?? '',
        `the UID in the bound object reference (${ref.uid}) does not match the UID in record. The object might have been deleted and then recreated`,
      );
    }
    const claims = { [kind.claim]: { name: ref.name ?? '', uid } };
    if (kind.claim !== 'pod' || !nodeName) return claims;
    const node = await store.get('', 'nodes', '', nodeName);
    return { ...claims, node: { name: nodeName, uid: node?.metadata?.uid } };
  }
}
