import { delayNames } from '../../../apiserver/health/event-loop-lag.ts';
import { ApiConnection } from '../api/api-connection.ts';
import type { ClientPair } from '../api/api-connection.ts';

/** The distance between the ports of the replicas' API servers. */
const portStep = 10;

/**
 * The own lateness is the CPU time of the event loop's own work, which does not depend on other work on the machine.
 */
export const latenessMetrics = { 'own lateness': delayNames[1], lateness: delayNames[0] };

/** Maps each bucket's bound to how often the lateness was below it, for all replicas together. */
export type Buckets = Map<number, number>;

/** Reads how late the event loops of all replicas were since their start. `port` is the cluster's. */
export async function latenessOf(metric: string, port: number, replicas: number, pair: ClientPair): Promise<Buckets> {
  const all: Buckets = new Map();
  for (let replica = 1; replica <= replicas; replica++) {
    const connection = new ApiConnection(`https://127.0.0.1:${port + portStep * replica}`, pair);
    const { body } = await connection.request('GET', '/metrics');
    connection.close();
    const pattern = new RegExp(`^${metric}_bucket{le="(.+?)"} (\\d+)`, 'gm');
    for (const [, bound = '', count] of body.toString().matchAll(pattern)) {
      const seconds = bound === '+Inf' ? Infinity : Number(bound);
      all.set(seconds, (all.get(seconds) ?? 0) + Number(count));
    }
  }
  return all;
}

/** Returns the bound of the highest bucket that has grown, in milliseconds. */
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
