/** Finds the pods that preemption may evict, and the order in which it tries to keep (reprieve) them. */
import { matcherOfSelector } from '../../api/meta/labels.ts';
import { parseTime } from '../../api/meta/time.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import type { PodDisruptionBudget } from '../../api/types/policy-v1.ts';
import type { ClusterView, PodInfo } from './framework.ts';
import { priorityOf } from './cache/node-pods.ts';
import { groupKeyOf } from './cache/pod-groups.ts';

export interface Victim {
  /** one pod, or all scheduled pods of a PodGroup whose disruption mode is `all` */
  readonly pods: readonly PodInfo[];
  /** the group's priority, or the pod's if it has no group */
  readonly priority: number;
  readonly isOfGroup: boolean;
}

/** Groups pods into victims. Pods that must be evicted together form one victim. */
export function victimsAmong(pods: Iterable<PodInfo>, view: ClusterView): Victim[] {
  const joined = new Set<string>();
  const victims: Victim[] = [];
  for (const info of pods) {
    const key = groupKeyOf(info.pod);
    if (key === undefined) {
      victims.push({ pods: [info], priority: priorityOf(info.pod), isOfGroup: false });
      continue;
    }
    if (joined.has(key)) continue;
    const group = view.groupOf(info);
    const isWhole = group?.spec.disruptionMode?.all !== undefined;
    if (isWhole) joined.add(key);
    const priority = group === undefined ? priorityOf(info.pod) : (group.spec.priority ?? 0);
    victims.push({ pods: isWhole ? view.scheduledIn(key) : [info], priority, isOfGroup: true });
  }
  return victims;
}

export const startedSeconds = ({ status }: Pod): number =>
  status?.startTime ? parseTime(status.startTime).seconds : Infinity;

const since = ({ pods }: Victim): number => Math.min(...pods.map(({ pod }) => startedSeconds(pod)));

/**
 * Sorts the most important first: by priority, then groups before single pods, then larger groups, then by earlier
 * start.
 */
export function byImportance(a: Victim, b: Victim): number {
  const difference =
    b.priority - a.priority || Number(b.isOfGroup) - Number(a.isOfGroup) || b.pods.length - a.pods.length;
  if (difference !== 0) return difference;
  const sinceA = since(a);
  const sinceB = since(b);
  return sinceA === sinceB ? 0 : sinceA - sinceB;
}

/** Counts the PodDisruptionBudget violations of each victim if all are evicted. Sort `victims` by `byImportance`. */
export function budgetViolations(
  victims: readonly Victim[],
  budgets: readonly PodDisruptionBudget[],
): ReadonlyMap<Victim, number> {
  const left = budgets.map(({ metadata, spec, status }) => ({
    namespace: metadata?.namespace,
    selector: matcherOfSelector(spec?.selector),
    disrupted: status?.disruptedPods ?? {},
    allowed: status?.disruptionsAllowed ?? 0,
  }));
  const isViolating = ({ metadata }: Pod): boolean => {
    const { name = '', namespace, labels = {} } = metadata ?? {};
    // like Kubernetes, skip pods without labels, and stop at the first violated budget
    if (Object.keys(labels).length === 0) return false;
    return left.some((budget) => {
      const covers = budget.namespace === namespace && !budget.selector.empty && budget.selector.matches(labels);
      // the budget has already counted pods that are being evicted
      return covers && !Object.hasOwn(budget.disrupted, name) && --budget.allowed < 0;
    });
  };
  const violations = new Map<Victim, number>();
  for (const victim of victims) {
    const count = victim.pods.filter(({ pod }) => isViolating(pod)).length;
    if (count > 0) violations.set(victim, count);
  }
  return violations;
}

/** The order in which we try to spare victims: those that budgets protect come first. */
export const protectedFirst = (
  victims: readonly Victim[],
  violations: ReadonlyMap<Victim, number>,
): readonly Victim[] => [
  ...victims.filter((victim) => violations.has(victim)),
  ...victims.filter((victim) => !violations.has(victim)),
];
