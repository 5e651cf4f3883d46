import { normalizeObject } from '../../api/codec/body.ts';
import type { SubjectAccessReview, SubjectAccessReviewSpec } from '../../api/types/authorization-v1.ts';
import type { Log } from '../../base/log.ts';
import type { Authorizer, Decision } from './authorizer.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { User } from '../../api/meta/user.ts';
import { WebhookClient, type WebhookTarget } from '../egress/webhook-client.ts';
import type { Egress } from '../egress/egress.ts';
import type { CelConditions } from '../authentication/cel-conditions.ts';
import { ExpiringCache } from '../authentication/expiring-cache.ts';
import { withBackoff } from '../egress/webhook-retries.ts';
import { reviewSelectors } from './selectors.ts';

export interface AuthorizationWebhookSettings {
  readonly name: string;
  readonly target: WebhookTarget;
  /** the version of SubjectAccessReview */
  readonly version: 'v1' | 'v1beta1';
  readonly authorizedTtlMs: number;
  readonly unauthorizedTtlMs: number;
  readonly timeoutMs: number;
  /** the decision if the call fails, or if a match condition cannot be evaluated */
  readonly failurePolicy: 'NoOpinion' | 'Deny';
  /** the webhook is called only if all of these are true */
  readonly conditions?: CelConditions;
}

const cachedDecisionsMax = 8_192;
/** to save memory, a decision is not cached if the JSON of its SubjectAccessReview spec is longer than this */
const cachedCharactersMax = 10_000;
/** all responses are decoded as v1, because v1beta1 has the same `status` fields */
const reviewKind = { group: 'authorization.k8s.io', version: 'v1', kind: 'SubjectAccessReview' };
const noOpinion: Decision = { allowed: false, reason: '' };

const emptyAttributes = { namespace: '', verb: '', group: '', version: '', resource: '', subresource: '', name: '' };

const attributesOf = (
  info: RequestInfo,
): Pick<SubjectAccessReviewSpec, 'resourceAttributes' | 'nonResourceAttributes'> => {
  if (!info.isResourceRequest) return { nonResourceAttributes: { path: info.path, verb: info.verb } };
  const { namespace, verb, group, version, resource, subresource, name } = info;
  const all = { namespace, verb, group, version, resource, subresource, name };
  const named = Object.fromEntries(Object.entries(all).filter(([, value]) => value !== ''));
  return { resourceAttributes: { ...named, ...reviewSelectors(info) } };
};

/** Returns the variable `request` of match conditions. Unlike the webhook's review, it includes empty fields. */
function conditionInput({ name, groups, uid = '', extra = {} }: User, info: RequestInfo): object {
  const { resourceAttributes, nonResourceAttributes } = attributesOf(info);
  const attributes = resourceAttributes
    ? { resourceAttributes: { ...emptyAttributes, ...resourceAttributes } }
    : { nonResourceAttributes };
  return { ...attributes, user: name, groups, uid, extra };
}

/** Throws if a field has the wrong type, such as `"allowed": "false"`. */
function decisionOf(answer: unknown): Decision {
  const { status } = normalizeObject(answer, reviewKind) as Partial<SubjectAccessReview>;
  const { allowed = false, denied = false, reason = '' } = status ?? {};
  if (!denied) return { allowed, reason };
  const error = 'webhook subject access review returned both allow and deny response';
  return { allowed: false, denied, reason, ...(allowed && { error }) };
}

/** Asks another server with a SubjectAccessReview, and caches the response. */
export class WebhookAuthorizer implements Authorizer {
  readonly #settings: AuthorizationWebhookSettings;
  readonly #client: WebhookClient;
  readonly #cache: ExpiringCache<Decision>;
  readonly #log: Log;

  constructor(settings: AuthorizationWebhookSettings, nowMs: () => number, egress: Egress, log: Log) {
    this.#settings = settings;
    this.#client = new WebhookClient(egress);
    this.#cache = new ExpiringCache(cachedDecisionsMax, nowMs);
    this.#log = log;
  }

  async authorize(user: User, info: RequestInfo): Promise<Decision> {
    const { version, conditions } = this.#settings;
    const groups = user.groups.length > 0 ? user.groups : undefined;
    const spec = {
      ...attributesOf(info),
      user: user.name,
      // v1beta1 calls this field `group`
      ...(version === 'v1' ? { groups } : { group: groups }),
      ...(user.uid && { uid: user.uid }),
      ...(user.extra && { extra: user.extra }),
    };
    if (conditions !== undefined) {
      const outcome = conditions.all(conditionInput(user, info));
      if (outcome === 'failed') return this.#onFailure('has a match condition that could not be evaluated');
      if (outcome === 'no') return noOpinion;
    }
    return this.#decide(spec);
  }

  async #decide(spec: object): Promise<Decision> {
    const key = JSON.stringify(spec);
    let decision = this.#cache.get(key);
    if (decision === undefined) {
      try {
        decision = await this.#ask(spec);
      } catch (error) {
        this.#log.error({ webhook: this.#settings.name, err: error }, 'an authorization webhook failed');
        return this.#onFailure('failed; the log of the API server has the cause');
      }
      const { authorizedTtlMs, unauthorizedTtlMs } = this.#settings;
      const ttlMs = decision.allowed ? authorizedTtlMs : unauthorizedTtlMs;
      if (key.length <= cachedCharactersMax) this.#cache.set(key, decision, ttlMs);
    }
    return decision;
  }

  #onFailure(problem: string): Decision {
    const { name, failurePolicy } = this.#settings;
    const error = `the authorization webhook "${name}" ${problem}`;
    return { allowed: false, denied: failurePolicy === 'Deny', reason: '', error };
  }

  async #ask(spec: object): Promise<Decision> {
    const { target, version, timeoutMs } = this.#settings;
    const review = {
      kind: 'SubjectAccessReview',
      apiVersion: `authorization.k8s.io/${version}`,
      metadata: {},
      spec,
    };
    return decisionOf(await withBackoff(() => this.#client.ask(target, review, timeoutMs)));
  }
}
