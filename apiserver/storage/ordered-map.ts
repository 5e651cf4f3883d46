import { partitionPoint } from '../../base/partition-point.ts';
import { prefixEnd } from './etcd-client.ts';

/** A map that can also return its values in key order, so that all objects under a key prefix can be listed. */
export class OrderedMap<V> {
  readonly #values = new Map<string, V>();
  /** the sorted keys. New keys wait in `#added` until the next ordered read merges them in */
  #keys: string[] = [];
  #added: string[] = [];

  get size(): number {
    return this.#values.size;
  }

  get(key: string): V | undefined {
    return this.#values.get(key);
  }

  set(key: string, value: V): void {
    if (!this.#values.has(key)) this.#added.push(key);
    this.#values.set(key, value);
  }

  delete(key: string): boolean {
    if (!this.#values.delete(key)) return false;
    this.#mergeAdded();
    this.#keys.splice(this.#firstAtOrAfter(key), 1);
    return true;
  }

  /** Yields the values of keys with `prefix`, in the order of keys. */
  *range(prefix: string): Generator<V> {
    this.#mergeAdded();
    for (let i = this.#firstAtOrAfter(prefix); i < this.#keys.length; i++) {
      const key = this.#keys[i] as string;
      if (!key.startsWith(prefix)) return;
      yield this.#values.get(key) as V;
    }
  }

  /** Counts keys with `prefix`, which must end with '/', without visiting them. */
  count(prefix: string): number {
    this.#mergeAdded();
    return this.#firstAtOrAfter(prefixEnd(prefix)) - this.#firstAtOrAfter(prefix);
  }

  /** Merges `#added` into `#keys`. It starts with the greatest new key, so that each old key moves only once. */
  #mergeAdded(): void {
    const keys = this.#keys;
    const added = this.#added.sort((a, b) => (a < b ? -1 : 1));
    let end = keys.length;
    for (const key of added) keys.push(key); // extends the array
    for (let key = added.pop(); key !== undefined; key = added.pop()) {
      const at = this.#firstAtOrAfter(key, end);
      keys.copyWithin(at + added.length + 1, at, end);
      keys[at + added.length] = key;
      end = at;
    }
  }

  #firstAtOrAfter(key: string, end = this.#keys.length): number {
    return partitionPoint(this.#keys, (other) => other < key, 0, end);
  }
}
