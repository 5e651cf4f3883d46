/** The default memory limit of all connections together. Ordinary clients stay far below it. */
const heldBytesMax = 1024 * 1024 * 1024;

/**
 * Limits the memory that all connections of a server hold while they wait for their clients. It closes those that hold
 * the most, so other clients are neither refused nor delayed. Servers call it periodically, not for each request.
 */
export function limitHeldBytes<T>(
  connections: Iterable<T>,
  bytesOf: (one: T) => number,
  close: (one: T) => void,
  bytesMax = heldBytesMax,
): void {
  const holders = [...connections].filter((one) => bytesOf(one) > 0).sort((a, b) => bytesOf(a) - bytesOf(b));
  let total = 0;
  for (const one of holders) {
    total += bytesOf(one);
    if (total > bytesMax) close(one);
  }
}
