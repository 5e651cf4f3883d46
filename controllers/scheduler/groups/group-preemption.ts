/** Finds pods in the whole cluster whose eviction makes room for a pod group. */
import type { Pod } from '../../../api/types/core-v1.ts';
import type { PodDisruptionBudget } from '../../../api/types/policy-v1.ts';
import type { ClusterCache } from '../cache/cluster-cache.ts';
import type { PodInfo } from '../framework.ts';
import { budgetViolations, byImportance, protectedFirst, victimsAmong, type Victim } from '../victim-order.ts';

export interface PlannedPod {
  readonly info: PodInfo;
  readonly node: string;
}

export interface GroupPreemption {
  /** the pods to evict, the most important first */
  readonly victims: readonly Pod[];
  /** the nodes that the pods of the group will get */
  readonly planned: readonly PlannedPod[];
}

/** Tests whether the group fits on the nodes as the scheduler's cache shows them. Does not change the cache. */
export interface GroupProbe {
  /** returns a node for each pod of the group, or why the group does not fit */
  place(): readonly PlannedPod[] | string;
  /** true if the pods fit on these nodes together */
  fits(planned: readonly PlannedPod[]): boolean;
}

/**
 * Removes all pods of lower priority from the cache, places the group, and then puts back each removed pod that leaves
 * room for the group. The others are the victims. Restores the cache at the end. Returns why if no eviction helps.
 */
export function planGroupPreemption(
  cache: ClusterCache,
  priority: number,
  budgets: readonly PodDisruptionBudget[],
  probe: GroupProbe,
): GroupPreemption | string {
  const pods = cache.nodes.flatMap((node) => [...node.pods.values()]);
  const lower = victimsAmong(pods, cache).filter((victim) => victim.priority < priority);
  if (lower.length === 0) return 'No preemption victims found for incoming preemptor';
  const back = new Map<Victim, readonly (() => void)[]>();
  const remove = (victim: Victim): void =>
    void back.set(
      victim,
      victim.pods.map((info) => cache.lift(info)),
    );
  const restore = (victim: Victim): void => {
    for (const putBack of back.get(victim) ?? []) putBack();
    back.delete(victim);
  };
  try {
    for (const victim of lower) remove(victim);
    const planned = probe.place();
    if (typeof planned === 'string') return planned;
    lower.sort(byImportance);
    const victims: Victim[] = [];
    for (const victim of protectedFirst(lower, budgetViolations(lower, budgets))) {
      restore(victim);
      if (probe.fits(planned)) continue;
      remove(victim);
      victims.push(victim);
    }
    return { victims: victims.sort(byImportance).flatMap((each) => each.pods.map(({ pod }) => pod)), planned };
  } finally {
    for (const victim of back.keys()) restore(victim);
  }
}
