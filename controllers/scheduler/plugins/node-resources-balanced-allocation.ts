import type { Amounts } from '../../../api/pods/pod-resources.ts';
import { scoreMax, type NodeInfo, type ScorePlugin } from '../framework.ts';

const shareOf = (name: string, wanted: Amounts, { allocatable, requested }: NodeInfo): number => {
  const capacity = allocatable[name] ?? 0;
  return capacity === 0 ? -1 : Math.min(1, ((requested[name] ?? 0) + (wanted[name] ?? 0)) / capacity);
};

/**
 * Returns a score from 50 to 100: the more evenly the node's resources are used, the higher.
 * It avoids allocating arrays, because it runs for each node.
 */
function balance(resources: readonly string[], wanted: Amounts, node: NodeInfo): number {
  let count = 0;
  let sum = 0;
  let first = 0;
  let last = 0;
  for (const name of resources) {
    const share = shareOf(name, wanted, node);
    if (share < 0) continue;
    if (count++ === 0) first = share;
    last = share;
    sum += share;
  }
  if (count < 2) return scoreMax;
  // the standard deviation of two shares is exactly half their difference
  if (count === 2) return Math.trunc((1 - Math.abs(first - last) / 2) * scoreMax);
  let squares = 0;
  for (const name of resources) {
    const share = shareOf(name, wanted, node);
    if (share >= 0) squares += (share - sum / count) ** 2;
  }
  return Math.trunc((1 - Math.sqrt(squares / count)) * scoreMax);
}

const nothing: Amounts = {};

interface State {
  readonly requests: Amounts;
  /** the resources to balance, without extended resources that the pod does not need */
  readonly resources: readonly string[];
}

/**
 * Prefers nodes whose resource balance the pod improves. The score is 75 if the balance stays the same, and up to 100
 * if it improves.
 */
export const balancedAllocation = (resources: readonly string[] = ['cpu', 'memory']): ScorePlugin<State> => ({
  name: 'NodeResourcesBalancedAllocation',
  weight: 1,
  /** Ignores pods without requests, because they do not change the balance. */
  prepareScore({ requests }) {
    if (!resources.some((name) => (requests[name] ?? 0) > 0)) return undefined;
    return { requests, resources: resources.filter((name) => !name.includes('/') || requests[name]) };
  },
  score({ requests, resources: counted }, node) {
    const gain = balance(counted, requests, node) - balance(counted, nothing, node);
    return scoreMax / 2 + Math.trunc((scoreMax / 2 + gain) / 2);
  },
});
