import { machineTimeMs, type Clock } from '../../../base/clock.ts';

export interface TokenOptions {
  readonly audience?: string;
  readonly expirationSeconds?: number;
  readonly pod: { readonly name: string; readonly uid: string };
}

export interface IssuedToken {
  readonly token: string;
  /** the lifetime that the server granted, which may differ from the requested one */
  readonly lifeMs: number;
}
type Issue = (namespace: string, account: string, options: TokenOptions) => Promise<IssuedToken | undefined>;

interface Kept extends IssuedToken {
  readonly receivedWallMs: number;
  readonly receivedMonotonicMs: number;
}

/** The maximum number of cached tokens. The pods of one node need fewer than this. */
const tokensMax = 4_096;
/** A token is renewed after this fraction of its lifetime, or after a day at the latest. */
const renewalFraction = 0.8;
const ageMsMax = 24 * 3_600_000;

/** Caches pods' tokens until they are due for renewal. */
export class TokenCache {
  readonly #ask: Issue;
  readonly #clock: Clock;
  readonly #kept = new Map<string, Kept>();

  constructor(ask: Issue, clock: Clock) {
    this.#ask = ask;
    this.#clock = clock;
  }

  readonly get = async (namespace: string, account: string, options: TokenOptions): Promise<string | undefined> => {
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

  /**
   * Returns the token's age by the wall clock or by the monotonic clock, whichever is larger. The API server checks
   * tokens by its own wall clock, and if ours jumps, we cannot know whether the server's has jumped too.
   */
  #ageMs({ receivedWallMs, receivedMonotonicMs }: Kept): number {
    return Math.max(machineTimeMs(this.#clock) - receivedWallMs, this.#clock.monotonicMs() - receivedMonotonicMs);
  }

  /**
   * True if the token is due for renewal.
   * Also true if the clock has jumped back to before its issue time: the API server would refuse it as not yet valid.
   */
  #isOld(kept: Kept): boolean {
    return (
      kept.receivedWallMs > machineTimeMs(this.#clock) ||
      this.#ageMs(kept) > Math.min(kept.lifeMs * renewalFraction, ageMsMax)
    );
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
      return (
        issued && {
          ...issued,
          receivedWallMs: machineTimeMs(this.#clock),
          receivedMonotonicMs: this.#clock.monotonicMs(),
        }
      );
    } catch (error) {
      if (known !== undefined && this.#ageMs(known) < known.lifeMs) return known;
      throw error;
    }
  }
}
