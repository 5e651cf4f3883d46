/** Decides how many replicas an autoscaler's target gets, as kube-controller-manager does. */
import { isConditionTrue } from '../../../api/meta/conditions.ts';
import { parseQuantity } from '../../../api/meta/quantity.ts';
import type { Scale } from '../../../api/types/autoscaling-v1.ts';
import type {
  HorizontalPodAutoscaler,
  HorizontalPodAutoscalerCondition,
  HorizontalPodAutoscalerStatus,
  MetricStatus,
  HPAScalingRules,
} from '../../../api/types/autoscaling-v2.ts';
import { rfc3339 } from '../../../base/time/rfc3339.ts';
import type { CorrectTime } from '../../../base/time/stored-times.ts';
import { withCondition } from './conditions.ts';
import type { FetchedMetrics } from './fetched-metric.ts';
import { withChange, withRecommendation, type History } from './history.ts';
import { limited, type Reason } from './limits.ts';
import { metricOutcome, type MetricFailure, type MetricProposal } from './metric-outcome.ts';
import type { PodsView, Tolerances } from './proposals.ts';
import type { AutoscalerSettings } from './settings.ts';
import { warning, type PlannedEvent } from '../planned-event.ts';

const ofRules = (rules: HPAScalingRules | undefined, fallback: number): number =>
  rules?.tolerance === undefined ? fallback : Number(parseQuantity(rules.tolerance).nano) / 1e9;

/** An autoscaler can override the default tolerance, separately for scaling up and down. */
function tolerancesOf({ spec }: HorizontalPodAutoscaler, fallback: number): Tolerances {
  const { scaleUp, scaleDown } = spec?.behavior ?? {};
  return { up: ofRules(scaleUp, fallback), down: ofRules(scaleDown, fallback) };
}

export interface AutoscalerView {
  readonly autoscaler: HorizontalPodAutoscaler;
  readonly scale: Scale;
  /** the pods that the scale's selector matches */
  readonly pods: PodsView['pods'];
  /** why the pods cannot be selected: no selector, an invalid one, or another autoscaler with the same pods */
  readonly selectorProblem?: SelectorProblem;
  /** needed only if `needsMetrics` */
  readonly metrics: FetchedMetrics;
  readonly history: History;
  readonly settings: AutoscalerSettings;
  readonly nowMs: number;
  readonly correct?: CorrectTime;
  /** the current time on the monotonic clock, which timestamps the entries of `history` */
  readonly elapsedMs: number;
}

export interface SelectorProblem {
  /** the event's reason */
  readonly event: string;
  /** the event's text */
  readonly why: string;
  /** the reason and message of the ScalingActive condition */
  readonly condition: Reason;
}

export interface Plan {
  /** the new number of replicas, with the reason; undefined if the number does not change */
  readonly rescale: { readonly replicas: number; readonly reason: string } | undefined;
  readonly status: HorizontalPodAutoscalerStatus;
  readonly events: readonly PlannedEvent[];
  readonly history: History;
}

const minReplicasOf = ({ spec }: HorizontalPodAutoscaler): number => spec?.minReplicas ?? 1;
const currentOf = ({ spec }: Scale): number => spec?.replicas ?? 0;

/** True if this autoscaler has scaled its target to zero, and so may scale it up again. */
const hasScaledToZero = (autoscaler: HorizontalPodAutoscaler): boolean => isConditionTrue(autoscaler, 'ScaledToZero');
const canMeasureWithoutPods = ({ spec }: HorizontalPodAutoscaler): boolean =>
  spec?.metrics?.some(({ type }) => type === 'Object' || type === 'External') === true;

/**
 * A target with zero replicas counts as paused by a user, unless the autoscaler itself scaled it to zero and can scale
 * it up again. Scaling up from zero needs a `minReplicas` above 0, or a metric that needs no pods.
 */
const isPaused = (autoscaler: HorizontalPodAutoscaler, scale: Scale): boolean =>
  currentOf(scale) === 0 &&
  !(hasScaledToZero(autoscaler) && (minReplicasOf(autoscaler) !== 0 || canMeasureWithoutPods(autoscaler)));

/** False if metrics do not matter: the target is paused, or its replica count is outside the minimum and maximum. */
export function needsMetrics(autoscaler: HorizontalPodAutoscaler, scale: Scale): boolean {
  const current = currentOf(scale);
  if (current === 0) return !isPaused(autoscaler, scale);
  return current >= minReplicasOf(autoscaler) && current <= (autoscaler.spec?.maxReplicas ?? 0);
}

