import type { Egress } from '../egress/egress.ts';
import type { User } from '../../api/meta/user.ts';
import { systemClock } from '../../base/clock.ts';
import type { TokenAuthenticator } from './bearer-authenticator.ts';
import { IssuerKeys, type IssuerLocation } from './issuer-keys.ts';
import { JwtAuthenticator, type JwtSettings } from './jwt-authenticator.ts';

const issuerKey = ({ issuer, discoveryUrl, ca, destination }: IssuerLocation): string =>
  JSON.stringify([issuer, discoveryUrl, ca, destination]);

/** Authenticates tokens of all configured JWT issuers. After a reload, unchanged issuers keep their cached keys. */
export class JwtIssuers implements TokenAuthenticator {
  readonly #settings: () => readonly JwtSettings[];
  readonly #nowMs: () => number;
  readonly #monotonicMs: () => number;
  readonly #egress: Egress;
  #known: readonly JwtSettings[] = [];
  #issuers: readonly JwtAuthenticator[] = [];
  #keys = new Map<string, IssuerKeys>();

  constructor(
    settings: () => readonly JwtSettings[],
    nowMs: () => number,
    egress: Egress,
    monotonicMs = () => systemClock.monotonicMs(),
  ) {
    this.#settings = settings;
    this.#egress = egress;
    this.#nowMs = nowMs;
    this.#monotonicMs = monotonicMs;
  }

  async authenticateToken(token: string): Promise<User | undefined> {
    const settings = this.#settings();
    if (settings !== this.#known) this.#configure(settings);
    for (const issuer of this.#issuers) {
      const user = await issuer.authenticateToken(token);
      if (user !== undefined) return user;
    }
    return undefined;
  }

  #configure(settings: readonly JwtSettings[]): void {
    const before = this.#keys;
    this.#keys = new Map();
    this.#known = settings;
    this.#issuers = settings.map((each) => {
      const key = issuerKey(each);
      const keys = this.#keys.get(key) ?? before.get(key) ?? new IssuerKeys(each, this.#monotonicMs, this.#egress);
      this.#keys.set(key, keys);
      return new JwtAuthenticator(each, keys, this.#nowMs);
    });
    for (const [key, keys] of before) if (!this.#keys.has(key)) void keys.close();
  }

  close(): void {
    for (const keys of this.#keys.values()) void keys.close();
  }
}
