import type { Probe } from '../../../api/types/core-v1.ts';

export type ProbeKind = 'startup' | 'liveness' | 'readiness';
export const probeKinds: readonly ProbeKind[] = ['startup', 'liveness', 'readiness'];

/**
 * Counts consecutive successes or failures. `ok` changes when the count reaches the probe's success or failure
 * threshold.
 */
export interface ProbeState {
  readonly ok: boolean;
  readonly last: boolean | undefined;
  readonly inARow: number;
}

/** Returns the state before the first probe: alive, but neither started nor ready. */
export const initialProbeState = (kind: ProbeKind): ProbeState => ({
  ok: kind === 'liveness',
  last: undefined,
  inARow: 0,
});

export function afterProbe(state: ProbeState, probe: Probe, success: boolean): ProbeState {
  const inARow = state.last === success ? state.inARow + 1 : 1;
  const needed = success ? (probe.successThreshold ?? 1) : (probe.failureThreshold ?? 3);
  return { ok: inARow >= needed ? success : state.ok, last: success, inARow };
}

/** True if the startup probe has failed too often, so that the container must be killed. */
export const startupFailed = (state: ProbeState, probe: Probe): boolean =>
  !state.ok && state.last === false && state.inARow >= (probe.failureThreshold ?? 3);
