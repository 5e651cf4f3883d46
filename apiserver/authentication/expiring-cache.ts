import { LruCache } from '../../base/lru-cache.ts';

/** A cache whose entries expire. When it is full, it evicts the least recently used entry. */
export class ExpiringCache<V> {
  readonly #entries: LruCache<{ readonly value: V; readonly untilMs: number }>;
  readonly #nowMs: () => number;

  constructor(max: number, nowMs: () => number) {
    this.#entries = new LruCache(max);
    this.#nowMs = nowMs;
  }

  get(key: string): V | undefined {
    const entry = this.#entries.get(key);
    return entry !== undefined && this.#nowMs() < entry.untilMs ? entry.value : undefined;
  }

  set(key: string, value: V, ttlMs: number): void {
    if (ttlMs > 0) this.#entries.set(key, { value, untilMs: this.#nowMs() + ttlMs });
  }
}
