import { conditionOf, isReady, setCondition } from '../../../api/meta/conditions.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { PodDisruptionBudget, PodDisruptionBudgetStatus } from '../../../api/types/policy-v1.ts';
import { asStored, type CorrectTime } from '../../../base/time/stored-times.ts';
import { controllerOf } from '../../../client/types.ts';
import { resolveIntOrPercent } from '../deployment/fenceposts.ts';
import type { OwnerScale } from './owner-scales.ts';

/** An entry of `disruptedPods` expires if its evicted pod is not deleted within this time. */
const evictionMs = 2 * 60_000;
const disruptionAllowed = 'DisruptionAllowed';

export const hasFailed = (budget: PodDisruptionBudget | undefined): boolean =>
  conditionOf(budget, disruptionAllowed)?.reason === 'SyncFailed';

export interface BudgetView {
  readonly budget: PodDisruptionBudget;
  /** the selected pods */
  readonly pods: readonly Pod[];
  /** the desired replica counts, by the uid of the pods' owner; only used if `needsScales` */
  readonly scales: ReadonlyMap<string, OwnerScale>;
  readonly nowMs: number;
  readonly correct?: CorrectTime;
  readonly now: string;
}

export interface BudgetPlan {
  readonly status: PodDisruptionBudgetStatus;
  /** the time until the next entry of `disruptedPods` expires */
  readonly recheckMs?: number;
  /** pods without a controller, which have no desired replica count to compute the budget from */
  readonly unmanaged: readonly Pod[];
}

export function planBudget(view: BudgetView): BudgetPlan {
  const { budget, pods, nowMs, correct = asStored } = view;
  const leftMs = ([name, time]: [string, string]): number => correct(name, Date.parse(time)) + evictionMs - nowMs;
  const { expected, desired, unmanaged } = expectationOf(view);
  const staying = pods.filter((pod) => !pod.metadata?.deletionTimestamp);
  const names = new Set(staying.map((pod) => pod.metadata?.name));
  const disrupted = Object.entries(budget.status?.disruptedPods ?? {}).filter(
    (entry) => names.has(entry[0]) && leftMs(entry) >= 0,
  );
  const leaving = new Set(disrupted.map(([name]) => name));
  const healthy = staying.filter((pod) => isReady(pod) && !leaving.has(pod.metadata?.name ?? '')).length;
  const allowed = expected > 0 ? Math.max(0, healthy - desired) : 0;
  const waits = disrupted.map(leftMs);
  return {
    status: {
      currentHealthy: healthy,
      desiredHealthy: desired,
      expectedPods: expected,
      disruptionsAllowed: allowed,
      disruptedPods: Object.fromEntries(disrupted),
      observedGeneration: budget.metadata?.generation,
      conditions:
        allowed > 0 ? conditionsOf(view, 'True', 'SufficientPods') : conditionsOf(view, 'False', 'InsufficientPods'),
    },
    recheckMs: waits.length === 0 ? undefined : Math.min(...waits) + 1,
    unmanaged,
  };
}

/** The status after a failed sync. It allows no eviction, because the expected number of pods is unknown. */
export const failedStatus = (view: BudgetView, message: string): PodDisruptionBudgetStatus => ({
  ...view.budget.status,
  disruptionsAllowed: 0,
  conditions: conditionsOf(view, 'False', 'SyncFailed', message).map((condition) =>
    condition.type === disruptionAllowed
      ? { ...condition, observedGeneration: view.budget.status?.observedGeneration }
      : condition,
  ),
});

/** True if the budget is relative to the desired number of pods, not to the number of existing ones. */
export const needsScales = ({ spec }: PodDisruptionBudget): boolean =>
  spec?.maxUnavailable !== undefined || typeof spec?.minAvailable === 'string';

function expectationOf({ budget, pods, scales }: BudgetView) {
  const { minAvailable, maxUnavailable } = budget.spec ?? {};
  if (!needsScales(budget)) {
    const desired = Number(minAvailable ?? 0);
    return { expected: minAvailable === undefined ? 0 : pods.length, desired, unmanaged: [] };
  }
  // deduplicate by uid, because all ReplicaSets of a Deployment report the Deployment's replica count
  const replicas = new Map([...scales.values()].map((scale) => [scale.uid, scale.replicas]));
  const expected = [...replicas.values()].reduce((sum, count) => sum + count, 0);
  const share = resolveIntOrPercent(maxUnavailable ?? minAvailable ?? 0, expected, true);
  return {
    expected,
    desired: maxUnavailable === undefined ? share : Math.max(0, expected - share),
    unmanaged: pods.filter((pod) => !controllerOf(pod)),
  };
}

function conditionsOf({ budget, now }: BudgetView, status: 'True' | 'False', reason: string, message = '') {
  const observedGeneration = budget.metadata?.generation;
  const condition = { type: disruptionAllowed, status, reason, message, observedGeneration };
  return setCondition(budget.status?.conditions, condition, now);
}
