/** Checks an eviction against disruption budgets. */
import { setCondition } from '../../api/meta/conditions.ts';
import { rfc3339 } from '../../base/clock.ts';
import { matcherOfSelector, nothing, SelectorError, type LabelMatcher } from '../../api/meta/labels.ts';
import { newForbidden, newTooManyRequests, StatusError } from '../../api/meta/status.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import type { PodDisruptionBudget, PodDisruptionBudgetStatus } from '../../api/types/policy-v1.ts';

const disruptedPodsMax = 2000;
const retrySeconds = 10;
const refusal = "Cannot evict pod as it would violate the pod's disruption budget.";

/** Adds a cause to `error` that explains why the budget refuses the eviction. */
function withBudgetCause(error: StatusError, message: string): StatusError {
  const causes = [...(error.details?.causes ?? []), { reason: 'DisruptionBudget', message }];
  return new StatusError(error.code, error.reason, error.message, { ...error.details, causes });
}

export const newBudgetPendingError = (name: string): StatusError =>
  withBudgetCause(
    newTooManyRequests(refusal, retrySeconds),
    `The disruption budget ${name} is still being processed by the server.`,
  );

const isOver = new Set(['Succeeded', 'Failed', 'Pending']);
/** True for a pod that is not running or is already being deleted. Evicting it disrupts nothing. */
export const needsNoBudget = ({ status, metadata }: Pod): boolean =>
  isOver.has(status?.phase ?? '') || metadata?.deletionTimestamp !== undefined;

function matcherOf({ spec }: PodDisruptionBudget): LabelMatcher {
  try {
    return matcherOfSelector(spec?.selector);
  } catch (error) {
    if (error instanceof SelectorError) return nothing;
    throw error;
  }
}

/** Returns the budgets that select the pod. `budgets` must be those of the pod's namespace. */
export const budgetsOf = (pod: Pod, budgets: readonly PodDisruptionBudget[]): PodDisruptionBudget[] =>
  budgets.filter((budget) => matcherOf(budget).matches(pod.metadata?.labels));

/**
 * True if pods that are not ready may be evicted without using up the budget: always with the policy `AlwaysAllow`, and
 * otherwise only while the application has enough healthy pods.
 */
export function allowsUnreadyEviction({ spec, status }: PodDisruptionBudget): boolean {
  const { currentHealthy = 0, desiredHealthy = 0 } = status ?? {};
  return spec?.unhealthyPodEvictionPolicy === 'AlwaysAllow' || (currentHealthy >= desiredHealthy && desiredHealthy > 0);
}

function whyNone(
  name: string,
  { conditions, currentHealthy = 0, desiredHealthy = 0 }: Partial<PodDisruptionBudgetStatus>,
): string {
  const condition = conditions?.find(({ type }) => type === 'DisruptionAllowed');
  const hasMessage = condition?.status === 'False' && condition.message !== '';
  const forbids = `The disruption budget ${name} does not allow evicting pods currently`;
  if (hasMessage && condition.reason === 'SyncFailed') return `${forbids} because it failed sync: ${condition.message}`;
  if (currentHealthy <= desiredHealthy) {
    return `The disruption budget ${name} needs ${desiredHealthy} healthy pods and has ${currentHealthy} currently`;
  }
  return hasMessage ? `${forbids} (${condition.reason}): ${condition.message}` : forbids;
}

/** Returns the budget with this pod's eviction recorded in its status. Throws if the budget does not allow it. */
export function disrupted(budget: PodDisruptionBudget, podName: string, nowMs: number): PodDisruptionBudget {
  const { name = '', generation = 0 } = budget.metadata ?? {};
  const status: PodDisruptionBudgetStatus = budget.status ?? {
    currentHealthy: 0,
    desiredHealthy: 0,
    disruptionsAllowed: 0,
    expectedPods: 0,
  };
  if ((status.observedGeneration ?? 0) < generation) throw newBudgetPendingError(name);
  const allowed = status.disruptionsAllowed ?? 0;
  const refuse = (why: string, cause: string): StatusError =>
    withBudgetCause(
      newForbidden({ group: 'policy', resource: 'poddisruptionbudget' }, name, why),
      `The disruption budget ${name} does not allow evicting pods currently: ${cause}`,
    );
  const negative = 'pdb disruptions allowed is negative';
  if (allowed < 0) throw refuse(negative, negative);
  if (Object.keys(status.disruptedPods ?? {}).length > disruptedPodsMax) {
    throw refuse(
      'DisruptedPods map too big - too many evictions not confirmed by PDB controller',
      'too many pending evictions not confirmed by PDB controller',
    );
  }
  if (allowed === 0) throw withBudgetCause(newTooManyRequests(refusal, 0), whyNone(name, status));
  const next = { ...status, disruptionsAllowed: allowed - 1 };
  next.disruptedPods = { ...status.disruptedPods, [podName]: rfc3339(nowMs) };
  if (next.disruptionsAllowed === 0) {
    const { conditions, observedGeneration } = status;
    const condition = { type: 'DisruptionAllowed', status: 'False', reason: 'InsufficientPods', message: '' };
    next.conditions = setCondition(conditions, { ...condition, observedGeneration }, rfc3339(nowMs));
  }
  return { ...budget, status: next };
}
