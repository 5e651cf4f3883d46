import type { Pod } from '../../api/types/core-v1.ts';
import type { PodDisruptionBudget } from '../../api/types/policy-v1.ts';
import { unavailableMessage } from './choose-node.ts';
import type { ClusterView, FilterPlugin, NodeInfo, PodInfo } from './framework.ts';
import { priorityOf } from './cache/node-pods.ts';
import type { Nomination } from './nominations.ts';
import { PodFilter, looksAtPods } from './pod-filter.ts';
import { defaultPreemption, type PreemptionBounds } from './profile.ts';
import { budgetViolations, byImportance, protectedFirst, startedSeconds, victimsAmong } from './victim-order.ts';
import type { Victim } from './victim-order.ts';

/** The node for the preemptor, and the pods to evict, most important first. */
export interface Preemption {
  readonly node: string;
  readonly victims: readonly Pod[];
}
export interface NoPreemption {
  readonly node: undefined;
  readonly message: string;
}

export interface Candidate extends Preemption {
  /** the number of victims that violate a disruption budget */
  readonly violations: number;
}

export const preemptionReason = 'PreemptionByScheduler';

/** Simulates evicting all lower-priority pods, then adds back as many as fit, starting with budget-protected ones. */
function victimsOn(
  node: NodeInfo,
  pod: Pod,
  filter: PodFilter,
  view: ClusterView,
  budgets: readonly PodDisruptionBudget[],
): Candidate | string | readonly string[] {
  if (filter.isUnresolvable(node)) return 'Preemption is not helpful for scheduling';
  const none = 'No preemption victims found for incoming pod';
  if (!node.hasPodsBelow(priorityOf(pod))) return none;
  const lower = victimsAmong(node.pods.values(), view).filter(({ priority }) => priority < priorityOf(pod));
  if (lower.length === 0) return none;
  const change = (victim: Victim, how: 'add' | 'remove'): void => {
    for (const info of victim.pods) {
      const place = node.pods.has(info.pod.metadata?.uid ?? '') ? node : view.nodeOf(info);
      if (place) filter[how](place, info);
    }
  };
  for (const victim of lower) change(victim, 'remove');
  const refusal = filter.refusal(node);
  if (refusal !== undefined) {
    for (const victim of lower) change(victim, 'add');
    return refusal.reasons;
  }
  lower.sort(byImportance);
  const violations = budgetViolations(lower, budgets);
  const victims: Victim[] = [];
  for (const victim of protectedFirst(lower, violations)) {
    change(victim, 'add');
    if (filter.refusal(node, looksAtPods) === undefined) continue;
    change(victim, 'remove');
    victims.push(victim);
  }
  for (const victim of victims) change(victim, 'add');
  return {
    node: node.name,
    victims: victims.sort(byImportance).flatMap(({ pods }) => pods.map((info) => info.pod)),
    violations: victims.reduce((sum, victim) => sum + (violations.get(victim) ?? 0), 0),
  };
}

/** Added to each victim's priority, so that a victim with a negative priority does not lower the total cost. */
const priorityOffset = 2 ** 31;

/** Returns a candidate's costs, the most important first. Lower is better. */
function costsOf({ victims, violations }: Candidate): number[] {
  const highest = Math.max(...victims.map(priorityOf));
  const sum = victims.reduce((total, victim) => total + priorityOf(victim) + priorityOffset, 0);
  const since = Math.min(...victims.filter((victim) => priorityOf(victim) === highest).map(startedSeconds));
  return [violations, highest, sum, victims.length, -since];
}

function isCheaper(a: readonly number[], b: readonly number[]): boolean {
  const at = a.findIndex((cost, i) => cost !== b[i]);
  return at !== -1 && (a[at] ?? 0) < (b[at] ?? 0);
}

/** True if the pod is terminating because it was preempted. */
export const isBeingPreempted = ({ metadata, status }: Pod): boolean =>
  metadata?.deletionTimestamp !== undefined &&
  status?.conditions?.some(({ type, reason }) => type === 'DisruptionTarget' && reason === preemptionReason) === true;

/** Returns the reason why the pod may not preempt others now; undefined if it may. */
export function ineligible(
  info: PodInfo,
  view: ClusterView,
  nominated: string | undefined,
  filters?: readonly FilterPlugin[],
): string | undefined {
  const { pod } = info;
  if (pod.spec?.preemptionPolicy === 'Never') return 'not eligible due to preemptionPolicy=Never.';
  const node = nominated === undefined ? undefined : view.nodeNamed(nominated);
  const isLeaving = (other: PodInfo): boolean => priorityOf(other.pod) < priorityOf(pod) && isBeingPreempted(other.pod);
  if (!node || ![...node.pods.values()].some(isLeaving)) return undefined;
  if (new PodFilter(info, view, [], filters).isUnresolvable(node)) return undefined;
  return 'not eligible due to a terminating pod on the nominated node.';
}

export interface PreemptionOptions {
  readonly startAt?: number;
  /** nominated pods of equal or higher priority; the filters treat them as running on their nominated nodes */
  readonly expected?: readonly Nomination[];
  readonly filters?: readonly FilterPlugin[];
  readonly bounds?: PreemptionBounds;
}

/** The nodes where evictions make room for the pod, and a message that says why the other nodes do not qualify. */
export interface Candidates {
  readonly found: readonly Candidate[];
  readonly message: string;
}

/** Finds nodes where the eviction of less important pods makes room. */
export function preemptionCandidates(
  pod: PodInfo,
  view: ClusterView,
  budgets: readonly PodDisruptionBudget[],
  { startAt = 0, expected = [], filters, bounds = defaultPreemption }: PreemptionOptions = {},
): Candidates {
  const { nodes } = view;
  const enough = Math.max(bounds.candidatesMin, Math.floor(nodes.length * bounds.candidatesShare));
  const filter = new PodFilter(pod, view, expected, filters);
  const reasons = new Map<string, number>();
  const found: Candidate[] = [];
  let hasOneWithinBudgets = false;
  for (let i = 0; i < nodes.length && !(found.length >= enough && hasOneWithinBudgets); i++) {
    const node = nodes[(startAt + i) % nodes.length] as NodeInfo;
    const outcome = victimsOn(node, pod.pod, filter, view, budgets);
    if (typeof outcome === 'object' && 'victims' in outcome) {
      found.push(outcome);
      hasOneWithinBudgets ||= outcome.violations === 0;
    } else for (const reason of [outcome].flat()) reasons.set(reason, (reasons.get(reason) ?? 0) + 1);
  }
  return { found, message: unavailableMessage(nodes.length, reasons) };
}

/** Returns the node where preemption does the least harm. */
export function leastHarmful({ found, message }: Candidates): Preemption | NoPreemption {
  let best: { candidate: Candidate; costs: number[] } | undefined;
  for (const candidate of found) {
    // no victims: the pod passes our filters on this node, but an extender refused it and named no pods to evict
    if (candidate.victims.length === 0) continue;
    const costs = costsOf(candidate);
    if (best === undefined || isCheaper(costs, best.costs)) best = { candidate, costs };
  }
  return best?.candidate ?? { node: undefined, message };
}
