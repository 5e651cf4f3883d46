import type { Observations } from './observations.ts';
import { amountIn, signals, type PressureType, type Threshold } from './thresholds.ts';

/** The result of the last check. */
export interface EvictionState {
  /** when each active threshold was crossed */
  readonly since: ReadonlyMap<Threshold, number>;
  /** the thresholds whose grace period is over. They stay active until their `minimumReclaim` is free as well */
  readonly due: readonly Threshold[];
  /** when each type of pressure was last seen */
  readonly seen: ReadonlyMap<PressureType, number>;
}

export const noEviction: EvictionState = { since: new Map(), due: [], seen: new Map() };

export interface EvictionStep {
  readonly state: EvictionState;
  /** the node's pressure conditions. Each stays set for `transitionMs` after the pressure ends, to avoid flapping */
  readonly pressures: ReadonlySet<PressureType>;
  /** the threshold for which to reclaim resources now: memory first, and hard ones before soft ones */
  readonly reclaim: Threshold | undefined;
}

export interface EvictionInput {
  readonly thresholds: readonly Threshold[];
  readonly observations: Observations;
  readonly before: EvictionState;
  readonly nowMs: number;
  /** how long a condition lasts after the pressure has ended */
  readonly transitionMs: number;
}

function isCrossed({ observations, before }: EvictionInput, threshold: Threshold): boolean {
  const found = observations[threshold.signal];
  if (found === undefined) return false;
  const limit = amountIn(threshold.value, found.capacity);
  const wasDue = before.due.includes(threshold);
  const more = wasDue && threshold.minimumReclaim ? amountIn(threshold.minimumReclaim, found.capacity) : 0;
  return found.available < limit + more;
}

const urgency = ({ signal, isSoft }: Threshold): number =>
  (signals[signal].resource === 'memory' ? 0 : 2) + (isSoft ? 1 : 0);

/**
 * Computes the active thresholds. For example, with a soft threshold for `memory.available` at 1 Gi for 30 s:
 *
 *     0 s   900 Mi free   crossed: MemoryPressure
 *     30 s  900 Mi free   its grace period is over, so memory must be reclaimed
 *     40 s  2 Gi free     nothing to do; MemoryPressure stays for evictionPressureTransitionPeriod
 */
export function planEviction(input: EvictionInput): EvictionStep {
  const { thresholds, before, nowMs, transitionMs } = input;
  const crossed = thresholds.filter((threshold) => isCrossed(input, threshold));
  const since = new Map(crossed.map((threshold) => [threshold, before.since.get(threshold) ?? nowMs]));
  const seen = new Map(before.seen);
  for (const { signal } of crossed) seen.set(signals[signal].condition, nowMs);
  const pressures = new Set(
    [...seen].filter(([, atMs]) => nowMs - atMs < transitionMs || atMs === nowMs).map(([type]) => type),
  );
  const due = crossed.filter((threshold) => nowMs - (since.get(threshold) ?? nowMs) >= threshold.graceMs);
  const [reclaim] = due.sort((a, b) => urgency(a) - urgency(b));
  return { state: { since, due, seen }, pressures, reclaim };
}
