import { normalizeObject } from '../../api/codec/body.ts';
import type { TokenReview, TokenReviewStatus } from '../../api/types/authentication-v1.ts';
import type { User } from '../../api/meta/user.ts';
import { WebhookClient, type WebhookTarget } from '../egress/webhook-client.ts';
import type { Egress } from '../egress/egress.ts';
import type { ReviewedToken, TokenAuthenticator } from './bearer-authenticator.ts';
import { ExpiringCache } from './expiring-cache.ts';
import { sha256 } from './sha256.ts';
import { withBackoff } from '../egress/webhook-retries.ts';

export interface TokenWebhookSettings {
  readonly target: WebhookTarget;
  /** the version of TokenReview */
  readonly version: 'v1' | 'v1beta1';
  readonly cacheTtlMs: number;
}

const cachedTokensMax = 4_096;
const timeoutMs = 30_000;
/** v1beta1 has the same fields */
const reviewKind = { group: 'authentication.k8s.io', version: 'v1', kind: 'TokenReview' };

interface Answer {
  readonly reviewed: ReviewedToken | undefined;
}

const userOf = (status: TokenReviewStatus): User | undefined => {
  const { username = '', uid, groups = [], extra } = status.user ?? {};
  if (status.authenticated !== true) return undefined;
  const lists = extra && Object.fromEntries(Object.entries(extra).map(([key, values]) => [key, values ?? []]));
  return { name: username, groups, ...(uid && { uid }), ...(lists && { extra: lists }) };
};

/** Sends a TokenReview to a webhook, and caches the response. */
export class WebhookTokenAuthenticator implements TokenAuthenticator {
  readonly #settings: TokenWebhookSettings;
  readonly #client: WebhookClient;
  readonly #audiences: readonly string[];
  readonly #cache: ExpiringCache<Answer>;

  /** `audiences` are this API server's own token audiences */
  constructor(settings: TokenWebhookSettings, audiences: readonly string[], nowMs: () => number, egress: Egress) {
    this.#settings = settings;
    this.#client = new WebhookClient(egress);
    this.#audiences = audiences;
    this.#cache = new ExpiringCache(cachedTokensMax, nowMs);
  }

  async authenticateToken(token: string, audiences: readonly string[] = []): Promise<User | undefined> {
    return (await this.reviewToken(token, audiences))?.user;
  }

  /** Throws if the call fails or its response is malformed. That is not cached, because the token may be valid. */
  async reviewToken(token: string, wanted: readonly string[]): Promise<ReviewedToken | undefined> {
    const key = sha256(JSON.stringify([token, wanted]));
    const known = this.#cache.get(key);
    if (known !== undefined) return known.reviewed;
    const reviewed = await this.#ask(token, wanted);
    this.#cache.set(key, { reviewed }, this.#settings.cacheTtlMs);
    return reviewed;
  }

  async #ask(token: string, wanted: readonly string[]): Promise<ReviewedToken | undefined> {
    const { target, version } = this.#settings;
    const review = {
      kind: 'TokenReview',
      apiVersion: `authentication.k8s.io/${version}`,
      metadata: {},
      spec: { token, ...(wanted.length > 0 && { audiences: wanted }) },
    };
    const answer = await withBackoff(() => this.#client.ask(target, review, timeoutMs));
    const { status = {} } = normalizeObject(answer, reviewKind) as Partial<TokenReview>;
    const user = userOf(status);
    // a response without audiences means that the token is valid for this server
    const good = status.audiences?.length ? status.audiences : this.#audiences;
    const audiences = wanted.filter((audience) => good.includes(audience));
    return user === undefined || (wanted.length > 0 && audiences.length === 0) ? undefined : { user, audiences };
  }

  close(): void {
    this.#client.close();
  }
}
