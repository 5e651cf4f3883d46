import { runningComponents, stateOf } from '../../cluster/processes/processes.ts';
import type { Layout } from '../../cluster/files.ts';

/** Returns a message with advice if the balancer is down. Undefined if it runs, or if the whole cluster is stopped. */
export function balancerOutage(layout: Layout): string | undefined {
  const { state } = stateOf(layout, 'front');
  if (state === 'paused') return 'the balancer is paused; let it continue with `kuorum resume balancer`';
  if (state === 'running' || runningComponents(layout).length === 0) return undefined;
  return 'the balancer is not running; start it with `kuorum start balancer`';
}
