import type { CacheEvent } from './event-ring.ts';

export interface CacheSubscriber {
  event(event: CacheEvent): void;
  /** asks the subscriber to tell its client now (by a bookmark) that it has all events up to the cache's revision */
  progress?(): void;
  /** the cache was refilled and may have missed events, so the watch must end */
  reset(): void;
}

/** The subscribers of a watch cache. An event reaches only those that watch its object, or all objects. */
export class CacheSubscribers {
  /** by the key of the watched object; undefined stands for all objects */
  readonly #byKey = new Map<string | undefined, Set<CacheSubscriber>>();

  /** Returns a function that removes the subscriber. */
  add(subscriber: CacheSubscriber, key: string | undefined): () => void {
    const group = this.#byKey.getOrInsertComputed(key, () => new Set());
    group.add(subscriber);
    return () => {
      group.delete(subscriber);
      if (group.size === 0 && this.#byKey.get(key) === group) this.#byKey.delete(key);
    };
  }

  event(event: CacheEvent): void {
    for (const subscriber of this.#byKey.get(undefined) ?? []) subscriber.event(event);
    for (const subscriber of this.#byKey.get(event.current.key) ?? []) subscriber.event(event);
  }

  progress(): void {
    for (const subscriber of this.#all()) subscriber.progress?.();
  }

  /** Resets and removes all subscribers. */
  reset(): void {
    const all = this.#all();
    this.#byKey.clear();
    for (const subscriber of all) subscriber.reset();
  }

  #all(): CacheSubscriber[] {
    return [...this.#byKey.values()].flatMap((group) => [...group]);
  }
}
