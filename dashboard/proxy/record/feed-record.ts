import { collectGarbage } from '../../../base/system/release-memory.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { isDeclined, isForbidden, messageOf } from '../../../client/api-errors.ts';
import type { Follower } from '../../../client/list-watch.ts';
import { apiVersionOf } from '../../../client/resources.ts';
import type { KubeList } from '../../../client/types.ts';
import { sliceKind } from '../../../diagnosis/model/causes/service-causes.ts';
import { isFollowed, selectorOf } from '../../../diagnosis/record/recorded-kinds.ts';
import type { KindInfo } from '../../../diagnosis/model/kinds.ts';
import type { AnyObject } from '../../../diagnosis/model/object.ts';
import type { ApiAccess } from '../api-access.ts';
import { WakeSignal } from '../wake-signal.ts';
import { followList } from '../follow-list.ts';
import type { ClusterRecord } from '../../../diagnosis/record/cluster-record.ts';
import { oldestVersion } from './oldest-version.ts';
import { changedMs, readPast } from './read-past.ts';
import type { HasAllObjects } from '../../../diagnosis/record/record-view.ts';

/** The kinds that are loaded first, because most problems of a cluster show in them. */
const urgent = new Set(['pods', 'nodes', 'deployments.apps', 'replicasets.apps', 'events']);
const definitions = new Set(['customresourcedefinitions.apiextensions.k8s.io', 'apiservices.apiregistration.k8s.io']);
/**
 * The delay before discovery runs again after a CRD or APIService changes, because the server lists the new kind only a
 * moment later.
 */
const discoveryPauseMs = 1500;
/** The number of objects to import in one turn of the event loop. */
const sliceObjects = 25;
/** The retry delay if the server fails to answer. */
const retryMs = 5000;
/** The retry delay for refused kinds. It is long, because most users never get access to some kinds. */
const refusedRetryMs = 60_000;
/**
 * The longest wait for a kind's first list, so that an extension API server that hangs does not keep the page waiting.
 */
const slowKindMs = 10_000;

/** Imports the objects of one kind into the record, the dashboard's history of the cluster's objects. */
class KindFeed implements Follower<AnyObject> {
  /** the resource version of the first list */
  version = '';
  /** the number of objects in the first list, including those still to arrive */
  total = 0;
  readonly #kind: KindInfo;
  readonly #record: ClusterRecord;
  readonly #apiVersion: string;
  readonly #pause: () => Promise<void>;
  #seen = new Set<string>();
  #events = 0;
  isListed = false;

  constructor(kind: KindInfo, record: ClusterRecord, pause: () => Promise<void>) {
    this.#pause = pause;
    this.#kind = kind;
    this.#record = record;
    this.#apiVersion = apiVersionOf(kind);
  }

  begin(): void {
    this.#seen = new Set();
  }

  async page({ items, metadata }: KubeList<AnyObject>): Promise<boolean> {
    if (!this.isListed) this.total = this.#seen.size + items.length + (metadata.remainingItemCount ?? 0);
    this.version ||= metadata.resourceVersion ?? '';
    for (let from = 0; from < items.length; from += sliceObjects) {
      const slice = items.slice(from, from + sliceObjects);
      for (const { uid = '', namespace = '', name = '' } of slice.map(({ metadata }) => metadata ?? {})) {
        this.#seen.add(uid);
        // remove a replaced object now, because `complete` sees only the newest object of each name
        const former = this.#record.named({ kind: this.#kind.id, namespace, name })?.link.uid;
        if (former !== undefined && former !== uid) this.#record.remove(former);
      }
      this.#importObjects(slice.map(this.typed));
      await this.#pause();
    }
    return true;
  }