/** Collects the conditions, events and history of one plan. */
class Draft {
  readonly #view: AutoscalerView;
  conditions: HorizontalPodAutoscalerCondition[];
  readonly events: PlannedEvent[] = [];
  history: History;

  constructor(view: AutoscalerView) {
    this.#view = view;
    this.history = view.history;
    this.conditions = [...(view.autoscaler.status?.conditions ?? [])];
  }

  set(type: 'AbleToScale' | 'ScalingActive' | 'ScalingLimited', isTrue: boolean, reason: Reason): void {
    this.conditions = withCondition(this.conditions, type, isTrue, reason, rfc3339(this.#view.nowMs));
  }

  plan(desired: number, metrics: MetricStatus[] | undefined, rescaleReason?: string): Plan {
    const { autoscaler, scale, nowMs } = this.#view;
    const { lastScaleTime } = autoscaler.status ?? {};
    const replicas = rescaleReason !== undefined && desired === 0 ? 0 : currentOf(scale);
    // set the condition before scaling to zero, and clear it only when the target is seen with replicas
    if (currentOf(scale) > 0 && (replicas === 0 || hasScaledToZero(autoscaler))) {
      this.conditions = withZeroCondition(autoscaler, this.conditions, replicas, rfc3339(nowMs));
    }
    return {
      rescale: rescaleReason === undefined ? undefined : { replicas: desired, reason: rescaleReason },
      status: {
        currentReplicas: currentOf(scale),
        desiredReplicas: desired,
        ...(lastScaleTime !== undefined && { lastScaleTime }),
        ...(metrics !== undefined && { currentMetrics: metrics }),
        conditions: this.conditions,
      },
      events: this.events,
      history: this.history,
    };
  }

  /** Keeps the replica count, because the metrics give no valid proposal. */
  failed(error: string, metrics?: MetricStatus[]): Plan {
    this.events.push(warning('FailedComputeMetricsReplicas', error));
    return this.plan(this.#view.autoscaler.status?.desiredReplicas ?? 0, metrics);
  }
}

export function planAutoscaler(view: AutoscalerView): Plan {
  const { autoscaler, scale } = view;
  const current = currentOf(scale);
  const least = minReplicasOf(autoscaler);
  const most = autoscaler.spec?.maxReplicas ?? 0;
  const draft = new Draft(view);
  draft.set('AbleToScale', true, {
    reason: 'SucceededGetScale',
    message: "the HPA controller was able to get the target's current scale",
  });
  if (needsMetrics(autoscaler, scale)) return planByMetrics(view, draft);
  if (current === 0) {
    const message = 'scaling is disabled since the replica count of the target is zero';
    draft.set('ScalingActive', false, { reason: 'ScalingDisabled', message });
    return draft.plan(0, undefined);
  }
  return current > most
    ? draft.plan(most, undefined, 'Current number of replicas above Spec.MaxReplicas')
    : draft.plan(least, undefined, 'Current number of replicas below Spec.MinReplicas');
}

interface Combined {
  /** the largest proposal; undefined if all metrics have failed, or if one has and the others would scale down */
  readonly best: MetricProposal | undefined;
  readonly statuses: MetricStatus[];
  readonly failures: readonly MetricFailure[];
}

/**
 * The largest proposal wins. If a metric fails, the others may only scale up, because the failed one might have asked
 * for more replicas.
 */
function combine(view: AutoscalerView): Combined {
  const { autoscaler, scale, pods, metrics, settings, nowMs } = view;
  const podsView: PodsView = {
    ...settings,
    correct: view.correct,
    pods,
    wanted: currentOf(scale),
    present: scale.status?.replicas ?? 0,
    tolerances: tolerancesOf(autoscaler, settings.tolerance),
    nowMs,
  };
  const namespace = autoscaler.metadata?.namespace ?? '';
  const outcomes = (autoscaler.spec?.metrics ?? []).map((spec) =>
    metricOutcome(podsView, spec, metrics.get(spec) ?? { error: 'it was not fetched' }, namespace),
  );
  const failures = outcomes.flatMap((outcome) => ('error' in outcome ? [outcome] : []));
  const proposals = outcomes.flatMap((outcome) => ('error' in outcome ? [] : [outcome]));
  const [first, ...others] = proposals;
  const best = others.reduce((most, each) => (each.replicas > (most?.replicas ?? 0) ? each : most), first);
  const suffices = best !== undefined && (failures.length === 0 || best.replicas >= currentOf(scale));
  // Clients find the status of a metric by its position, so a failed one keeps an empty entry.
  const statuses = outcomes.map((outcome) => ('error' in outcome ? { type: '' } : outcome.status));
  return { best: suffices ? best : undefined, statuses, failures };
}

function planByMetrics(view: AutoscalerView, draft: Draft): Plan {
  const { scale, selectorProblem } = view;
  if (selectorProblem !== undefined) {
    draft.events.push(warning(selectorProblem.event, selectorProblem.why));
    draft.set('ScalingActive', false, selectorProblem.condition);
    return draft.failed(selectorProblem.why);
  }
  const { best, statuses, failures } = combine(view);
  for (const { reason, why } of failures) draft.events.push(warning(reason, why));
  if (best === undefined) {
    const { reason = '', why, error } = failures[0] ?? {};
    const message = `the HPA was unable to compute the replica count: ${why}`;
    draft.set('ScalingActive', false, { reason, message });
    const counts = `${failures.length} invalid out of ${statuses.length}`;
    return draft.failed(`invalid metrics (${counts}), first error is: ${error}`, statuses);
  }
  const found = `the HPA was able to successfully calculate a replica count from ${best.name}`;
  draft.set('ScalingActive', true, { reason: 'ValidMetricFound', message: found });
  const current = currentOf(scale);
  const replicas = withinLimits(view, draft, best.replicas);
  const why =
    best.replicas > current
      ? `${best.name} above target`
      : best.replicas < current
        ? 'All metrics below target'
        : replicas > current && current === 0
          ? 'Current number of replicas below Spec.MinReplicas'
          : '';
  return draft.plan(replicas, statuses, replicas === current ? undefined : why);
}

/** Applies stabilization windows, scaling policies and replica limits, and reports their effect in the conditions. */
function withinLimits(
  { autoscaler, scale, settings, elapsedMs }: AutoscalerView,
  draft: Draft,
  desired: number,
): number {
  const current = currentOf(scale);
  const least = minReplicasOf(autoscaler);
  const {
    replicas,
    able,
    limited: held,
  } = limited(
    { current, desired },
    {
      least,
      most: autoscaler.spec?.maxReplicas ?? 0,
      behavior: autoscaler.spec?.behavior,
      downWindowMs: settings.downscaleStabilizationMs,
    },
    draft.history,
    elapsedMs,
  );
  draft.history = withRecommendation(draft.history, desired, elapsedMs, settings.downscaleStabilizationMs);
  draft.set('AbleToScale', true, able);
  draft.set('ScalingLimited', held.isLimited, held);
  return current === 0 ? Math.max(replicas, least) : replicas;
}

/** Completes a plan after the write to the scale subresource. `error` is set if the write failed. */
export function afterRescale(view: AutoscalerView, plan: Plan, error: string | undefined): Plan {
  if (plan.rescale === undefined) return plan;
  const { replicas, reason } = plan.rescale;
  const { autoscaler, scale } = view;
  const now = rfc3339(view.nowMs);
  const current = currentOf(scale);
  const { conditions = [] } = plan.status;
  const size = `New size: ${replicas}; reason: ${reason}`;
  if (error !== undefined) {
    const message = `the HPA controller was unable to update the target scale: ${error}`;
    const able = withCondition(conditions, 'AbleToScale', false, { reason: 'FailedUpdateScale', message }, now);
    const desiredReplicas = autoscaler.status?.desiredReplicas ?? 0;
    const events = [...plan.events, warning('FailedRescale', `${size}; error: ${error}`)];
    return { ...plan, status: { ...plan.status, desiredReplicas, conditions: able }, events };
  }
  const message = `the HPA controller was able to update the target scale to ${replicas}`;
  const able = withCondition(conditions, 'AbleToScale', true, { reason: 'SucceededRescale', message }, now);
  return {
    ...plan,
    status: { ...plan.status, lastScaleTime: now, conditions: withZeroCondition(autoscaler, able, replicas, now) },
    events: [...plan.events, { type: 'Normal', reason: 'SuccessfulRescale', message: size }],
    history: withChange(plan.history, replicas - current, view.elapsedMs),
  };
}

/** Records in a condition whether the autoscaler itself has scaled the target to zero. */
function withZeroCondition(
  autoscaler: HorizontalPodAutoscaler,
  conditions: HorizontalPodAutoscalerCondition[],
  replicas: number,
  now: string,
): HorizontalPodAutoscalerCondition[] {
  const isZero = replicas === 0 && minReplicasOf(autoscaler) === 0 && canMeasureWithoutPods(autoscaler);
  const reason = isZero
    ? { reason: 'ScaledToZero', message: 'the HPA controller scaled the workload to zero' }
    : { reason: 'NotScaledToZero', message: 'the HPA controller did not scale the workload to zero' };
  return withCondition(conditions, 'ScaledToZero', isZero, reason, now);
}
