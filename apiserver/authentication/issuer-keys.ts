import {
  createRemoteJWKSet,
  customFetch,
  errors,
  jwtVerify,
  type JWTPayload,
  type JWTVerifyGetKey,
  type JWTVerifyOptions,
} from 'jose';
import { decodeShape } from '../../base/json-shape.ts';
import { messageOf } from '../../base/message-of.ts';
import { timeoutSignal } from '../../base/time/timeout.ts';
import type { Egress } from '../egress/egress.ts';
import type { Destination } from '../egress/egress-selector.ts';
import { HttpAgent } from '../egress/http-agent.ts';

const requestTimeoutMs = 10_000;
/** the minimum interval between discovery attempts */
const discoveryPauseMs = 10_000;
/** the minimum interval between key reloads that are caused by tokens with an unknown key */
const keysPauseMs = 30_000;
/** after this time, the next token starts a refresh in the background, because the issuer may withdraw keys */
const refreshMs = 600_000;
const answerBytesMax = 1024 * 1024;

const discoveryShape = { issuer: 'string', jwks_uri: 'string' } as const;
/** We check the JSON types, because jose ignores a malformed restriction, such as an array in `use`. */
const keyShape = {
  ...Object.fromEntries(
    ['kty', 'kid', 'alg', 'use', 'crv', 'n', 'e', 'x', 'y', 'd'].map((name) => [name, 'string'] as const),
  ),
  key_ops: { '[]': 'string' },
} as const;
const keySetShape = { keys: { '[]': keyShape } } as const;

/** Where an issuer publishes its keys. */
export interface IssuerLocation {
  readonly issuer: string;
  /** the URL of the OIDC discovery document; default: `/.well-known/openid-configuration` below `issuer` */
  readonly discoveryUrl?: string;
  /** the CA certificate in PEM; default: the system's CAs */
  readonly ca?: string;
  /** the egress destination for the connection; if no proxy is configured for it, `HTTPS_PROXY` applies */
  readonly destination?: Destination;
}

type RemoteKeys = ReturnType<typeof createRemoteJWKSet>;

/** An issuer's signing keys. Known keys stay valid while the issuer is unreachable. */
export class IssuerKeys {
  readonly #location: IssuerLocation;
  readonly #nowMs: () => number;
  readonly #agent: HttpAgent;
  #keys: Promise<RemoteKeys> | undefined;
  #failedAtMs = -Infinity;
  #discoveryFailure = '';
  #askedAtMs = -Infinity;
  #loadedAtMs = -Infinity;

  constructor(location: IssuerLocation, nowMs: () => number, egress: Egress) {
    this.#location = location;
    this.#nowMs = nowMs;
    const connect = location.ca === undefined ? {} : { ca: location.ca };
    this.#agent = new HttpAgent(
      { maxResponseSize: answerBytesMax, connect, usesEnvironment: true },
      egress,
      location.destination,
    );
  }

  /** Verifies a token with the issuer's keys, and returns its claims. Rejects with the reason if it is invalid. */
  async verify(token: string, options: JWTVerifyOptions): Promise<JWTPayload> {
    const keys = await this.#getKeys();
    this.#refresh(keys);
    try {
      return await verifyWithAny(token, keys, options);
    } catch (error) {
      const isOtherKey =
        error instanceof errors.JWSSignatureVerificationFailed || error instanceof errors.JWKSNoMatchingKey;
      if (!isOtherKey) throw error;
      const refuse = (why: string): never => {
        throw new Error(`${error.message}; the keys of ${this.#location.issuer} ${why}`, { cause: error });
      };
      if (this.#nowMs() - this.#loadedAtMs < keysPauseMs) refuse(`are reloaded at most every ${keysPauseMs / 1000} s`);
      // reload even after a wrong signature, because a new key may reuse the key ID of an old one, or have no ID
      await keys.reload().catch((failure: unknown) => refuse(`cannot be reloaded: ${messageOf(failure)}`));
      return verifyWithAny(token, keys, options);
    }
  }

  close(): Promise<void> {
    return this.#agent.destroy();
  }

  #refresh(keys: RemoteKeys): void {
    const now = this.#nowMs();
    if (this.#askedAtMs === -Infinity) this.#askedAtMs = now; // jose fetches the keys for the first token
    if (now - this.#askedAtMs < refreshMs) return;
    this.#askedAtMs = now;
    keys.reload().catch(() => {
      this.#askedAtMs = now - refreshMs + keysPauseMs;
    });
  }

  #getKeys(): Promise<RemoteKeys> {
    if (this.#keys === undefined) {
      if (this.#nowMs() - this.#failedAtMs < discoveryPauseMs) {
        throw new Error(`oidc: authenticator not initialized: ${this.#discoveryFailure}`);
      }
      this.#keys = this.#discover();
      this.#keys.catch((error: unknown) => {
        this.#discoveryFailure = messageOf(error);
        this.#keys = undefined;
        this.#failedAtMs = this.#nowMs();
      });
    }
    return this.#keys;
  }

  #fetch(url: string, init: object): ReturnType<HttpAgent['follow']> {
    return this.#agent.follow(url, init).catch((error: unknown) => {
      throw new Error(`oidc: cannot reach the issuer ${this.#location.issuer}: ${messageOf(error)}`, { cause: error });
    });
  }

  async #discover(): Promise<RemoteKeys> {
    const { issuer, discoveryUrl } = this.#location;
    const url = discoveryUrl ?? `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
    const signal = timeoutSignal(requestTimeoutMs);
    const response = await this.#fetch(url, { signal });
    if (!response.ok) throw new Error(`oidc: ${url} answered ${response.status}`);
    const { issuer: named, jwks_uri: keysUrl } = decodeShape(await response.json(), discoveryShape);
    if (named !== issuer) {
      throw new Error(
        `oidc: issuer did not match the issuer returned by provider, expected "${issuer}" got "${named}"`,
      );
    }
    if (keysUrl === undefined || !keysUrl.startsWith('https:'))
      throw new Error('oidc: provider did not return JWKS URL');
    const withAgent = async (asked: string, init: object): Promise<unknown> => {
      const answer = await this.#fetch(asked, init);
      if (answer.status !== 200) return answer;
      this.#loadedAtMs = this.#nowMs();
      return Response.json(decodeShape(await answer.json(), keySetShape));
    };
    return createRemoteJWKSet(new URL(keysUrl), {
      timeoutDuration: requestTimeoutMs,
      cooldownDuration: Infinity, // `verify` limits reloads itself, as jose's cooldown uses the wall clock
      cacheMaxAge: Infinity,
      [customFetch]: withAgent as unknown as typeof globalThis.fetch,
    });
  }
}

/** Verifies a token. If several keys match it, as for a token without a key ID, tries each of them. */
async function verifyWithAny(token: string, keys: JWTVerifyGetKey, options: JWTVerifyOptions): Promise<JWTPayload> {
  try {
    return (await jwtVerify(token, keys, options)).payload;
  } catch (error) {
    if (!(error instanceof errors.JWKSMultipleMatchingKeys)) throw error;
    for await (const key of error) {
      try {
        return (await jwtVerify(token, key, options)).payload;
      } catch (failure) {
        if (!(failure instanceof errors.JWSSignatureVerificationFailed)) throw failure;
      }
    }
    throw new errors.JWSSignatureVerificationFailed();
  }
}
