import type { Backend } from './backend.ts';

interface Resting extends Pick<Backend, 'failures' | 'silences' | 'runs'> {
  readonly connections: Iterable<{ readonly isWaiting: boolean }>;
}

/** True if this API server seems healthy and no client awaits a response. We skip its pings to let it stay idle. */
export function isAtRest({ failures, silences, connections, runs }: Resting): boolean {
  if (failures > 0 || silences > 0) return false;
  for (const { isWaiting } of connections) if (isWaiting) return false;
  return runs();
}
