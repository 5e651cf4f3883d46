import { decodeResourceList } from './resource-list.ts';
import { silentLog, type Log } from '../base/log.ts';
import { isExpired, isForbidden, isPathNotFound, messageOf } from './api-errors.ts';
import { ListWatch, type Follower, type ListWatchEnvironment } from './list-watch.ts';
import { ObjectCache } from './lister.ts';
import { apiVersionOf, groupPath } from './resources.ts';
import { keyOf } from './types.ts';
import type {
  Informer,
  InformerHandlers,
  KubeClient,
  KubeObject,
  Lister,
  ResourceClient,
  ResourceOptions,
  ResourceRef,
} from './types.ts';

/** The retry interval for a resource that the server does not serve. A server upgrade may add the resource. */
const unknownResourceMs = 60_000;

export interface InformerFilter {
  readonly namespace?: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

export interface InformerOptions<T extends KubeObject> extends InformerFilter, ResourceOptions {
  /**
   * shrinks each object before it is cached. It must keep apiVersion, kind and metadata's name, namespace, uid and
   * resourceVersion
   */
  readonly transform?: (object: T) => T;
  /**
   * For resources that are new in Kubernetes: treat the resource as empty if the server does not serve it.
   * By default, the informer waits until the server serves it.
   */
  readonly mayBeUnknown?: boolean;
  /**
   * Like `mayBeUnknown`, but also treat the resource as empty after a 403.
   * For resources that clients may read only if the server has a certain feature.
   */
  readonly mayBeForbidden?: boolean;
}

export interface InformerEnvironment extends ListWatchEnvironment {
  /**
   * Checks whether the server serves the resource. A 403 leaves that open: the server checks RBAC first, so a request
   * for an unserved resource may get a 403 instead of a 404.
   */
  readonly isServed?: () => Promise<boolean>;
  readonly log?: Log;
  /** called when lists and watches have failed for a minute. By default, that is a warning in `log` */
  readonly onOutage?: (error: unknown) => void;
}

const idOf = (ref: ResourceRef, options: InformerFilter & ResourceOptions): string =>
  [
    ref.group,
    ref.version,
    ref.resource,
    options.namespace,
    options.labelSelector,
    options.fieldSelector,
    options.metadataOnly,
  ].join('|');

async function isServed(client: KubeClient, ref: ResourceRef): Promise<boolean> {
  try {
    const resources = decodeResourceList(await client.request('GET', groupPath(ref)));
    return resources.some(({ name }) => name === ref.resource);
  } catch (error) {
    return !isPathNotFound(error);
  }
}

/** Provides one shared informer for each resource and filter. */
export class InformerFactory {
  readonly #client: KubeClient;
  readonly #environment: InformerEnvironment;
  readonly #informers = new Map<string, ResourceInformer<KubeObject>>();
  #started = false;
  /** the informers that were asked for during `usedBy` */
  #used: Set<Informer<KubeObject>> | undefined;

  constructor(client: KubeClient, environment: InformerEnvironment = {}) {
    this.#client = client;
    this.#environment = environment;
  }

  /** True if the resource already has an unfiltered informer that caches whole objects, not only metadata. */
  has(ref: ResourceRef): boolean {
    return this.#informers.has(idOf(ref, {}));
  }

