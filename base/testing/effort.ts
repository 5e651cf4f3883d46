/** Lets tests check an algorithm's complexity by counting calls or measuring CPU time. */

/** Returns how often `work` calls a method of `object`. */
export function countCalls<K extends string>(
  object: Record<K, (...args: never[]) => unknown>,
  method: K,
  work: () => void,
): number {
  const original = object[method];
  let calls = 0;
  object[method] = function (this: unknown, ...args) {
    calls++;
    return original.apply(this, args);
  };
  try {
    work();
  } finally {
    object[method] = original;
  }
  return calls;
}

/**
 * Measures the CPU time of `work`. Use it where calls cannot be counted, as in a regular expression. CPU time varies
 * between machines, so choose an input for which a linear algorithm stays far below the test's limit.
 */
export function cpuMs(work: () => void): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}
