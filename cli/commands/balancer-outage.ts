import { type Layout, pausedText } from '../../cluster/files.ts';
import { type RunState, runningComponents } from '../../cluster/cluster.ts';

/** Returns a message with advice if the balancer is down. Undefined if it runs, or if the whole cluster is stopped. */
export function balancerOutage(layout: Layout, state: RunState): string | undefined {
  if (state === 'paused') return `the ${pausedText('front')}`;
  if (state === 'running' || runningComponents(layout).length === 0) return undefined;
  return 'the balancer is not running; start it with `kuorum start balancer`';
}
