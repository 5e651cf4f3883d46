import { messageOf } from '../../base/message-of.ts';
import type { KubeHistory, KubeIncrement, KubeRead, KubeWatchLog, KubeWrite } from './kube-history.ts';
import type { Activity } from './activity.ts';
import type { RestAnswer, RestClient } from '../../client/rest-client.ts';

export const namespace = 'chaos';
export const collection = `/api/v1/namespaces/${namespace}/configmaps`;
export const callTimeoutMs = 2500;

export interface ConfigMapView {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: number;
  readonly number: number;
}

interface ConfigMapJson {
  metadata?: { name?: string; uid?: string; resourceVersion?: string };
  data?: Record<string, string>;
}

export function viewOf(json: unknown): ConfigMapView {
  const { metadata, data } = json as ConfigMapJson;
  return {
    name: metadata?.name ?? '',
    uid: metadata?.uid ?? '',
    resourceVersion: Number(metadata?.resourceVersion ?? 0),
    number: Number(data?.['number'] ?? 0),
  };
}

export const configMap = (name: string, number: number, resourceVersion?: number): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace, ...(resourceVersion !== undefined && { resourceVersion: String(resourceVersion) }) },
  data: { number: String(number) },
});

export type KubeOutcome = 'ok' | 'unknown' | 'refused';

/** Records the reads, writes and watch events that clients of the Kubernetes API observe. */
export class KubeRecorder implements KubeHistory {
  readonly activity: Activity;
  readonly writes: KubeWrite[] = [];
  readonly reads: KubeRead[] = [];
  readonly increments: KubeIncrement[] = [];
  readonly watches: KubeWatchLog[] = [];
  readonly counters: Record<string, number> = {};

  constructor(activity: Activity) {
    this.activity = activity;
  }

  /**
   * Sends a request and records it in `activity`. Returns undefined if there is no response, or if its status is 5xx or
   * 429. The outcome then counts as unknown.
   */
  async ask(
    rest: RestClient,
    method: 'GET' | 'POST' | 'PUT' | 'DELETE',
    path: string,
    body?: object,
  ): Promise<RestAnswer | undefined> {
    const startMs = this.activity.nowMs();
    let answer: RestAnswer | undefined;
    let reason = '';
    try {
      answer = await rest.request(method, path, { body, timeoutMs: callTimeoutMs });
      if (answer.status >= 500 || answer.status === 429) {
        reason = `${answer.status} ${(answer.json as { message?: string }).message ?? ''}`;
        answer = undefined;
      }
    } catch (error) {
      reason = messageOf(error);
    }
    this.activity.add('kubernetes', startMs, answer !== undefined, method !== 'GET');
    if (answer === undefined) this.activity.error('kubernetes', reason);
    return answer;
  }

  /** Gets one object with a consistent read. Returns null if it does not exist, and undefined if the request fails. */
  async get(rest: RestClient, object: string): Promise<ConfigMapView | null | undefined> {
    const startMs = this.activity.nowMs();
    const answer = await this.ask(rest, 'GET', `${collection}/${object}`);
    if (answer === undefined || (answer.status !== 200 && answer.status !== 404)) return undefined;
    const endMs = this.activity.nowMs();
    const view = answer.status === 200 ? viewOf(answer.json) : null;
    const read = { object, startMs, endMs, resourceVersion: view?.resourceVersion ?? 0, listed: false };
    this.reads.push(view === null ? read : { ...read, number: view.number });
    return view;
  }

  /**
   * Lists the objects with a consistent read, and records a read of each of `names`. Returns false if the request
   * fails.
   */
  async list(rest: RestClient, names: Iterable<string>): Promise<boolean> {
    const wanted = [...names];
    const startMs = this.activity.nowMs();
    const answer = await this.ask(rest, 'GET', collection);
    if (answer?.status !== 200) return false;
    const endMs = this.activity.nowMs();
    const { metadata, items } = answer.json as { metadata: { resourceVersion: string }; items: unknown[] };
    const views = new Map(items.map(viewOf).map((view) => [view.name, view]));
    for (const object of wanted) {
      const number = views.get(object)?.number;
      const resourceVersion = Number(metadata.resourceVersion);
      const read = { object, startMs, endMs, resourceVersion, listed: true };
      this.reads.push(number === undefined ? read : { ...read, number });
    }
    return true;
  }
}

export function outcomeOf(answer: RestAnswer | undefined): KubeOutcome {
  if (answer === undefined) return 'unknown';
  return answer.status >= 200 && answer.status < 300 ? 'ok' : 'refused';
}
