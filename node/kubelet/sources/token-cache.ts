import type { PodSources, TokenOptions } from './pod-sources.ts';

export interface IssuedToken {
  readonly token: string;
  /** the server's lifetime, which may differ from the requested one */
  readonly lifeMs: number;
}
type Issue = (namespace: string, account: string, options: TokenOptions) => Promise<IssuedToken | undefined>;

interface Kept extends IssuedToken {
  readonly issuedMs: number;
}

/** More than a node's pods need. */
const tokensMax = 4_096;
/** The share of its life after which a token is renewed, or after a day. */
const oldPart = 0.8;
const ageMsMax = 24 * 3_600_000;

/** Caches pods' tokens until they are old. */
export class TokenCache {
  readonly #ask: Issue;
  readonly #nowMs: () => number;
  readonly #kept = new Map<string, Kept>();

  constructor(ask: Issue, nowMs: () => number) {
    this.#ask = ask;
    this.#nowMs = nowMs;
  }

  readonly get: PodSources['token'] = async (namespace, account, options) => {
    const key = JSON.stringify([namespace, account, options.pod.uid, options.audience, options.expirationSeconds]);
    const known = this.#kept.get(key);
    if (known !== undefined && !this.#isOld(known)) return known.token;
    const kept = await this.#askAgain(namespace, account, options, known);
    if (kept === undefined) return undefined;
    this.#kept.delete(key);
    const [oldest] = this.#kept.keys();
    if (this.#kept.size >= tokensMax && oldest !== undefined) this.#kept.delete(oldest);
    this.#kept.set(key, kept);
    return kept.token;
  };

  #isOld({ issuedMs, lifeMs }: Kept): boolean {
    const ageMs = this.#nowMs() - issuedMs;
    return ageMs > lifeMs * oldPart || ageMs > ageMsMax;
  }

  /** Requests a new token. If that fails, the old one is used while it is valid. */
  async #askAgain(
    namespace: string,
    account: string,
    options: TokenOptions,
    known: Kept | undefined,
  ): Promise<Kept | undefined> {
    try {
      const issued = await this.#ask(namespace, account, options);
      return issued && { ...issued, issuedMs: this.#nowMs() };
    } catch (error) {
      if (known !== undefined && this.#nowMs() - known.issuedMs < known.lifeMs) return known;
      throw error;
    }
  }
}
