import type { Backend } from './backend.ts';

interface Resting extends Pick<Backend, 'failures' | 'silences' | 'runs'> {
  readonly connections: Iterable<{ readonly isWaiting: boolean }>;
}

/** True if no client waits for this API server and it seems healthy. It needs no ping, which would just wake it up. */
export function isAtRest({ failures, silences, connections, runs }: Resting): boolean {
  if (failures > 0 || silences > 0) return false;
  for (const { isWaiting } of connections) if (isWaiting) return false;
  return runs();
}