  /** Returns the shared informer, and creates it if needed. A new one starts at once if the factory has started. */
  informer<T extends KubeObject>(ref: ResourceRef<T> | ResourceRef, options: InformerOptions<T> = {}): Informer<T> {
    const id = idOf(ref, options);
    let informer = this.#informers.get(id);
    if (informer === undefined) {
      const environment = { isServed: () => isServed(this.#client, ref), ...this.#environment };
      const made = new ResourceInformer<T>(this.#client.resource<T>(ref, options), options, environment);
      informer = made as unknown as ResourceInformer<KubeObject>;
      this.#informers.set(id, informer);
      if (this.#started) informer.start();
    }
    this.#used?.add(informer);
    return informer as unknown as Informer<T>;
  }

  /** Calls `make`. Returns its result, and the informers that it has asked for. */
  usedBy<T>(make: () => T): [T, Informer<KubeObject>[]] {
    this.#used = new Set();
    try {
      return [make(), [...this.#used]];
    } finally {
      this.#used = undefined;
    }
  }

  start(): void {
    this.#started = true;
    for (const informer of this.#informers.values()) informer.start();
  }

  async synced(): Promise<void> {
    await Promise.all([...this.#informers.values()].map((informer) => informer.synced()));
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#informers.values()].map((informer) => informer.stop()));
  }
}

/** Warn only if list or watch keeps failing for this long. Shorter outages are normal during a start or failover. */
const quietFailureMsMax = 60_000;

/** Keeps the objects of a ListWatch in a cache, and notifies handlers of each change. */
export class ResourceInformer<T extends KubeObject> implements Informer<T> {
  readonly #resource: ResourceClient<T>;
  readonly #options: InformerOptions<T>;
  readonly #log: Log;
  readonly #isServed: InformerEnvironment['isServed'];
  readonly #onOutage: (error: unknown) => void;
  readonly #cache = new ObjectCache<T>();
  readonly #handlers: InformerHandlers<T>[] = [];
  readonly #abort = new AbortController();
  readonly #listWatch: ListWatch<T>;
  #running: Promise<void> | undefined;
  #hasSynced = false;
  #hasWarned = false;
  #waiting: { resolve: () => void; reject: (error: Error) => void }[] = [];
  #stopReporting: (() => void) | undefined;

  constructor(resource: ResourceClient<T>, options: InformerOptions<T> = {}, environment: InformerEnvironment = {}) {
    this.#resource = resource;
    this.#options = options;
    this.#log = (environment.log ?? silentLog).child({ informer: resource.ref.resource });
    this.#isServed = environment.isServed;
    this.#onOutage =
      environment.onOutage ??
      ((error) => this.#log.warn({ error: messageOf(error) }, 'list or watch keeps failing; retrying'));
    const { namespace, labelSelector, fieldSelector } = options;
    const filter = { namespace, labelSelector, fieldSelector, omitManagedFields: true };
    this.#listWatch = new ListWatch(resource, filter, this.#follower(), environment);
  }

  get ref(): ResourceRef {
    return this.#resource.ref;
  }

  get isWatching(): boolean {
    return this.#listWatch.seen !== Infinity;
  }

  get lister(): Lister<T> {
    return this.#cache;
  }

  /** A handler that is added to a running informer is first called for all cached objects. */
  addHandlers(handlers: InformerHandlers<T>): void {
    this.#handlers.push(handlers);
    for (const object of this.#cache.list()) this.#callHandler(() => handlers.added?.(object));
  }

  addIndex(name: string, valuesOf: (object: T) => string[]): void {
    this.#cache.addIndex(name, valuesOf);
  }

  start(): void {
    this.#running ??= this.#listWatch.run(this.#abort.signal);
    this.#stopReporting ??= this.#resource.trackSeenVersion?.(() => this.#listWatch.seen);
  }

  /** Resolves after the first list; rejects if the informer stops first. */
  synced(): Promise<void> {
    if (this.#hasSynced) return Promise.resolve();
    if (this.#abort.signal.aborted) return Promise.reject(this.#stopped());
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  }

  async stop(): Promise<void> {
    this.#abort.abort(this.#stopped());
    for (const waiter of this.#waiting.splice(0)) waiter.reject(this.#stopped());
    this.#stopReporting?.();
    await this.#running;
  }

  #stopped(): Error {
    return new Error(`the informer of ${this.#resource.ref.resource} was stopped`);
  }

  #follower(): Follower<T> {
    let listed: T[] = [];
    return {
      begin: () => void (listed = []),
      page: ({ items }) => {
        const { ref } = this;
        for (const item of items) {
          listed.push(
            this.#trimmed({ ...item, apiVersion: item.apiVersion ?? apiVersionOf(ref), kind: item.kind ?? ref.kind }),
          );
        }
        return true;
      },
      complete: () => this.#replace(listed.splice(0)),
      event: (type, object) =>
        type === 'DELETED' ? this.#remove(keyOf(object), this.#trimmed(object)) : this.#put(this.#trimmed(object)),
      failed: (error) => this.#failed(error),
    };
  }

  async #failed(error: unknown): Promise<number | undefined> {
    if (await this.#isAbsent(error)) {
      this.#markSynced();
      return unknownResourceMs;
    }
    const isPersistent = this.#listWatch.failingMs >= quietFailureMsMax;
    if (isPersistent && !this.#hasWarned) this.#onOutage(error);
    this.#hasWarned = isPersistent;
    this.#log.debug(
      { error: messageOf(error) },
      isExpired(error) ? 'the watch history is compacted; listing again' : 'list or watch failed; retrying',
    );
    return undefined;
  }

  async #isAbsent(error: unknown): Promise<boolean> {
    const { mayBeUnknown = false, mayBeForbidden = false } = this.#options;
    if (mayBeForbidden && isForbidden(error)) return true;
    if (!mayBeUnknown && !mayBeForbidden) return false;
    return isPathNotFound(error) || (isForbidden(error) && (await this.#isServed?.()) === false);
  }

  #replace(items: readonly T[]): void {
    const listed = new Set<string>();
    for (const item of items) {
      listed.add(keyOf(item));
      this.#put(item);
    }
    // These objects were deleted while we did not watch, so report the last state that we saw.
    for (const key of this.#cache.keys()) if (!listed.has(key)) this.#remove(key);
    this.#markSynced();
  }

  #markSynced(): void {
    this.#hasSynced = true;
    for (const waiter of this.#waiting.splice(0)) waiter.resolve();
  }

  /**
   * Drops managedFields, which are about 40 % of a pod and which no consumer of informers reads.
   * Writing such an object back is safe: the server keeps managedFields if an update omits them.
   */
  #trimmed(object: T): T {
    if (object.metadata?.managedFields) object.metadata.managedFields = undefined;
    return this.#options.transform ? this.#options.transform(object) : object;
  }

  #put(object: T): void {
    const current = this.#cache.getByKey(keyOf(object));
    if (current && current.metadata?.uid !== object.metadata?.uid) this.#remove(keyOf(object));
    const previous = this.#cache.set(object);
    if (previous?.metadata?.resourceVersion === object.metadata?.resourceVersion && previous) return;
    for (const handlers of this.#handlers) {
      this.#callHandler(() => (previous ? handlers.updated?.(previous, object) : handlers.added?.(object)));
    }
  }

  #remove(key: string, finalState?: T): void {
    const last = this.#cache.delete(key);
    if (last === undefined) return;
    for (const handlers of this.#handlers) this.#callHandler(() => handlers.deleted?.(finalState ?? last));
  }

  /** Catches errors of handlers, so that one failing handler does not stop the informer for the others. */
  #callHandler(call: () => void): void {
    try {
      call();
    } catch (error) {
      this.#log.error({ error: messageOf(error), stack: (error as Error).stack }, 'an event handler failed');
    }
  }
}
