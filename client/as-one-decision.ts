import type { KubeClient } from './types.ts';

/**
 * Runs `work`, whose writes depend on the state at its start. If a snapshot is restored meanwhile, the API refuses the
 * remaining writes with 409. A uid precondition cannot do that, because a restored object has its old uid.
 */
export async function asOneDecision<T>(client: KubeClient, work: () => Promise<T>): Promise<T> {
  const release = client.pinSeenVersion?.();
  try {
    return await work();
  } finally {
    release?.();
  }
}
