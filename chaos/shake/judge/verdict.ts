/** Decides the verdict of each test case from the results of its runs. */
import type { Fault, Run } from '../run.ts';

/**
 * `suspect`: the state was wrong after this case's fault, so the case is repeated alone to confirm that. `undecided`:
 * another fault in the same run may have affected the result, so the case must run again.
 */
export type FirstVerdict = 'passed' | 'not reached' | 'suspect' | 'undecided';

/** Returns a verdict for each of the faults that shared one run. At least one verdict is not `undecided`. */
export function firstVerdicts(faults: readonly Fault[], run: Pick<Run, 'injected' | 'mismatch'>): FirstVerdict[] {
  const { injected, mismatch } = run;
  const earliest = injected[0] ?? Infinity;
  const latest = injected.at(-1) ?? 0;
  return faults.map(({ type }, index) => {
    const withoutMismatch = injected.includes(index) ? 'passed' : 'not reached';
    // a fault that was never injected stays undecided if an earlier fault may have prevented its triggering write
    if (mismatch === undefined) return injected.includes(index) || index < earliest ? withoutMismatch : 'undecided';
    if (index === latest) return 'suspect';
    // An earlier fault stays undecided, because its damage may show only now. An earlier 'old-state' fault is the
    // exception: the next 'old-state' fault restarted the operator, which cleared the operator's memory.
    return type === 'old-state' && index < latest ? withoutMismatch : 'undecided';
  });
}

/** `slow`: the case has passed, but the operator needed more time than the first run had allowed. */
export type Verdict = 'failed' | 'passed' | 'slow' | 'not reached';

/** Judges the rerun of a suspect case. The rerun had no other faults, and waited `timeoutMs` instead of `settleMs`. */
export function verdict(
  { injected, mismatch, steps }: Pick<Run, 'injected' | 'mismatch' | 'steps'>,
  settleMs: number,
): Verdict {
  if (injected.length === 0) return 'not reached';
  if (mismatch !== undefined) return 'failed';
  return steps.some((outcome) => outcome !== undefined && outcome.pauseMs >= settleMs) ? 'slow' : 'passed';
}
