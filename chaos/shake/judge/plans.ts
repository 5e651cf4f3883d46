import { grouped } from '../../../base/grouped.ts';
import type { Fault, Moment, Run, Watched, Write, WriteFault } from '../run.ts';
import type { Step } from '../steps.ts';
import { idOf, nameIn } from './state.ts';
import type { Naming } from './state.ts';

export interface Plan {
  /** the value of `--plan`, such as `crash:1:create:secrets/default/shop` */
  readonly id: string;
  /** such as `after a crash that follows the creation of Secret shop` */
  readonly text: string;
  readonly fault: Fault;
}

/** A plan with its chance to find a bug: the lower, the sooner it runs. */
type Ranked = Plan & { readonly rank: number };

/** An operator that counts in its status would have no end of plans. */
const occurrencesMax = 4;
/** How many steps an API server may lag behind. */
const lagStepsMax = 3;
/** The number of faults in one run. */
const sharingMax = 6;

/** Names a write in a way that is equal in all runs. */
export const writeId = (write: Omit<Write, 'kind' | 'isConditional' | 'paths'>, naming: Naming): string =>
  `${write.step}:${write.verb}:${[write.resource, write.namespace, nameIn(naming, write.name), write.subresource].filter(Boolean).join('/')}`;

const writeFaults: Readonly<Record<WriteFault, { readonly rank: number; text(write: string): string }>> = {
  crash: { rank: 0, text: (write) => `after a crash that follows ${write}` },
  lost: { rank: 2, text: (write) => `after ${write} succeeds but its answer is an error` },
  refused: { rank: 2, text: (write) => `after ${write} is refused with 500` },
  conflict: { rank: 2, text: (write) => `after ${write} meets a conflict (409)` },
  'second-leader': { rank: 3, text: (write) => `after a second leader takes over while ${write} is under way` },
  throttled: { rank: 4, text: (write) => `after ${write} is refused with 429` },
};

function writeText(write: Write, occurrence: number, naming: Naming): string {
  const noun = { create: 'creation', delete: 'deletion', deletecollection: 'deletion' }[write.verb] ?? write.verb;
  const words = [['', '', 'second', 'third', 'fourth'][occurrence], write.subresource, noun].filter(Boolean);
  // two updates of one object differ in what they change
  const [first, ...more] =
    noun === 'deletion' ? [] : write.paths.filter((path) => path !== 'status.observedGeneration');
  const fields = first === undefined ? '' : ` (${first}${more.length > 0 ? ', …' : ''})`;
  return `the ${words.join(' ')} of ${idOf(write, naming)}${fields}`;
}

function writePlans(run: Run, naming: Naming): Ranked[] {
  const counts = new Map<string, number>();
  const seen = new Set<string>();
  return run.writes.flatMap((write) => {
    const id = writeId(write, naming);
    const occurrence = (counts.get(id) ?? 0) + 1;
    counts.set(id, occurrence);
    if (occurrence > occurrencesMax) return [];
    // deletions cannot be undone, and a status or a repeated write rarely shows something new
    const sort = `${write.step} ${write.verb} ${write.resource} ${write.subresource}`;
    const delay = (write.verb.startsWith('delete') ? -1 : 0) + (write.subresource ? 2 : 0) + (seen.has(sort) ? 2 : 0);
    seen.add(sort);
    const isPossible = (type: WriteFault): boolean =>
      (type !== 'conflict' || write.isConditional) && (type !== 'second-leader' || run.electsLeader);
    return (Object.keys(writeFaults) as WriteFault[]).filter(isPossible).map((type) => ({
      id: `${type}:${id}${occurrence > 1 ? `:${occurrence}` : ''}`,
      text: writeFaults[type].text(writeText(write, occurrence, naming)),
      fault: { type, step: write.step, write: id, occurrence },
      rank: writeFaults[type].rank + delay,
    }));
  });
}

const turnsOf = (run: Run, step: number, { kind }: Watched): number | undefined => run.steps[step]?.turns[kind];

function stalePlans(run: Run, step: number, { objects }: Step): Ranked[] {
  const changed = run.watched.filter((watched) => turnsOf(run, step, watched) !== undefined);
  return changed.flatMap(({ resource, kind }): Ranked[] => {
    // without the step's only kind, the operator would just wait
    const isFromStart = objects.some((object) => object.kind !== kind);
    const text = `after its cache of the kind ${kind} lags behind`;
    const plan = { id: `stale:${step}:${resource}`, text, rank: 1.5 };
    return run.writes.some((write) => write.step === step)
      ? [{ ...plan, fault: { type: 'stale', step, resource, isFromStart } }]
      : [];
  });
}

