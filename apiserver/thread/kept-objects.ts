/** the maximum total JSON length of cached objects. It can be exceeded, as `trim` never evicts `wanted` objects */
const charactersMax = 64 * 1024 * 1024;

interface Kept<T> {
  readonly value: T;
  readonly characters: number;
}

/** A worker thread's cache of the large objects that it has received. A key identifies an object's content. */
export class KeptObjects<T> {
  readonly #kept = new Map<string, Kept<T>>();
  readonly #max: number;
  readonly #make: (object: object) => T;

  constructor(make: (object: object) => T, max = charactersMax) {
    this.#make = make;
    this.#max = max;
  }

  keep(key: string, json: string): void {
    this.#kept.set(key, { value: this.#make(JSON.parse(json) as object), characters: json.length });
  }

  has(key: string): boolean {
    return this.#kept.has(key);
  }

  get(key: string): T | undefined {
    return this.#kept.get(key)?.value;
  }

  /** Evicts the oldest objects that are not `wanted`, until the total JSON length is within the limit. */
  trim(wanted: ReadonlySet<string>): void {
    let characters = 0;
    for (const kept of this.#kept.values()) characters += kept.characters;
    for (const [key, kept] of this.#kept) {
      if (characters <= this.#max) return;
      if (wanted.has(key)) continue;
      this.#kept.delete(key);
      characters -= kept.characters;
    }
  }
}
