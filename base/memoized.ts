/**
 * Returns `compute` with a cache of at most `sizeMax` results. A full cache is cleared, which is cheaper than
 * tracking the use of each result. Errors are not cached.
 */
export function memoized<Key, Value>(sizeMax: number, compute: (key: Key) => Value): (key: Key) => Value {
  const known = new Map<Key, Value>();
  return (key) => {
    const found = known.get(key);
    if (found !== undefined || known.has(key)) return found as Value;
    const value = compute(key);
    if (known.size >= sizeMax) known.clear();
    known.set(key, value);
    return value;
  };
}

/** Returns `compute` with a cache that keeps each result for as long as its key, an immutable object, exists. */
export function memoizedByObject<Key extends object, Value extends object>(
  compute: (key: Key) => Value,
): (key: Key) => Value {
  const known = new WeakMap<Key, Value>();
  return (key) => {
    let value = known.get(key);
    if (value === undefined) known.set(key, (value = compute(key)));
    return value;
  };
}
