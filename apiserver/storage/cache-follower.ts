import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { CacheSubscriber } from './cache-subscribers.ts';

/** The part of a watch cache that CacheFollower uses. */
export interface FollowedCache {
  readonly ready: boolean;
  readonly prefix: string;
  range(prefix: string): Iterable<{ readonly object: KubeObject }>;
  subscribe(subscriber: CacheSubscriber): () => void;
}

/** Data that is derived from the objects of a cache. */
export interface DerivedIndex {
  set(object: KubeObject, previous: KubeObject | undefined): void;
  remove(object: KubeObject): void;
  clear(): void;
}

/** Keeps a DerivedIndex in sync with a cache. The first `follow` call fills the index, then each event updates it. */
export class CacheFollower {
  readonly #cache: FollowedCache;
  readonly #derived: DerivedIndex;
  #isCurrent = false;

  constructor(cache: FollowedCache, derived: DerivedIndex) {
    this.#cache = cache;
    this.#derived = derived;
  }

  /**
   * Builds the derived data and subscribes to the cache. Later calls rebuild the data only if the cache has relisted,
   * because a relist may skip events. While the cache is not ready, the old data stays.
   */
  follow(): void {
    if (this.#isCurrent || !this.#cache.ready) return;
    this.#derived.clear();
    for (const { object } of this.#cache.range(this.#cache.prefix)) this.#derived.set(object, undefined);
    this.#cache.subscribe({
      event: ({ type, current, previous }) => {
        if (type === 'DELETED') this.#derived.remove(current.object);
        else this.#derived.set(current.object, previous?.object);
      },
      reset: () => {
        this.#isCurrent = false;
      },
    });
    this.#isCurrent = true;
  }
}
