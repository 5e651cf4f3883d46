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
 * Finds the watchers of a key: one lookup for the key itself, and one for each prefix length that is watched.
 * Other ranges are rare, so it scans them linearly.
 */
export class WatcherIndex<W extends Ranged> {
  readonly #singles = new Map<KeyName, Set<W>>();
  /** watchers by length and prefix */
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
      const ofLength = this.#prefixes.get(range.start.length) ?? new Map<KeyName, Set<W>>();
      this.#prefixes.set(range.start.length, ofLength);
      addTo(ofLength, range.start, watcher);
    }
  }

  delete(watcher: W): void {
    const { range } = watcher.options;
    deleteFrom(this.#singles, range.start, watcher);
    this.#others.delete(watcher);
    const ofLength = this.#prefixes.get(range.start.length);
    if (ofLength === undefined) return;
    deleteFrom(ofLength, range.start, watcher);
    if (ofLength.size === 0) this.#prefixes.delete(range.start.length);
  }

  visit(name: KeyName, found: (watcher: W) => void): void {
    for (const watcher of this.#singles.get(name) ?? []) found(watcher);
    for (const [length, ofLength] of this.#prefixes) {
      if (length > name.length) continue;
      for (const watcher of ofLength.get(name.slice(0, length)) ?? []) found(watcher);
    }
    for (const watcher of this.#others) if (inRange(watcher.options.range, name)) found(watcher);
  }
}
