import { matcherOfSelector } from '../../../api/meta/labels.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { PodDisruptionBudget, PodDisruptionBudgetStatus } from '../../../api/types/policy-v1.ts';
import { rfc3339, type Clock } from '../../../base/clock.ts';
import type { CorrectTime } from '../../../base/time/stored-times.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { overwriteStatus } from '../../../client/conflicts.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { podDisruptionBudgets, pods } from '../../../client/resources.ts';
import { keyOf, type Lister, type ResourceClient } from '../../../client/types.ts';
import type { Requeue } from '../../../client/work-queue.ts';
import { combinedController } from '../combined.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { selectorText } from '../horizontal-pod-autoscaling/selector-text.ts';
import { reconciler } from '../reconciler.ts';
import { sameStatus } from '../same-status.ts';
import { watch } from '../watch.ts';
import { OwnerScales } from './owner-scales.ts';
import { failedStatus, hasFailed, needsScales, planBudget, type BudgetView } from './plan.ts';
import { staleConditionController } from './stale-conditions.ts';

export const disruptionController = (context: ControllerContext): Controller =>
  combinedController(budgetController(context), staleConditionController(context));

/** Returns a predicate for the budget's pods, so that the selector is parsed only once. */
const selectionOf = ({ spec }: PodDisruptionBudget): ((pod: Pod) => boolean) => {
  const matcher = matcherOfSelector(spec?.selector);
  return (pod) => matcher.matches(pod.metadata?.labels);
};

/** Updates the status of disruption budgets. The API server uses that status to decide if a pod may be evicted. */
function budgetController(context: ControllerContext): Controller {
  const budgets = context.informers.informer(podDisruptionBudgets).lister;
  const status = new BudgetStatus(context);
  return reconciler(context, {
    name: 'disruption',
    for: podDisruptionBudgets,
    // A failed sync is retried with backoff. Its report must not trigger a sync, because the error's text may vary.
    when: (budget, before) =>
      !hasFailed(before) || !hasFailed(budget) || budget.metadata?.generation !== before?.metadata?.generation,
    watches: [
      watch(pods, {
        wakes: (pod, before = pod) =>
          budgets
            .list(pod.metadata?.namespace)
            .filter((budget) => [before, pod].some(selectionOf(budget)))
            .map(keyOf),
      }),
    ],
    reconcile: (budget, _key, _signal, correct) => status.update(budget, correct),
  });
}

class BudgetStatus {
  readonly #clock: Clock;
  readonly #pods: Lister<Pod>;
  readonly #owners: OwnerScales;
  readonly #client: ResourceClient<PodDisruptionBudget>;
  readonly #recorder: EventRecorder;

  constructor(context: ControllerContext) {
    this.#clock = context.clock;
    this.#pods = context.informers.informer(pods).lister;
    this.#owners = new OwnerScales(context);
    this.#client = context.client.resource(podDisruptionBudgets);
    this.#recorder = context.recorder('controllermanager');
  }

  async update(budget: PodDisruptionBudget, correct: CorrectTime): Promise<Requeue> {
    const selected = this.#pods.list(budget.metadata?.namespace).filter(selectionOf(budget));
    const nowMs = this.#clock.nowMs();
    const view: BudgetView = { budget, pods: selected, scales: new Map(), nowMs, now: rfc3339(nowMs), correct };
    let plan;
    try {
      plan = planBudget(needsScales(budget) ? { ...view, scales: await this.#owners.of(selected) } : view);
    } catch (error) {
      const message = `Failed to calculate the number of expected pods: ${messageOf(error)}`;
      this.#recorder.event(podDisruptionBudgets, budget, 'Warning', 'CalculateExpectedPodCountFailed', message);
      await this.#write(budget, failedStatus(view, messageOf(error)));
      // retry, because no event wakes the budget when a missing owner appears
      throw error;
    }
    if (selected.length === 0)
      this.#recorder.event(podDisruptionBudgets, budget, 'Normal', 'NoPods', 'No matching pods found');
    if (plan.unmanaged.length > 0) {
      const message =
        `Pods selected by this PodDisruptionBudget (selector: ${selectorText(budget.spec?.selector)}) were found to be ` +
        'unmanaged. As a result, the status of the PDB cannot be calculated correctly, which may result in undefined ' +
        'behavior. To account for these pods please set ".spec.minAvailable" field of the PDB to an integer value.';
      this.#recorder.event(podDisruptionBudgets, budget, 'Warning', 'UnmanagedPods', message);
    }
    await this.#write(budget, plan.status);
    return plan.recheckMs === undefined ? undefined : { requeueAfterMs: plan.recheckMs };
  }

  async #write(budget: PodDisruptionBudget, status: PodDisruptionBudgetStatus): Promise<void> {
    if (!sameStatus(budget.status, status)) await overwriteStatus(this.#client, budget, status);
  }
}
