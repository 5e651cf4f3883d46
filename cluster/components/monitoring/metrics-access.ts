import { createHash } from 'node:crypto';
import type { SelfSubjectAccessReview } from '../../../api/types/authorization-v1.ts';
import type { Clock } from '../../../base/clock.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { ApiError, type ClientConfig } from '../../../client/types.ts';

const cacheTtlMs = 60_000;
const tokensMax = 100;
const timeoutMs = 5_000;

/** Checks whether a token's user may read `/metrics`, by asking the API server as this user. */
export class MetricsAccess {
  readonly #server: Pick<ClientConfig, 'servers' | 'ca'>;
  readonly #clock: Clock;
  readonly #known = new Map<string, { readonly code: number; readonly untilMs: number }>();

  constructor(server: Pick<ClientConfig, 'servers' | 'ca'>, clock: Clock) {
    this.#server = server;
    this.#clock = clock;
  }

  /** Returns 200, 401 or 403. Rejects if the API server does not answer. */
  async codeFor(authorization: string | undefined): Promise<number> {
    const token = /^bearer +(\S+) *$/i.exec(authorization ?? '')?.[1];
    if (token === undefined) return 401;
    const key = createHash('sha256').update(token).digest('base64');
    const nowMs = this.#clock.monotonicMs();
    const known = this.#known.get(key);
    if (known !== undefined && known.untilMs > nowMs) return known.code;
    const code = await this.#review(token);
    if (this.#known.size >= tokensMax) this.#known.clear();
    this.#known.set(key, { code, untilMs: nowMs + cacheTtlMs });
    return code;
  }

  async #review(token: string): Promise<number> {
    const client = createKubeClient({
      ...this.#server,
      token,
      requestTimeoutMs: timeoutMs,
      userAgent: 'kuorum-metrics',
    });
    try {
      const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
      const answer = await client.request<SelfSubjectAccessReview>('POST', path, {
        apiVersion: 'authorization.k8s.io/v1',
        kind: 'SelfSubjectAccessReview',
        spec: { nonResourceAttributes: { path: '/metrics', verb: 'get' } },
      });
      return answer.status?.allowed === true ? 200 : 403;
    } catch (error) {
      if (error instanceof ApiError && (error.code === 401 || error.code === 403)) return error.code;
      throw error;
    } finally {
      await client.close();
    }
  }
}
