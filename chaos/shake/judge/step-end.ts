/**
 * Decides when a step is over. All times are "quiet times": how long the operator and the cluster have been idle, as
 * `QuietTimer` counts it. The reference is the result of the runs without faults.
 */

export interface Timing {
  /** the quiet time that ends a step in a reference run, or a step whose state differs from the reference */
  readonly settleMs: number;
  /** how long a wrong state must last to be a finding: `--patience` */
  readonly timeoutMs: number;
  /** like `timeoutMs`, but after a failed write, because operators may wait long before they retry */
  readonly retryTimeoutMs: number;
}

/** The quiet time that ends a step whose state matches the reference. */
export const quietMsMin = 150;
/** After this time, an operator that has just started is assumed to have opened all its watches. */
export const startUpMs = 1500;
/** A lasting fault ends after this many changes, even if the operator never settles. */
const lastingChangesMax = 100;

export interface StepFacts {
  /**
   * `search`: the first run of a plan. `confirm`: its repetition. `observe`: a run without faults that waits for late
   * changes
   */
  readonly purpose: 'search' | 'confirm' | 'observe';
  readonly quietMs: number;
  /** the time within which the operator reacts to a step without faults */
  readonly reactionMs: number;
  /** true if the operator runs and has its watches */
  readonly isUp: boolean;
  /** true if a write has failed in a run with a fault, and has not succeeded since */
  readonly awaitsRetry: boolean;
  /** compares with the reference, which costs CPU time. A `damaged` state is permanent */
  readonly state: () => 'right' | 'wrong' | 'damaged';
}

const reactedMs = (reactionMs: number, { settleMs }: Timing): number =>
  Math.min(settleMs, quietMsMin + 1.5 * reactionMs);

function wrongStateMs({ purpose, awaitsRetry }: StepFacts, timing: Timing): number {
  if (purpose === 'search') return timing.settleMs;
  return Math.max(timing.settleMs, awaitsRetry ? timing.retryTimeoutMs : timing.timeoutMs);
}

/** True if a step is over, in a run that is compared with the reference. */
export function isStepOver(facts: StepFacts, timing: Timing): boolean {
  const { quietMs } = facts;
  if (quietMs < reactedMs(facts.reactionMs, timing)) return false;
  if (quietMs >= wrongStateMs(facts, timing)) return true;
  if (facts.purpose === 'observe' || !facts.isUp) return false;
  const state = facts.state();
  return state === 'right' || (state === 'damaged' && quietMs >= Math.min(timing.settleMs, startUpMs));
}

export interface FaultFacts extends Pick<StepFacts, 'quietMs' | 'reactionMs' | 'isUp'> {
  /** true if the operator starts again only when the fault ends */
  readonly keepsDown: boolean;
  /** the number of changes while waiting */
  readonly changes: number;
}

/** True if a lasting fault can end, because the operator and the cluster have reacted to it. */
export function isFaultOver({ quietMs, reactionMs, isUp, keepsDown, changes }: FaultFacts, timing: Timing): boolean {
  if (changes > lastingChangesMax) return true;
  return keepsDown ? quietMs >= quietMsMin : isUp && quietMs >= 2 * reactedMs(reactionMs, timing);
}

export interface CleanStepFacts {
  readonly step: number;
  readonly quietMs: number;
  readonly hasStarted: boolean;
  readonly isWatching: boolean;
  /** true if the operator has asked for objects since the last change */
  readonly hasPolled: boolean;
  /** true if RBAC has refused a request, so that waiting longer would not help */
  readonly isForbidden: boolean;
  readonly isHealthy: () => boolean;
}

/** True if a step is over, in a clean run that becomes the reference. */
export function isCleanStepOver(facts: CleanStepFacts, { settleMs, timeoutMs }: Timing): boolean {
  const { step, quietMs, isWatching } = facts;
  const usualMs = step === 0 && isWatching ? Math.min(startUpMs, settleMs) : settleMs;
  if (!facts.hasStarted || quietMs < usualMs) return false;
  if (facts.isForbidden || quietMs >= timeoutMs) return true;
  return (isWatching || facts.hasPolled) && facts.isHealthy();
}
