import { requestVerbs } from '../../../api/meta/request-verbs.ts';
import type { SubjectAccessReview } from '../../../api/types/authorization-v1.ts';
import type { Clock } from '../../../base/clock.ts';
import type { KubeClient } from '../../../client/types.ts';
import type { KubeletSettings } from '../configuration/fields.ts';

export interface Caller {
  readonly name: string;
  readonly groups: readonly string[];
  readonly uid?: string;
  readonly extra?: Readonly<Record<string, readonly string[]>>;
}

export interface AccessReviewOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly settings: KubeletSettings;
}

const answersMax = 1_000;
const reviewPath = '/apis/authorization.k8s.io/v1/subjectaccessreviews';

const under = (path: string, root: string): boolean => path === root || path.startsWith(`${root}/`);

/** Returns the node subresources that grant access to this path. Permission for any one of them is enough. */
export function subresourcesFor(path: string): string[] {
  if (under(path, '/stats')) return ['stats'];
  if (under(path, '/metrics')) return ['metrics'];
  if (under(path, '/logs')) return ['log'];
  if (under(path, '/checkpoint')) return ['checkpoint'];
  if (under(path, '/statusz')) return ['statusz'];
  if (under(path, '/flagz')) return ['configz'];
  const fine = [
    ['/pods', 'pods'],
    ['/runningpods', 'pods'],
    ['/healthz', 'healthz'],
    ['/configz', 'configz'],
  ];
  const own = fine.find(([root = '']) => under(path, root))?.[1];
  return own === undefined ? ['proxy'] : [own, 'proxy'];
}

/** Authorizes this kubelet's clients with SubjectAccessReviews, and caches the results. */
export class AccessReviews {
  readonly #options: AccessReviewOptions;
  readonly #answers = new Map<string, { readonly allowed: boolean; readonly untilMs: number }>();

  constructor(options: AccessReviewOptions) {
    this.#options = options;
  }

  /** Rejects if the API server does not answer. */
  async allows(caller: Caller, nodeName: string, method: string, path: string): Promise<boolean> {
    // administrators have all rights, even while the API server is down
    if (caller.groups.includes('system:masters')) return true;
    if (this.#options.settings['authorization.mode'] === 'AlwaysAllow') return true;
    for (const subresource of subresourcesFor(path)) {
      if (await this.#allowed(caller, nodeName, requestVerbs[method] ?? '', subresource)) return true;
    }
    return false;
  }

  async #allowed(caller: Caller, nodeName: string, verb: string, subresource: string): Promise<boolean> {
    const { client, clock, settings } = this.#options;
    const key = JSON.stringify([caller, nodeName, verb, subresource]);
    const known = this.#answers.get(key);
    if (known !== undefined && known.untilMs > clock.monotonicMs()) return known.allowed;
    const resourceAttributes = { verb, group: '', version: 'v1', resource: 'nodes', subresource, name: nodeName };
    const answer = await client.request<SubjectAccessReview>('POST', reviewPath, {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SubjectAccessReview',
      spec: { user: caller.name, groups: caller.groups, uid: caller.uid, extra: caller.extra, resourceAttributes },
    });
    const allowed = answer.status?.allowed === true;
    if (this.#answers.size >= answersMax) this.#answers.clear();
    const keptMs = settings[`authorization.webhook.${allowed ? 'cacheAuthorizedTTL' : 'cacheUnauthorizedTTL'}`];
    this.#answers.set(key, { allowed, untilMs: clock.monotonicMs() + keptMs });
    return allowed;
  }
}
