/** The properties of a backend that `chooseBackend` uses. */
export interface BackendHealth {
  /** consecutive failures of probes and connections */
  readonly failures: number;
  /** true for an API server of another machine */
  readonly isRemote?: boolean | undefined;
}

/**
 * Returns the order in which to try the backends for connection number `turn`. Healthy backends come first, local ones
 * before remote ones. Both of these groups rotate with `turn`, so that connections spread round-robin.
 *
 *     three backends with 0, 3 and 0 failures, turn 1  →  third, first, second
 */
export function chooseBackend<B extends BackendHealth>(backends: readonly B[], turn: number): B[] {
  const rotate = (group: B[]): B[] => {
    const start = group.length === 0 ? 0 : turn % group.length;
    return [...group.slice(start), ...group.slice(0, start)];
  };
  const healthy = [false, true].flatMap((remote) =>
    rotate(backends.filter(({ failures, isRemote = false }) => failures === 0 && isRemote === remote)),
  );
  const failing = backends.filter((backend) => backend.failures > 0).sort((a, b) => a.failures - b.failures);
  return [...healthy, ...failing];
}
