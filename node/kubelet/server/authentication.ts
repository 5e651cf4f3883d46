import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { TLSSocket } from 'node:tls';
import type { TokenReview } from '../../../api/types/authentication-v1.ts';
import { machineTimeMs, type Clock } from '../../../base/clock.ts';
import type { KubeClient } from '../../../client/types.ts';
import type { KubeletSettings } from '../configuration/fields.ts';
import type { Caller } from './access-review.ts';

export interface AuthenticationOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly settings: KubeletSettings;
}

const authenticated = 'system:authenticated';
const anonymous: Caller = { name: 'system:anonymous', groups: ['system:unauthenticated'] };
const tokensMax = 1_000;
const reviewPath = '/apis/authentication.k8s.io/v1/tokenreviews';

/**
 * Returns the user named in the client certificate, if the client CA signed it. As in Kubernetes, the last CN is the
 * user name, and the organizations are the groups.
 */
function callerByCertificate({ socket }: IncomingMessage, nowMs: number): Caller | undefined {
  const tls = socket as TLSSocket;
  if (!tls.authorized) return undefined;
  const { subject, valid_to: end } = tls.getPeerCertificate();
  // check the expiry on each request, because a connection may outlive its certificate
  if (!subject?.CN || nowMs > Date.parse(end)) return undefined;
  const organizations: string | string[] | undefined = subject.O;
  return { name: [subject.CN].flat().at(-1) ?? '', groups: [...[organizations ?? []].flat(), authenticated] };
}

const bearerToken = ({ headers }: IncomingMessage): string | undefined =>
  /^bearer +(\S+) *$/i.exec(headers.authorization ?? '')?.[1];

/** Identifies clients by their certificate, or else by a token that the API server checks. */
export class Authentication {
  readonly #options: AuthenticationOptions;
  readonly #known = new Map<string, { readonly caller: Caller | undefined; readonly untilMs: number }>();

  constructor(options: AuthenticationOptions) {
    this.#options = options;
  }

  /** Resolves with undefined if authentication fails. Rejects if the API server does not answer. */
  async callerOf(request: IncomingMessage): Promise<Caller | undefined> {
    const { clock, settings } = this.#options;
    const byCertificate = callerByCertificate(request, machineTimeMs(clock));
    if (byCertificate) return byCertificate;
    const token = settings['authentication.webhook.enabled'] ? bearerToken(request) : undefined;
    if (token !== undefined) return this.#callerByToken(token);
    return settings['authentication.anonymous.enabled'] && !request.headers.authorization ? anonymous : undefined;
  }

  async #callerByToken(token: string): Promise<Caller | undefined> {
    const { client, clock, settings } = this.#options;
    const key = createHash('sha256').update(token).digest('base64');
    const known = this.#known.get(key);
    if (known !== undefined && known.untilMs > clock.monotonicMs()) return known.caller;
    const { status } = await client.request<TokenReview>('POST', reviewPath, {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenReview',
      spec: { token },
    });
    const { username, uid, groups = [], extra } = status?.user ?? {};
    const caller =
      status?.authenticated === true && username
        ? { name: username, uid, groups: [...new Set([...groups, authenticated])], extra }
        : undefined;
    if (this.#known.size >= tokensMax) this.#known.clear();
    this.#known.set(key, { caller, untilMs: clock.monotonicMs() + settings['authentication.webhook.cacheTTL'] });
    return caller;
  }
}
