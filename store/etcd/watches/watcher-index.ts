import { type KeyName, type KeyRange, inRange } from '../../mvcc/key-name.ts';

interface Ranged {
  readonly options: { readonly range: KeyRange };
}

const highest = '\xff';

/** True if the range covers exactly the keys with one prefix. */
function isPrefix({ start, end, single }: KeyRange): boolean {
  if (single || end === undefined || start === '' || start.endsWith(highest)) return false;
  const last = start.length - 1;
  return end === start.slice(0, last) + String.fromCharCode(start.charCodeAt(last) + 1);
}

/** A prefix's "shape" is its length and last byte in one number. It rules out most keys without a map lookup. */
const shapeOf = (name: KeyName, length = name.length): number => length * 256 + name.charCodeAt(length - 1);

function addTo<K, V>(map: Map<K, Set<V>>, key: K, value: V): void {
  const same = map.get(key);
  if (same) same.add(value);
  else map.set(key, new Set([value]));
}

function deleteFrom<K, V>(map: Map<K, Set<V>>, key: K, value: V): void {
  const same = map.get(key);
  same?.delete(value);
  if (same?.size === 0) map.delete(key);
}

/**
 * Finds the watchers of a key: one lookup for the key itself, and one for each prefix shape that matches.
 * Other ranges are rare, so it scans them linearly.
 */
export class WatcherIndex<W extends Ranged> {
  readonly #singles = new Map<KeyName, Set<W>>();
  /** watchers by the shape of their prefix, and by the prefix */
  readonly #prefixes = new Map<number, Map<KeyName, Set<W>>>();
  readonly #others = new Set<W>();

  get isEmpty(): boolean {
    return this.#singles.size === 0 && this.#prefixes.size === 0 && this.#others.size === 0;
  }

  add(watcher: W): void {
    const { range } = watcher.options;
    if (range.single) addTo(this.#singles, range.start, watcher);
    else if (!isPrefix(range)) this.#others.add(watcher);
    else {
      const ofShape = this.#prefixes.getOrInsertComputed(shapeOf(range.start), () => new Map<KeyName, Set<W>>());
      addTo(ofShape, range.start, watcher);
    }
  }

  delete(watcher: W): void {
    const { range } = watcher.options;
    deleteFrom(this.#singles, range.start, watcher);
    this.#others.delete(watcher);
    const ofShape = this.#prefixes.get(shapeOf(range.start));
    if (ofShape === undefined) return;
    deleteFrom(ofShape, range.start, watcher);
    if (ofShape.size === 0) this.#prefixes.delete(shapeOf(range.start));
  }

  visit(name: KeyName, found: (watcher: W) => void): void {
    for (const watcher of this.#singles.get(name) ?? []) found(watcher);
    for (const [shape, ofShape] of this.#prefixes) {
      const length = Math.floor(shape / 256);
      if (length > name.length || shapeOf(name, length) !== shape) continue;
      for (const watcher of ofShape.get(name.slice(0, length)) ?? []) found(watcher);
    }
    for (const watcher of this.#others) if (inRange(watcher.options.range, name)) found(watcher);
  }
}