function oldStatePlans(run: Run, step: number, steps: readonly Step[]): Ranked[] {
  const old = run.watched.filter(({ allowsOld }) => allowsOld);
  const plan = (moment: Moment, of: Watched | undefined, rank: number): Ranked => {
    const name = steps[moment.step - 1]?.name;
    const when = name === undefined ? 'before the first step' : `${moment.turn ? 'during' : 'after'} ${name}`;
    return {
      id: `old-state:${step}:${of?.resource ?? 'all'}:${moment.step}${moment.turn ? `.${moment.turn}` : ''}`,
      text: `after a restart at an API server that still shows ${of ? `each ${of.kind}` : 'all'} as it was ${when}`,
      fault: { type: 'old-state', step, moment, of },
      rank,
    };
  };
  const plans: Ranked[] = [];
  for (let then = step; then >= Math.max(0, step - lagStepsMax); then--) {
    const changed = old.filter((one) => then < step && turnsOf(run, then + 1, one) !== undefined);
    if (changed.length > 1) plans.push(plan({ step: then }, undefined, 2));
    for (const one of old) {
      const isOfSteps = steps.some(({ objects }) => objects.some(({ kind }) => kind === one.kind));
      if (changed.includes(one) && (isOfSteps || then === step - 1))
        plans.push(plan({ step: then }, one, isOfSteps ? 0.25 : 3));
      // the last turn leaves about the state of the step's end
      const turns = isOfSteps ? Math.min(occurrencesMax, (turnsOf(run, then, one) ?? 0) - 1) : 0;
      for (let turn = 1; turn <= turns; turn++) plans.push(plan({ step: then, turn }, one, 0.5));
    }
  }
  return plans;
}

function missedPlans(run: Run, step: number, steps: readonly Step[]): Ranked[] {
  const types = run.watched.length > 0 ? (['missed', 'down'] as const) : (['down'] as const);
  return [step + 1, step]
    .filter((lastStep) => lastStep <= steps.length)
    .flatMap((lastStep) => {
      const during = steps
        .slice(step - 1, lastStep)
        .map(({ name }) => name)
        .join(' and ');
      return types.map((type) => ({
        id: `${type}:${step}${lastStep > step ? `-${lastStep}` : ''}`,
        text: type === 'down' ? `after it is down during ${during}` : `after its watches miss the events of ${during}`,
        fault: { type, step, lastStep },
        rank: (type === 'down' ? 1.5 : 0.5) + (step === 1 ? 2 : 0),
      }));
    });
}

/** Returns a plan for each fault that Kubernetes may cause in these clean runs, the most promising first. */
export function plansOf(runs: readonly Run[], steps: readonly Step[], naming: Naming): Plan[] {
  const all = runs.flatMap((run) => [
    ...writePlans(run, naming),
    ...steps.flatMap((step, index) => [
      ...oldStatePlans(run, index + 1, steps),
      ...missedPlans(run, index + 1, steps),
      ...stalePlans(run, index + 1, step),
    ]),
  ]);
  const plans = [...grouped(all, ({ id }) => id).values()]
    .map((same) => ({ ...same[0]!, rank: same[0]!.rank + (same.length < runs.length ? 10 : 0) }))
    .sort((a, b) => a.rank - b.rank);
  // a short time is better spent on several types of faults than on each write with one type
  return [...grouped(plans, ({ fault }) => `${fault.type} ${fault.step}`).values()]
    .flatMap((alike) => alike.map((plan, index) => ({ ...plan, rank: plan.rank + index / 2 })))
    .sort((a, b) => a.rank - b.rank)
    .map(({ id, text, fault }) => ({ id, text, fault }));
}

const lastStepOf = (fault: Fault): number => ('lastStep' in fault ? fault.lastStep : fault.step);

/**
 * Returns the first plan and others that can share its run, in the order of their steps. They have one type, since a restart would hide
 * the damage that another fault has left in the operator's memory. A step has one fault, or several restarts with old state after it.
 */
export function sharingRun(plans: readonly Plan[]): Plan[] {
  const fit = (a: Fault, b: Fault): boolean =>
    a.type === b.type && (a.type === 'old-state' || lastStepOf(a) < b.step || lastStepOf(b) < a.step);
  const shared: Plan[] = [];
  for (const plan of plans) {
    if (shared.length < sharingMax && shared.every(({ fault }) => fit(fault, plan.fault))) shared.push(plan);
  }
  return shared.sort((a, b) => a.fault.step - b.fault.step);
}
