/** A cache of at most `sizeMax` entries. When it is full, it evicts the least recently used one. */
export class LruCache<V> {
  readonly #sizeMax: number;
  readonly #entries = new Map<string, V>();

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  get(key: string): V | undefined {
    const value = this.#entries.get(key);
    if (value !== undefined) this.set(key, value);
    return value;
  }

  /** Unlike `get`, does not count as a use. */
  peek(key: string): V | undefined {
    return this.#entries.get(key);
  }

  values(): V[] {
    return [...this.#entries.values()];
  }

  set(key: string, value: V): void {
    this.#entries.delete(key);
    this.#entries.set(key, value);
    if (this.#entries.size > this.#sizeMax) this.#entries.delete(this.#entries.keys().next().value!);
  }
}