  complete(): void {
    this.isListed = true;
    for (const { link } of this.#record.ofKind(this.#kind.id))
      if (!this.#seen.has(link.uid)) this.#record.remove(link.uid);
    this.#seen = new Set();
  }

  async event(type: string, object: AnyObject): Promise<void> {
    if (this.#kind.id === 'events') this.#record.putEvent(object);
    else if (type === 'DELETED') this.#record.remove(object.metadata?.uid ?? '');
    else this.#record.put(this.#kind.id, this.typed(object));
    if (++this.#events % sliceObjects === 0) await this.#pause();
  }

  /** Adds apiVersion and kind, which the items of a list lack. */
  readonly typed = (item: AnyObject): AnyObject => ({ apiVersion: this.#apiVersion, kind: this.#kind.kind, ...item });

  #importObjects(objects: readonly AnyObject[]): void {
    if (this.#kind.id === 'events') for (const event of objects) this.#record.putEvent(event);
    else if (!this.isListed) this.#record.putListed(this.#kind.id, objects);
    // a relist means that we missed watch events, so take the time of each change from the object's own timestamps
    else for (const object of objects) this.#record.put(this.#kind.id, object, changedMs(object) || undefined);
  }
}

/** The feed's progress in loading the cluster's objects, and which kinds the user may see only in one namespace. */
export interface FeedState {
  /** kinds that the user may see only in the kubeconfig's namespace */
  readonly inNamespace: ReadonlySet<string>;
  readonly namespace: string;
  /** false until all kinds are listed or have timed out */
  readonly isReady: boolean;
  readonly knows: HasAllObjects;
  /** true once the feed has read the changes made before the dashboard started, or has found them unavailable */
  readonly hasPast: boolean;
  /** the number of pods; 0 until the first page of pods has arrived */
  readonly pods: number;
  /** the server's message, if it refuses to list or watch pods */
  readonly podsRefusal: string | undefined;
}

/**
 * The delay before the forced garbage collection. V8 shrinks its young generation only if few objects were allocated
 * in the last seconds.
 */
const quietMs = 10_000;

/**
 * Collects garbage once, a little later.
 * The first lists of a large cluster leave tens of megabytes behind, which V8 does not free while the process is mostly
 * idle.
 */
function releaseMemoryLater(signal: AbortSignal): void {
  const cancel = systemClock.after(quietMs, collectGarbage);
  signal.addEventListener('abort', cancel, { once: true });
}

/** Watches all kinds that the user may see, including kinds that a CRD or APIService adds later. */
export class RecordFeed implements FeedState {
  readonly inNamespace = new Set<string>();
  readonly namespace: string;
  readonly #api: ApiAccess;
  readonly #record: ClusterRecord;
  readonly #running = new Map<string, AbortController>();
  readonly #pause: () => Promise<void>;
  readonly #definitionsChanged = new WakeSignal();
  readonly #feeds = new Map<string, KindFeed>();
  /** kinds that the user may not see at all, or that the server does not list, each with the server's message */
  readonly #refused = new Map<string, string>();
  isReady = false;
  hasPast = false;
  #cancelPodsRetry = (): void => {};

  /** `pause` is awaited between batches of objects, so that a long list does not block other work. */
  constructor(api: ApiAccess, record: ClusterRecord, namespace: string, pause: () => Promise<void>) {
    this.#pause = pause;
    this.#api = api;
    this.#record = record;
    this.namespace = namespace;
  }

  get pods(): number {
    return this.#feeds.get('pods')?.total ?? 0;
  }
  get podsRefusal(): string | undefined {
    return this.#refused.get('pods');
  }

  readonly knows: HasAllObjects = (kind, namespace) =>
    this.#feeds.get(kind)?.isListed === true && (!this.inNamespace.has(kind) || namespace === this.namespace);

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    signal.addEventListener('abort', () => {
      for (const controller of this.#running.values()) controller.abort();
      this.#cancelPodsRetry();
      this.#definitionsChanged.ring();
    });
    await this.#pause();
    while (!signal.aborted) {
      // bypass the discovery cache, which lacks the kind of a new CRD or APIService
      const kinds = (await this.#api.kinds(0).catch(() => [])).filter(isFollowed);
      if (signal.aborted) return;
      const first = kinds.filter(({ id }) => urgent.has(id));
      await Promise.all(first.map((kind) => this.#follow(kind)));
      if (signal.aborted) return;
      const all = Promise.all(kinds.map((kind) => this.#follow(kind)));
      await Promise.race([all, sleep(slowKindMs, systemClock, signal).catch(() => {})]);
      this.isReady ||= first.length > 0 && first.every(({ id }) => this.#running.has(id) || this.#refused.has(id));
      this.#record.notify();
      await all;
      if (!this.hasPast && kinds.length > 0) await this.#readPast(kinds, signal);
      const ids = new Set(kinds.map(({ id }) => id));
      if (ids.size > 0) for (const [id, controller] of this.#running) if (!ids.has(id)) controller.abort();
      await this.#definitionsChanged.wait(ids.size === 0 ? discoveryPauseMs : refusedRetryMs);
      await sleep(discoveryPauseMs, systemClock, signal).catch(() => {});
    }
  }

  async #readPast(kinds: readonly KindInfo[], signal: AbortSignal): Promise<void> {
    const from = await oldestVersion(this.#api);
    const { transport } = this.#api;
    const read = async ({ id: kind }: KindInfo): Promise<void> => {
      const feed = this.#feeds.get(kind);
      if (feed === undefined || kind === 'events' || kind === sliceKind) return;
      const path = await this.#api.pathOf(kind, this.inNamespace.has(kind) ? this.namespace : '');
      const until = Number(feed.version);
      const versions = [...this.#record.ofKind(kind)].map(({ version }) => Number(version));
      const wanted = versions.filter((version) => version > from && version <= until);
      const request = { transport, kind, path, typed: feed.typed, from, until, wanted, pause: this.#pause, signal };
      this.#record.addPast(await readPast(request));
    };
    // if a kind's history cannot be read, its record starts at the present
    if (from > 0) await Promise.allSettled(kinds.map(read));
    this.hasPast = true;
    this.#record.notify();
    releaseMemoryLater(signal);
  }

  /** Resolves when the first list is complete, or refused. */
  #follow(kind: KindInfo): Promise<void> {
    if (this.#running.has(kind.id)) return Promise.resolve();
    const controller = new AbortController();
    this.#running.set(kind.id, controller);
    return new Promise((resolve) => {
      this.#read(kind, controller.signal, resolve)
        .catch((error: unknown) => {
          const isPermanent = isDeclined(error) && error.code !== 401;
          if (isPermanent) this.#refused.set(kind.id, messageOf(error));
          else systemClock.after(retryMs, () => this.#definitionsChanged.ring());
          if (isPermanent && kind.id === 'pods' && !controller.signal.aborted) this.#retryPods(kind);
        })
        .finally(() => {
          this.#running.delete(kind.id);
          resolve();
        });
    });
  }

  /** The page can check nothing without pods, so list them again soon. On success, retry the other kinds too. */
  #retryPods(kind: KindInfo): void {
    this.#cancelPodsRetry();
    if (this.#feeds.get(kind.id)?.isListed) return; // only the watch is refused
    const retry = async (): Promise<void> => {
      await this.#follow(kind);
      if (this.podsRefusal === undefined) this.#definitionsChanged.ring();
    };
    this.#cancelPodsRetry = systemClock.after(retryMs, () => void retry());
  }

  async #read(kind: KindInfo, signal: AbortSignal, isListed: () => void): Promise<void> {
    const feed = new KindFeed(kind, this.#record, this.#pause);
    // Try all namespaces again only if the last list failed. Otherwise, if the user may list but not watch them,
    // each retry would record the objects of other namespaces as created and deleted.
    if (!this.#feeds.get(kind.id)?.isListed) this.inNamespace.delete(kind.id);
    this.#feeds.set(kind.id, feed);
    const follower: Follower<AnyObject> = {
      begin: () => feed.begin(),
      page: (body) => feed.page(body),
      complete: () => {
        if (feed.isListed && definitions.has(kind.id)) this.#definitionsChanged.ring();
        feed.complete();
        this.#refused.delete(kind.id);
        isListed();
      },
      event: async (type, object) => {
        await feed.event(type, object);
        if (definitions.has(kind.id)) this.#definitionsChanged.ring();
      },
    };
    const follow = async (namespace: string): Promise<void> =>
      followList(
        this.#api.client.resource(await this.#api.ref(kind.id), { smallPages: true }),
        { namespace, ...selectorOf(kind.id) },
        follower,
        signal,
      );
    if (this.inNamespace.has(kind.id)) return follow(this.namespace);
    const startedMs = systemClock.monotonicMs();
    try {
      await follow('');
    } catch (error) {
      // if access worked before, retry later: the user's role binding may just have been deleted to be recreated
      if (feed.isListed && systemClock.monotonicMs() - startedMs > retryMs)
        throw new Error('lost access', { cause: error });
      if (!isForbidden(error) || !kind.isNamespaced) throw error;
      this.inNamespace.add(kind.id);
      await follow(this.namespace);
    }
  }
}
