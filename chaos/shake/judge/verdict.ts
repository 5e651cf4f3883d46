/** Derives the verdicts of plans from their runs. */
import type { Fault, Run } from '../run.ts';

/**
 * `suspect`: the state was wrong after this plan's fault, so the plan is repeated alone to confirm that. `undecided`:
 * another fault in the same run may have affected the result, so the plan must run again.
 */
export type FirstVerdict = 'passed' | 'not reached' | 'suspect' | 'undecided';

/** Returns a verdict for each of the faults that shared one run. At least one verdict is not `undecided`. */
export function firstVerdicts(faults: readonly Fault[], run: Pick<Run, 'injected' | 'mismatch'>): FirstVerdict[] {
  const { injected, mismatch } = run;
  const earliest = injected[0] ?? Infinity;
  const latest = injected.at(-1) ?? 0;
  return faults.map(({ type }, index) => {
    const withoutMismatch = injected.includes(index) ? 'passed' : 'not reached';
    // a fault that was not reached stays undecided if an earlier fault may have prevented its write
    if (mismatch === undefined) return injected.includes(index) || index < earliest ? withoutMismatch : 'undecided';
    if (index === latest) return 'suspect';
    // An earlier fault may have done damage that shows only now, so it stays undecided. 'old-state' is the exception:
    // the next such fault restarted the operator, which cleared its memory.
    return type === 'old-state' && index < latest ? withoutMismatch : 'undecided';
  });
}

/** `slow`: the plan has passed, but the operator needed more time than the first run had allowed. */
export type Verdict = 'failed' | 'passed' | 'slow' | 'not reached';

/** Judges the repetition of a suspect plan, which has run alone and with `timeoutMs` in place of `settleMs`. */
export function verdict(
  { injected, mismatch, steps }: Pick<Run, 'injected' | 'mismatch' | 'steps'>,
  settleMs: number,
): Verdict {
  if (injected.length === 0) return 'not reached';
  if (mismatch !== undefined) return 'failed';
  return steps.some((outcome) => outcome !== undefined && outcome.pauseMs >= settleMs) ? 'slow' : 'passed';
}
