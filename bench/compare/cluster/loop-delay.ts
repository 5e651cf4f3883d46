import { delayNames } from '../../../apiserver/health/event-loop-lag.ts';
import { RestClient } from '../../../client/rest-client.ts';
import type { LocalCluster } from '../../../testing/local-cluster.ts';

/** The API server of replica n listens on the cluster's port plus n times this step. */
const portStep = 10;

/**
 * "own lateness" is the part of the event loop delay that is caused by the loop's own CPU time, so it does not depend
 * on other work on the machine.
 */
export const latenessMetrics = { 'own lateness': delayNames[1], lateness: delayNames[0] };

/** Maps each bucket's upper bound in seconds to the number of delays up to that bound, summed over all replicas. */
export type Buckets = Map<number, number>;

/** Reads the histogram of the event loop delays of all replicas since their start. */
export async function latenessOf(
  metric: string,
  { port, kubeconfig }: LocalCluster,
  replicas: number,
): Promise<Buckets> {
  const all: Buckets = new Map();
  for (let replica = 1; replica <= replicas; replica++) {
    const rest = RestClient.of(kubeconfig, { server: `https://127.0.0.1:${port + portStep * replica}` });
    const { text } = await rest.request('GET', '/metrics');
    await rest.close();
    const pattern = new RegExp(`^${metric}_bucket{le="(.+?)"} (\\d+)`, 'gm');
    for (const [, bound = '', count] of text.matchAll(pattern)) {
      const seconds = bound === '+Inf' ? Infinity : Number(bound);
      all.set(seconds, (all.get(seconds) ?? 0) + Number(count));
    }
  }
  return all;
}

/** Returns the longest event loop delay that occurred between two readings, in ms, rounded up to its bucket's bound. */
export function worstMs(before: Buckets, after: Buckets): number {
  let below = 0;
  let found = 0;
  for (const [bound, count] of after) {
    const grown = count - (before.get(bound) ?? 0);
    if (grown > below) found = bound;
    below = grown;
  }
  return found * 1000;
}
