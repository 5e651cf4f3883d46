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
