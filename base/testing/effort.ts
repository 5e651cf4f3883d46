/** Checks of how much work an algorithm does. Their results must not depend on the speed of the machine. */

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
 * True if `work` takes more than 20 s of CPU time. For work whose steps cannot be counted, such as a regular
 * expression. Choose an input that takes milliseconds in linear time, and minutes otherwise.
 */
export function hangs(work: () => void): boolean {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return user + system > 20_000_000;
}
