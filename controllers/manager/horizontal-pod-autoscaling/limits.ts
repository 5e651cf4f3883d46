/**
 * Applies stabilization windows, scaling policies, and the minimum and maximum replicas to the replica count that the
 * metrics propose.
 */
import type { HorizontalPodAutoscalerBehavior, HPAScalingRules } from '../../../api/types/autoscaling-v2.ts';
import type { History, ScaleChange } from './history.ts';

export interface Limits {
  readonly least: number;
  readonly most: number;
  /** undefined for most autoscalers, because they do not set `spec.behavior` */
  readonly behavior: HorizontalPodAutoscalerBehavior | undefined;
  /** the stabilization window for scaling down, used if `behavior` sets none */
  readonly downWindowMs: number;
}

export interface Reason {
  readonly reason: string;
  readonly message: string;
}

export interface Limited {
  readonly replicas: number;
  /** the condition AbleToScale */
  readonly able: Reason;
  /** the condition ScalingLimited */
  readonly limited: Reason & { readonly isLimited: boolean };
}

interface Move {
  readonly current: number;
  readonly desired: number;
}

const ready: Reason = { reason: 'ReadyForNewScale', message: 'recommended size matches current size' };
const lowest: Reason = {
  reason: 'ScaleUpStabilized',
  message: 'recent recommendations were lower than current one, applying the lowest recent recommendation',
};
const highest: Reason = {
  reason: 'ScaleDownStabilized',
  message: 'recent recommendations were higher than current one, applying the highest recent recommendation',
};
const withinRange: Reason = {
  reason: 'DesiredWithinRange',
  message: 'the desired count is within the acceptable range',
};
const tooMany: Reason = {
  reason: 'TooManyReplicas',
  message: 'the desired replica count is more than the maximum replica count',
};
const tooFew: Reason = {
  reason: 'TooFewReplicas',
  message: 'the desired replica count is less than the minimum replica count',
};
const tooFastUp: Reason = {
  reason: 'ScaleUpLimit',
  message: 'the desired replica count is increasing faster than the maximum scale rate',
};
const tooFastDown: Reason = {
  reason: 'ScaleDownLimit',
  message: 'the desired replica count is decreasing faster than the maximum scale rate',
};

/**
 * Scales up no further than the lowest recommendation in the scale-up window, and down no further than the highest in
 * the scale-down window:
 *
 *     7 replicas run, and the recommendations were 5, 9, 7 and now 2. The highest is 9, so the count stays at 7.
 */
function stabilized(
  { current, desired }: Move,
  { recommendations }: History,
  upMs: number,
  downMs: number,
  nowMs: number,
) {
  const since = (windowMs: number): number[] =>
    recommendations.filter(({ atMs }) => atMs > nowMs - windowMs).map(({ replicas }) => replicas);
  const up = Math.min(desired, ...since(upMs));
  const down = Math.max(desired, ...since(downMs));
  return Math.min(Math.max(current, up), down);
}

/** Returns the net change of the replica count during the last `periodSeconds`. */
const changeDuring = (changes: readonly ScaleChange[], periodSeconds: number, nowMs: number): number =>
  changes.filter(({ atMs }) => atMs > nowMs - periodSeconds * 1000).reduce((sum, { by }) => sum + by, 0);

/**
 * Returns the highest (with `isUp`) or the lowest number of replicas that the policies allow.
 * Each policy is relative to the replica count at the start of its period.
 */
function furthest(rules: HPAScalingRules, isUp: boolean, current: number, { changes }: History, nowMs: number): number {
  if (rules.selectPolicy === 'Disabled') return current;
  const allowed = (rules.policies ?? []).map(({ type, value, periodSeconds }) => {
    const before = current - changeDuring(changes, periodSeconds, nowMs);
    if (type === 'Pods') return isUp ? before + value : before - value;
    // Round up when scaling up. Otherwise a policy below 100 % could never turn one replica into two.
    return isUp ? Math.ceil(before * (1 + value / 100)) : Math.trunc(before * (1 - value / 100));
  });
  const isSmallest = rules.selectPolicy === 'Min';
  const found = isUp === isSmallest ? Math.min(...allowed) : Math.max(...allowed);
  return isUp ? Math.max(current, found) : Math.min(current, found);
}

function withRates({ current, desired }: Move, limits: Limits, history: History, nowMs: number): [number, Reason] {
  const { least, most, behavior } = limits;
  if (desired > current) {
    const rate = furthest(behavior?.scaleUp ?? {}, true, current, history, nowMs);
    const highestAllowed = Math.min(most, rate);
    if (desired > highestAllowed) return [highestAllowed, most > rate ? tooFastUp : tooMany];
  }
  if (desired < current) {
    const rate = furthest(behavior?.scaleDown ?? {}, false, current, history, nowMs);
    const lowestAllowed = Math.max(least, rate);
    if (desired < lowestAllowed) return [lowestAllowed, least < rate ? tooFastDown : tooFew];
  }
  return [desired, withinRange];
}

/**
 * Without `spec.behavior`, one step scales up to at most twice the current replicas, or to 4 if that is more.
 * Scaling down has no rate limit.
 */
function withoutRates({ current, desired }: Move, { least, most }: Limits): [number, Reason] {
  const rate = Math.max(2 * current, 4);
  const highestAllowed = Math.min(most, rate);
  if (desired < least) return [least, tooFew];
  if (desired > highestAllowed) return [highestAllowed, most > rate ? tooFastUp : tooMany];
  return [desired, withinRange];
}

/** Applies all limits to `move.desired`, which must not be recorded in `history` yet. */
export function limited(move: Move, limits: Limits, history: History, nowMs: number): Limited {
  const { behavior, downWindowMs } = limits;
  const { scaleUp, scaleDown } = behavior ?? {};
  const downMs = (scaleDown?.stabilizationWindowSeconds ?? downWindowMs / 1000) * 1000;
  const upMs = (scaleUp?.stabilizationWindowSeconds ?? 0) * 1000;
  const desired =
    behavior === undefined
      ? Math.max(
          move.desired,
          ...history.recommendations.filter(({ atMs }) => atMs >= nowMs - downMs).map((r) => r.replicas),
        )
      : stabilized(move, history, upMs, downMs, nowMs);
  const held = behavior !== undefined && move.desired >= move.current ? lowest : highest;
  const stable = { current: move.current, desired };
  const [replicas, why] =
    behavior === undefined ? withoutRates(stable, limits) : withRates(stable, limits, history, nowMs);
  return {
    replicas,
    able: desired === move.desired ? ready : held,
    limited: { ...why, isLimited: replicas !== desired },
  };
}
