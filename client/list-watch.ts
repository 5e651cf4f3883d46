import { sleep, systemClock, type Clock } from '../base/clock.ts';
import { linkedAbort } from '../base/abort.ts';
import { systemRandom, type Random } from '../base/random.ts';
import { isExpired } from './api-errors.ts';
import { Backoff } from './backoff.ts';
import { ApiError, type KubeList, type KubeObject, type ListOptions, type ResourceClient } from './types.ts';

const pageItemsDefault = 500;
const backoffBounds = { baseMs: 100, maxMs: 10_000 };
/** As in client-go, the server ends a watch after 5 to 10 minutes. */
const watchSecondsMin = 300;
/** kube-apiserver sends a bookmark about every minute, so a watch that is silent for this long counts as dead. */
const watchIdleMsMax = 130_000;

/**
 * Receives the pages of a list, and then every later change, in order and exactly once.
 * If a method returns a promise, the next call waits for it.
 */
export interface Follower<T> {
  /** A list begins: the first one, or a relist after the resource version has expired. */
  begin?(): void;
  /** Receives one page. Return false to skip the remaining pages. */
  page(list: KubeList<T>): boolean | Promise<boolean>;
  complete?(resourceVersion: string): void | Promise<void>;
  event(type: 'ADDED' | 'MODIFIED' | 'DELETED', object: T): void | Promise<void>;
  /** A list or watch has failed. Throw to end `run`, or return the retry delay in ms (undefined: use backoff). */
  failed?(error: unknown): number | undefined | Promise<number | undefined>;
}

export type ListWatchOptions = Pick<
  ListOptions,
  'namespace' | 'labelSelector' | 'fieldSelector' | 'limit' | 'omitManagedFields'
>;

export interface ListWatchEnvironment {
  readonly clock?: Clock;
  readonly random?: Random;
  readonly watchIdleMsMax?: number;
}

/**
 * Lists in pages and then watches. It resumes a watch after its last event, and lists again if that event's resource
 * version is too old (410).
 */
export class ListWatch<T extends KubeObject> {
  readonly #resource: ResourceClient<T>;
  readonly #filter: ListOptions;
  readonly #pageItems: number;
  readonly #follower: Follower<T>;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #idleMsMax: number;
  readonly #backoff: Backoff;
  #isWatching = false;
  /** where the next watch starts; '' means list first */
  #resourceVersion = '';
  #failingSinceMs: number | undefined;

  constructor(
    resource: ResourceClient<T>,
    { limit = pageItemsDefault, ...filter }: ListWatchOptions,
    follower: Follower<T>,
    environment: ListWatchEnvironment = {},
  ) {
    this.#resource = resource;
    this.#filter = filter;
    this.#pageItems = limit;
    this.#follower = follower;
    this.#clock = environment.clock ?? systemClock;
    this.#random = environment.random ?? systemRandom;
    this.#idleMsMax = environment.watchIdleMsMax ?? watchIdleMsMax;
    this.#backoff = new Backoff(backoffBounds, this.#random);
  }

  /**
   * The resource version up to which the follower has seen changes. Each write carries the lowest `seen` of the
   * client's informers, so that the server can refuse writes based on data from before a restore.
   * While no watch is open, the value is Infinity, which excludes this informer.
   */
  get seen(): number {
    return this.#isWatching ? Number(this.#resourceVersion) : Infinity;
  }

  /** How long lists and watches have been failing in a row, or 0. A watch counts as a success only once it ends. */
  get failingMs(): number {
    return this.#failingSinceMs === undefined ? 0 : this.#clock.monotonicMs() - this.#failingSinceMs;
  }

  /** Runs until `signal` aborts, or the follower's `failed` throws. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      let waitMs: number | undefined;
      try {
        const needsList = this.#resourceVersion === '';
        if (needsList) await this.#list(signal);
        const startedMs = this.#clock.monotonicMs();
        await this.#watch(signal, needsList);
        // Reset the backoff only if the watch lasted over a second, so that we do not spin if watches end at once.
        if (this.#clock.monotonicMs() - startedMs > 1_000) {
          this.#backoff.reset();
          continue;
        }
      } catch (error) {
        if (signal.aborted) return;
        if (isExpired(error)) this.#resourceVersion = '';
        this.#failingSinceMs ??= this.#clock.monotonicMs();
        waitMs = await this.#follower.failed?.(error);
        // if the follower returns a delay, it expected the error (e.g. an unserved resource), so reset `failingMs`
        if (waitMs !== undefined) this.#failingSinceMs = undefined;
      }
      await sleep(waitMs ?? this.#backoff.nextMs(), this.#clock, signal).catch(() => {});
    }
  }

  async #list(signal: AbortSignal): Promise<void> {
    const options = { ...this.#filter, signal };
    const take = (list: KubeList<T>): boolean | Promise<boolean> => {
      signal.throwIfAborted();
      return this.#follower.page(list);
    };
    this.#follower.begin?.();
    let list = await this.#resource.list({ ...options, limit: this.#pageItems });
    while ((await take(list)) && list.metadata.continue) {
      try {
        list = await this.#resource.list({ ...options, limit: this.#pageItems, continue: list.metadata.continue });
      } catch (error) {
        if (!isExpired(error)) throw error;
        // The continue token has expired. List again without pagination, because such a list cannot expire midway.
        this.#follower.begin?.();
        list = await this.#resource.list(options);
      }
    }
    const { resourceVersion = '' } = list.metadata;
    await this.#follower.complete?.(resourceVersion);
    this.#resourceVersion = resourceVersion;
    this.#failingSinceMs = undefined;
  }

  async #watch(signal: AbortSignal, isAfterList: boolean): Promise<void> {
    const { controller: attempt, unlink } = linkedAbort([signal]);
    const startedMs = this.#clock.monotonicMs();
    let heardMs = startedMs;
    const cancelIdle = this.#clock.every(Math.ceil(this.#idleMsMax / 4), () => {
      if (this.#clock.monotonicMs() - heardMs > this.#idleMsMax) attempt.abort();
    });
    this.#isWatching = true;
    try {
      const events = this.#resource.watch({
        ...this.#filter,
        resourceVersion: this.#resourceVersion,
        allowWatchBookmarks: true,
        timeoutSeconds: watchSecondsMin + this.#random.below(watchSecondsMin),
        signal: attempt.signal,
      });
      for await (const { type, object } of events) {
        if (signal.aborted) return;
        heardMs = this.#clock.monotonicMs();
        if (type === 'ERROR') {
          const { code = 500, reason = '', message = 'watch failed' } = object;
          throw new ApiError(code, reason, message, object);
        }
        this.#backoff.reset();
        const version = object.metadata?.resourceVersion;
        const taken = type === 'BOOKMARK' ? undefined : this.#follower.event(type, object);
        if (taken !== undefined) await taken;
        if (version) this.#resourceVersion = version;
      }
    } finally {
      // a watch that lasted over a second counts as a success, even if it ends with an error
      const hasLasted = this.#clock.monotonicMs() - startedMs > 1_000;
      if (hasLasted) this.#failingSinceMs = undefined;
      // a list alone does not reset the backoff: if each watch expires at once, we would list ten times a second
      if (hasLasted && isAfterList) this.#backoff.reset();
      this.#isWatching = false;
      cancelIdle();
      unlink();
    }
  }
}
