import { controllerOf, keyOf, type KubeObject, type Lister } from './types.ts';

type IndexValues<T> = (object: T) => string[];

/**
 * Maps each index value to a single object, or to a Map of objects by key.
 * Most values have only one object, and storing it directly saves a Map of 200 bytes.
 */
type Index<T> = Map<string, T | Map<string, T>>;

const namespaceIndex = ' namespace';
const ownerIndex = ' controllerUid';

/**
 * An informer's objects by key, and by the values of its indexes.
 * Invariant: an object is in index `i` under value `v` exactly when it is in the cache and `i.valuesOf(object)`
 * contains `v`.
 */
export class ObjectCache<T extends KubeObject> implements Lister<T> {
  readonly #objects = new Map<string, T>();
  readonly #indexes = new Map<string, { valuesOf: IndexValues<T>; index: Index<T> }>();

  constructor() {
    this.addIndex(namespaceIndex, (object) => [object.metadata?.namespace ?? '']);
    this.addIndex(ownerIndex, (object) => {
      const uid = controllerOf(object)?.uid;
      return uid === undefined ? [] : [uid];
    });
  }

  get size(): number {
    return this.#objects.size;
  }

  addIndex(name: string, valuesOf: IndexValues<T>): void {
    const index: Index<T> = new Map();
    this.#indexes.set(name, { valuesOf, index });
    for (const [key, object] of this.#objects) for (const value of valuesOf(object)) put(index, value, key, object);
  }

  /** Adds or replaces an object, and returns the one that it replaced. */
  set(object: T): T | undefined {
    const key = keyOf(object);
    const previous = this.delete(key);
    this.#objects.set(key, object);
    for (const { valuesOf, index } of this.#indexes.values()) {
      for (const value of valuesOf(object)) put(index, value, key, object);
    }
    return previous;
  }

  delete(key: string): T | undefined {
    const object = this.#objects.get(key);
    if (object === undefined) return undefined;
    this.#objects.delete(key);
    for (const { valuesOf, index } of this.#indexes.values()) {
      for (const value of valuesOf(object)) remove(index, value, key);
    }
    return object;
  }

  getByKey(key: string): T | undefined {
    return this.#objects.get(key);
  }

  keys(): string[] {
    return [...this.#objects.keys()];
  }

  get(name: string, namespace = ''): T | undefined {
    return this.#objects.get(namespace === '' ? name : `${namespace}/${name}`);
  }

  list(namespace?: string): T[] {
    return namespace === undefined ? [...this.#objects.values()] : this.byIndex(namespaceIndex, namespace);
  }

  byIndex(index: string, value: string): T[] {
    const values = this.#indexes.get(index)?.index;
    if (values === undefined) throw new Error(`no index "${index}": add it with addIndex before the informer is used`);
    const found = values.get(value);
    if (found === undefined) return [];
    return found instanceof Map ? [...found.values()] : [found];
  }

  ownedBy(uid: string): T[] {
    return this.byIndex(ownerIndex, uid);
  }
}

function put<T extends KubeObject>(index: Index<T>, value: string, key: string, object: T): void {
  const found = index.get(value);
  if (found === undefined) index.set(value, object);
  else if (found instanceof Map) found.set(key, object);
  else if (keyOf(found) !== key) {
    index.set(
      value,
      new Map([
        [keyOf(found), found],
        [key, object],
      ]),
    );
  }
}

function remove<T extends KubeObject>(index: Index<T>, value: string, key: string): void {
  const found = index.get(value);
  if (found instanceof Map) found.delete(key);
  // the entry may be gone already, because an object can have the same index value twice
  if (found !== undefined && (found instanceof Map ? found.size === 0 : keyOf(found) === key)) index.delete(value);
}
