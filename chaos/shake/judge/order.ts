/** Decides which plans (faults to inject) run next, so that a short run finds as many bugs as possible. */
import type { Fault } from '../run.ts';
import type { Plan } from './plans.ts';

/** A turn is one run that tries several plans of the same fault type. It may still be in progress. */
export interface Turn {
  readonly plans: readonly Plan[];
  /** the plan that led to a wrong cluster state; `isNew` if no earlier plan caused the same symptom */
  readonly suspect?: { readonly plan: Plan; readonly isNew: boolean };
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

/** The first `shortTurns` turns have fewer plans, so that each fault type gets a turn early. */
const shortTurns = 10;
const shortTurnPlansMax = 3;
const turnPlansMax = 6;
/** How much a plan's rank changes for each earlier plan that had the same target and led to a wrong state. */
const ranksPerSymptom = 2;

/**
 * Returns when a fault type's next turn is due. Each new symptom that the type has found makes the turn one period
 * earlier, and each already known symptom makes it one period later.
 */
function dueOf(type: Fault['type'], turns: readonly Turn[]): number {
  const own = turns.filter(({ plans }) => plans[0]?.fault.type === type);
  const earned = own.filter(({ suspect }) => suspect?.isNew === true).length;
  const lost = own.filter(({ suspect }) => suspect?.isNew === false).length;
  return (own.length + 1 - earned + lost) * periods[type];
}

/**
 * Returns a plan's rank (lower runs sooner), adjusted for earlier plans that had the same target and led to a wrong
 * state. If one of them had the same fault type, this plan runs later, because it would likely show the same bug again.
 * If all of them had other types, this plan runs sooner.
 */
function rankOf({ rank, subject, fault }: Plan, turns: readonly Turn[]): number {
  const suspects = turns.flatMap(({ suspect }) => (suspect?.plan.subject === subject ? [suspect.plan] : []));
  const alike = suspects.filter((plan) => plan.fault.type === fault.type).length;
  return rank + ranksPerSymptom * (alike > 0 ? alike : -suspects.length);
}

const lastStepOf = (fault: Fault): number => ('lastStep' in fault ? fault.lastStep : fault.step);

/** True if two faults of one type can share a run: they affect different steps, or their type is `old-state`. */
const canShare = (a: Fault, b: Fault): boolean =>
  a.type === 'old-state' || lastStepOf(a) < b.step || lastStepOf(b) < a.step;

/**
 * Returns the plans of the next run, in the order of their steps. They all have the same fault type: otherwise a fault
 * that restarts the operator would erase the wrong in-memory state that another fault has caused.
 */
export function nextTurn(waiting: readonly Plan[], turns: readonly Turn[]): Plan[] {
  const types = (Object.keys(periods) as Fault['type'][]).filter((type) =>
    waiting.some(({ fault }) => fault.type === type),
  );
  const [type] = types.sort((a, b) => dueOf(a, turns) - dueOf(b, turns));
  const candidates = waiting
    .filter(({ fault }) => fault.type === type)
    .map((plan) => ({ plan, rank: rankOf(plan, turns) }))
    .sort((a, b) => a.rank - b.rank);
  const plansMax = turns.length < shortTurns ? shortTurnPlansMax : turnPlansMax;
  const shared: Plan[] = [];
  for (const { plan } of candidates) {
    if (shared.length < plansMax && shared.every(({ fault }) => canShare(fault, plan.fault))) shared.push(plan);
  }
  return shared.sort((a, b) => a.fault.step - b.fault.step);
}
