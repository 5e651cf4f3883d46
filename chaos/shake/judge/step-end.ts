/**
 * Decides when a test step is over. All times are "quiet times": how long the tested operator and the cluster have been
 * idle, as `QuietTimer` counts it. The reference is the result of the runs without faults.
 */

export interface Timing {
  /** the quiet time that ends a step of a reference run; in other runs, the minimum wait for a wrong state to heal */
  readonly settleMs: number;
  /** how long a wrong state must last before it is reported as a finding; set by `--patience` */
  readonly timeoutMs: number;
  /** replaces `timeoutMs` after a failed write, because operators may back off for a long time before they retry */
  readonly retryTimeoutMs: number;
}

/** Even a step whose state matches the reference needs at least this quiet time to end. */
export const quietMsMin = 150;
/** After this quiet time, an operator that has just started is assumed to have opened all its watches. */
export const startUpMs = 1500;
/** A long-running fault ends after this many object changes, even if the operator never settles. */
const lastingChangesMax = 100;

export interface StepFacts {
  /**
   * `search`: the first run with a given set of faults. `confirm`: a repetition of that run. `observe`: a run without
   * faults that waits for late changes
   */
  readonly purpose: 'search' | 'confirm' | 'observe';
  readonly quietMs: number;
  /** the longest time that the operator took to react to a step in the reference runs */
  readonly reactionMs: number;
  /** true if the operator is running and has opened its watches */
  readonly isUp: boolean;
  /** true if a write has failed in a run with a fault, and has not succeeded since */
  readonly awaitsRetry: boolean;
  /**
   * Compares the current state with the reference. A call is expensive. `damaged` means that the state is wrong and
   * that waiting cannot repair it.
   */
  readonly state: () => 'right' | 'wrong' | 'damaged';
}

const reactedMs = (reactionMs: number, { settleMs }: Timing): number =>
  Math.min(settleMs, quietMsMin + 1.5 * reactionMs);

function wrongStateMs({ purpose, awaitsRetry }: StepFacts, timing: Timing): number {
  if (purpose === 'search') return timing.settleMs;
  return Math.max(timing.settleMs, awaitsRetry ? timing.retryTimeoutMs : timing.timeoutMs);
}

/** True if a step is over. Used in runs that are compared with the reference. */
export function isStepOver(facts: StepFacts, timing: Timing): boolean {
  const { quietMs } = facts;
  if (quietMs < reactedMs(facts.reactionMs, timing)) return false;
  if (quietMs >= wrongStateMs(facts, timing)) return true;
  if (facts.purpose === 'observe' || !facts.isUp) return false;
  const state = facts.state();
  return state === 'right' || (state === 'damaged' && quietMs >= Math.min(timing.settleMs, startUpMs));
}

export interface FaultFacts extends Pick<StepFacts, 'quietMs' | 'reactionMs' | 'isUp'> {
  /** true if the fault keeps the operator stopped until the fault ends */
  readonly keepsDown: boolean;
  /** the number of object changes since the wait for the fault's end began */
  readonly changes: number;
}

/** True if a fault that is still active can end now, because the operator and the cluster have reacted to it. */
export function isFaultOver({ quietMs, reactionMs, isUp, keepsDown, changes }: FaultFacts, timing: Timing): boolean {
  if (changes > lastingChangesMax) return true;
  return keepsDown ? quietMs >= quietMsMin : isUp && quietMs >= 2 * reactedMs(reactionMs, timing);
}

export interface CleanStepFacts {
  readonly step: number;
  readonly quietMs: number;
  readonly hasStarted: boolean;
  readonly isWatching: boolean;
  /** true if the operator has requested objects from the API server since the last change */
  readonly hasPolled: boolean;
  /** true if RBAC has refused a request of the operator, in which case waiting longer would not help */
  readonly isForbidden: boolean;
  readonly isHealthy: () => boolean;
}

/** True if a step is over. Used in the runs without faults, whose results become the reference. */
export function isCleanStepOver(facts: CleanStepFacts, { settleMs, timeoutMs }: Timing): boolean {
  const { step, quietMs, isWatching } = facts;
  const usualMs = step === 0 && isWatching ? Math.min(startUpMs, settleMs) : settleMs;
  if (!facts.hasStarted || quietMs < usualMs) return false;
  if (facts.isForbidden || quietMs >= timeoutMs) return true;
  return (isWatching || facts.hasPolled) && facts.isHealthy();
}
