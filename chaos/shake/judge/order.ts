/** Decides which cases (faults to inject) run next, so that a short run finds as many bugs as possible. */
import type { Fault } from '../run.ts';
import type { TestCase } from './cases.ts';

/** A turn is one run that tries several cases of the same fault type. It may still be in progress. */
export interface Turn {
  readonly cases: readonly TestCase[];
  /** the case that led to a wrong cluster state; `isNew` if no earlier case caused the same symptom */
  readonly suspect?: { readonly testCase: TestCase; readonly isNew: boolean };
}

/**
 * The period of each fault type's turns: a type with period 2 gets half as many turns as a type with period 1. The
 * first three types trigger most of the published operator bugs.
 */
const periods: Readonly<Record<Fault['type'], number>> = {
  'old-state': 1,
  crash: 1,
  missed: 1.5,
  stale: 2,
  lost: 2,
  refused: 2,
  conflict: 2,
  down: 2.5,
  'second-leader': 2.5,
  throttled: 4,
};

/** The first `shortTurns` turns have fewer cases, so that each fault type gets a turn early. */
const shortTurns = 10;
const shortTurnCasesMax = 3;
const turnCasesMax = 6;
/** How much a case's rank changes for each earlier case that had the same target and led to a wrong state. */
const ranksPerSymptom = 2;

/**
 * Returns when a fault type's next turn is due. Each new symptom that the type has found makes the turn one period
 * earlier, and each already known symptom makes it one period later.
 */
function dueOf(type: Fault['type'], turns: readonly Turn[]): number {
  const own = turns.filter(({ cases }) => cases[0]?.fault.type === type);
  const earned = own.filter(({ suspect }) => suspect?.isNew === true).length;
  const lost = own.filter(({ suspect }) => suspect?.isNew === false).length;
  return (own.length + 1 - earned + lost) * periods[type];
}

/**
 * Returns a case's rank (lower runs sooner), adjusted for earlier cases that had the same target and led to a wrong
 * state. If one of them had the same fault type, this case runs later, because it would likely show the same bug again.
 * If all of them had other types, this case runs sooner.
 */
function rankOf({ rank, subject, fault }: TestCase, turns: readonly Turn[]): number {
  const suspects = turns.flatMap(({ suspect }) => (suspect?.testCase.subject === subject ? [suspect.testCase] : []));
  const alike = suspects.filter((testCase) => testCase.fault.type === fault.type).length;
  return rank + ranksPerSymptom * (alike > 0 ? alike : -suspects.length);
}

const lastStepOf = (fault: Fault): number => ('lastStep' in fault ? fault.lastStep : fault.step);

/** True if two faults of one type can share a run: they affect different steps, or their type is `old-state`. */
const canShare = (a: Fault, b: Fault): boolean =>
  a.type === 'old-state' || lastStepOf(a) < b.step || lastStepOf(b) < a.step;

/**
 * Returns the cases of the next run, in the order of their steps. They all have the same fault type: otherwise a fault
 * that restarts the operator would erase the wrong in-memory state that another fault has caused.
 */
export function nextTurn(waiting: readonly TestCase[], turns: readonly Turn[]): TestCase[] {
  const types = (Object.keys(periods) as Fault['type'][]).filter((type) =>
    waiting.some(({ fault }) => fault.type === type),
  );
  const [type] = types.sort((a, b) => dueOf(a, turns) - dueOf(b, turns));
  const candidates = waiting
    .filter(({ fault }) => fault.type === type)
    .map((testCase) => ({ testCase, rank: rankOf(testCase, turns) }))
    .sort((a, b) => a.rank - b.rank);
  const casesMax = turns.length < shortTurns ? shortTurnCasesMax : turnCasesMax;
  const shared: TestCase[] = [];
  for (const { testCase } of candidates) {
    if (shared.length < casesMax && shared.every(({ fault }) => canShare(fault, testCase.fault))) shared.push(testCase);
  }
  return shared.sort((a, b) => a.fault.step - b.fault.step);
}
