/** Copying the map costs about as much as its size, so a larger map is copied less often. */
const deletionsMin = 32;

/**
 * An insertion-ordered map of short-lived values, such as the open requests of a connection.
 *
 * A long-lived `Map` keeps such values from being collected young. After a few deletions, V8 moves a Map's entries to a
 * new table, and the old table keeps both its entries and a link to the new one:
 *
 *     table in the old generation ──▶ table ──▶ table ──▶ … ──▶ current table
 *                                     a b c     c d e           x y z
 *
 * Minor collections treat the first table as live, so they copy the whole chain with all finished requests. This class
 * cuts the chain: it regularly replaces its Map with a copy.
 */
export class InFlight<Key, Value> {
  #map = new Map<Key, Value>();
  #deletions = 0;
  /** the number of running iterations. While there is one, the Map must stay, so that it sees all changes */
  #iterations = 0;

  get size(): number {
    return this.#map.size;
  }

  get oldest(): Value | undefined {
    return this.#map.values().next().value;
  }

  has(key: Key): boolean {
    return this.#map.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#map.get(key);
  }

  set(key: Key, value: Value): void {
    this.#map.set(key, value);
  }

  delete(key: Key): boolean {
    if (!this.#map.delete(key)) return false;
    if (++this.#deletions > deletionsMin + this.#map.size && this.#iterations === 0) {
      this.#map = new Map(this.#map);
      this.#deletions = 0;
    }
    return true;
  }

  clear(): void {
    this.#map.clear();
  }

  *values(): Generator<Value, void> {
    this.#iterations++;
    try {
      yield* this.#map.values();
    } finally {
      this.#iterations--;
    }
  }
}
