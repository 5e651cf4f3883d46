import type { HorizontalPodAutoscaler } from '../../../api/types/autoscaling-v2.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { elapsedMs, rfc3339 } from '../../../base/clock.ts';
import type { CorrectTime } from '../../../base/time/stored-times.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { overwriteStatus } from '../../../client/conflicts.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { horizontalPodAutoscalers, pods } from '../../../client/resources.ts';
import type { Lister } from '../../../client/types.ts';
import { splitKey, type Controller, type ControllerContext } from '../controller-context.ts';
import { reconciler } from '../reconciler.ts';
import { sameStatus } from '../same-status.ts';
import { changed } from '../watch.ts';
import { withCondition } from './conditions.ts';
import { newHistory, type History } from './history.ts';
import { MetricsClient } from './metrics-client.ts';
import { afterRescale, needsMetrics, planAutoscaler, type AutoscalerView, type Plan } from './plan.ts';
import { readScale, writeScale, type TargetScale } from './scale-client.ts';
import { AutoscalerSelectors, readSelector } from './selector-problem.ts';
import { ServedKinds } from './served-kinds.ts';

/** Scales workloads by their metrics, every 15 s by default, and at once when an autoscaler is new or changed. */
export function horizontalPodAutoscalingController(context: ControllerContext): Controller {
  const { concurrentSyncs: workers, syncPeriodMs: requeueAfterMs } = context.settings.autoscaling;
  const autoscalers = new Autoscalers(context);
  return reconciler(context, {
    name: 'horizontalpodautoscaler',
    workers,
    for: horizontalPodAutoscalers,
    when: changed(({ spec }) => spec),
    async reconcile(autoscaler, key, _, correct) {
      try {
        await autoscalers.scale(key, autoscaler, correct);
      } catch (error) {
        context.log.info({ key, error: messageOf(error) }, 'could not handle a horizontal autoscaler');
      }
      return { requeueAfterMs };
    },
    forget: (key) => autoscalers.forget(key),
  });
}

export class Autoscalers {
  readonly #context: ControllerContext;
  readonly #pods: Lister<Pod>;
  readonly #recorder: EventRecorder;
  readonly #kinds: ServedKinds;
  readonly #metrics: MetricsClient;
  readonly #selectors = new AutoscalerSelectors();
  /** the history of each autoscaler, by `namespace/name` */
  readonly #histories = new Map<string, History>();

  constructor(context: ControllerContext) {
    this.#context = context;
    this.#pods = context.informers.informer(pods).lister;
    this.#recorder = context.recorder('horizontal-pod-autoscaler');
    this.#kinds = new ServedKinds(context.client, context.clock);
    this.#metrics = new MetricsClient(context.client, this.#kinds);
  }

  forget(key: string): void {
    this.#histories.delete(key);
    this.#selectors.forget(key);
  }

  async scale(key: string, autoscaler: HorizontalPodAutoscaler, correct: CorrectTime): Promise<void> {
    const { client } = this.#context;
    const { namespace } = splitKey(key);
    let target: TargetScale;
    try {
      if (autoscaler.spec === undefined) return;
      target = await readScale(client, this.#kinds, namespace, autoscaler.spec.scaleTargetRef);
    } catch (error) {
      await this.#reportNoScale(autoscaler, messageOf(error));
      return;
    }
    const view = { ...(await this.#observe(key, autoscaler, target)), correct };
    let plan = planAutoscaler(view);
    this.#histories.set(key, plan.history);
    const observedGeneration = autoscaler.metadata?.generation;
    let stored = autoscaler;
    if (plan.rescale !== undefined) {
      const { replicas } = plan.rescale;
      if (replicas === 0) {
        // Store ScaledToZero first. If that write failed later, the target would look paused and never scale up again.
        stored = await this.#storeStatus(autoscaler, { ...plan.status, observedGeneration });
      }
      const error = await writeScale(client, target, replicas).then(() => undefined, messageOf);
      plan = afterRescale(view, plan, error);
      this.#histories.set(key, plan.history);
      this.#context.log.info({ key, ...plan.rescale, ...(error !== undefined && { error }) }, 'rescaled');
    }
    await this.#report(stored, { ...plan, status: { ...plan.status, observedGeneration } });
  }

  async #observe(key: string, autoscaler: HorizontalPodAutoscaler, { scale }: TargetScale): Promise<AutoscalerView> {
    const { clock, settings } = this.#context;
    const { namespace } = splitKey(key);
    const times = (): { elapsedMs: number; nowMs: number } => ({ elapsedMs: elapsedMs(clock), nowMs: clock.nowMs() });
    const history = this.#histories.get(key) ?? newHistory(scale.spec?.replicas ?? 0, elapsedMs(clock));
    const view = { autoscaler, scale, history, settings: settings.autoscaling, ...times() };
    const nothing = { ...view, pods: [], metrics: new Map() };
    if (!needsMetrics(autoscaler, scale)) return nothing;
    const selector = scale.status?.selector ?? '';
    const matcher = readSelector(selector);
    if ('why' in matcher) return { ...nothing, selectorProblem: matcher };
    this.#selectors.set(key, matcher);
    const selected = this.#pods.list(namespace).filter(({ metadata }) => matcher.matches(metadata?.labels));
    const selectorProblem = this.#selectors.conflictOf(key, selector, selected);
    if (selectorProblem !== undefined) return { ...nothing, selectorProblem };
    const metrics = await this.#metrics.fetch(autoscaler.spec?.metrics ?? [], { namespace, selector });
    return { ...view, pods: selected, metrics, ...times() };
  }

  async #reportNoScale(autoscaler: HorizontalPodAutoscaler, why: string): Promise<void> {
    const message = `the HPA controller was unable to get the target's current scale: ${why}`;
    const reason = { reason: 'FailedGetScale', message };
    const now = rfc3339(this.#context.clock.nowMs());
    const { status } = autoscaler;
    const conditions = withCondition(status?.conditions ?? [], 'AbleToScale', false, reason, now);
    await this.#report(autoscaler, {
      status: { ...status, desiredReplicas: status?.desiredReplicas ?? 0, conditions },
      events: [{ type: 'Warning', reason: 'FailedGetScale', message: why }],
    });
  }

  async #report(autoscaler: HorizontalPodAutoscaler, { status, events }: Pick<Plan, 'status' | 'events'>) {
    for (const { type, reason, message } of events)
      this.#recorder.event(horizontalPodAutoscalers, autoscaler, type, reason, message);
    // after a failure, the next period writes the status again
    if (!sameStatus(autoscaler.status, status)) await this.#storeStatus(autoscaler, status).catch(() => {});
  }

  async #storeStatus(autoscaler: HorizontalPodAutoscaler, status: Plan['status']): Promise<HorizontalPodAutoscaler> {
    try {
      return await overwriteStatus(this.#context.client.resource(horizontalPodAutoscalers), autoscaler, status);
    } catch (error) {
      this.#recorder.event(horizontalPodAutoscalers, autoscaler, 'Warning', 'FailedUpdateStatus', messageOf(error));
      throw error;
    }
  }
}
