import { getOwn } from '../../../api/meta/clone.ts';
import type { Fault, PastState, Run, Watched, Write, WriteFault } from '../run.ts';
import type { Step } from '../steps.ts';
import { idOf, nameIn, namedOf, type Naming } from './state.ts';

export interface TestCase {
  /** the id to pass to `--plan`, such as `crash:1:create:secrets/default/shop` */
  readonly id: string;
  /** the description in reports, such as `after a crash that follows the creation of Secret shop` */
  readonly text: string;
  readonly fault: Fault;
  /** its priority among the cases of its type. A lower rank is more likely to find a bug, and runs sooner */
  readonly rank: number;
  /** the fault's target, such as `Secret shop`. Cases with the same subject tend to reach the same code */
  readonly subject: string;
}

/**
 * If a write is repeated, only this many of its occurrences get cases. Without this limit, an operator that keeps a
 * counter in its status would produce endless cases.
 */
const occurrencesMax = 4;
/** How many scenario steps an API server may lag behind. */
const lagStepsMax = 3;

/** Returns the id of a write. The id is the same in all runs. */
export const writeId = (write: Omit<Write, 'kind' | 'isConditional' | 'paths'>, naming: Naming): string =>
  `${write.step}:${write.verb}:${[write.resource, write.namespace, nameIn(naming, write.name), write.subresource].filter(Boolean).join('/')}`;

const writeFaults: Readonly<Record<WriteFault, (write: string) => string>> = {
  crash: (write) => `after a crash that follows ${write}`,
  lost: (write) => `after ${write} is applied but returns an error`,
  refused: (write) => `after ${write} is refused with 500`,
  conflict: (write) => `after ${write} fails with a conflict (409)`,
  'second-leader': (write) => `after a second leader takes over while ${write} is under way`,
  throttled: (write) => `after ${write} is refused with 429`,
};

function writeText(write: Write, occurrence: number, naming: Naming): string {
  const noun = { create: 'creation', delete: 'deletion', deletecollection: 'deletion' }[write.verb] ?? write.verb;
  const words = [['', '', 'second', 'third', 'fourth'][occurrence], write.subresource, noun].filter(Boolean);
  // name the changed field, which distinguishes two updates of one object
  const [first, ...more] =
    noun === 'deletion' ? [] : write.paths.filter((path) => path !== 'status.observedGeneration');
  const fields = first === undefined ? '' : ` (${first}${more.length > 0 ? ', …' : ''})`;
  return `the ${words.join(' ')} of ${idOf(write, naming)}${fields}`;
}

function writeCases(run: Run, naming: Naming): TestCase[] {
  const counts = new Map<string, number>();
  const seen = new Set<string>();
  return run.writes.flatMap((write) => {
    const id = writeId(write, naming);
    const occurrence = (counts.get(id) ?? 0) + 1;
    counts.set(id, occurrence);
    if (occurrence > occurrencesMax) return [];
    // rank deletions first, because they cannot be undone. Rank writes to subresources (such as status) and repeated
    // writes last, because they rarely reveal a new bug
    const sort = `${write.step} ${write.verb} ${write.resource} ${write.subresource}`;
    const delay = (write.verb.startsWith('delete') ? -1 : 0) + (write.subresource ? 2 : 0) + (seen.has(sort) ? 2 : 0);
    seen.add(sort);
    const isPossible = (type: WriteFault): boolean =>
      (type !== 'conflict' || write.isConditional) && (type !== 'second-leader' || run.electsLeader);
    return (Object.keys(writeFaults) as WriteFault[]).filter(isPossible).map((type) => ({
      id: `${type}:${id}${occurrence > 1 ? `:${occurrence}` : ''}`,
      text: writeFaults[type](writeText(write, occurrence, naming)),
      fault: { type, step: write.step, write: id, occurrence },
      rank: delay,
      subject: idOf(write, naming),
    }));
  });
}

const turnsOf = (run: Run, step: number, { kind }: Watched): number | undefined => getOwn(run.steps[step]?.turns, kind);

function staleCases(run: Run, step: number, { objects }: Step): TestCase[] {
  const changed = run.watched.filter((watched) => turnsOf(run, step, watched) !== undefined);
  return changed.flatMap(({ resource, kind }): TestCase[] => {
    // The cache normally lags from the start of the step. But if all of the step's objects have this kind, the operator
    // would see nothing of the step, so in that case the lag begins at the operator's first write.
    const isFromStart = objects.some((object) => object.kind !== kind);
    const text = `after its ${kind} cache lags behind`;
    const testCase = { id: `stale:${step}:${resource}`, text, rank: 0, subject: kind };
    return run.writes.some((write) => write.step === step)
      ? [{ ...testCase, fault: { type: 'stale', step, resource, isFromStart } }]
      : [];
  });
}

/**
 * Ranks a case that restarts the operator with a stale cache, which shows the state at `moment`. The risk is that the
 * operator repeats an old deletion, and so deletes an object that is needed now. A `moment` in or just before a step
 * with such a deletion therefore ranks first. Restarts late in the scenario rank before early ones, because more
 * objects can be lost by then.
 */
function oldStateRank(run: Run, step: number, moment: PastState, of: Watched | undefined, naming: Naming): number {
  const objectsAfter = (one: number) => run.steps[one]?.objects ?? [];
  const needed = new Set(objectsAfter(step).map((object) => idOf(namedOf(object), naming)));
  const deletesNeeded = (during: number): boolean =>
    run.acts.some((act) => act.step === during && act.what === 'deleted' && needed.has(idOf(act, naming)));
  const stepsLeft = run.steps.length - 1 - step;
  // rank a state last if it has no objects of this kind, because the operator would have nothing to reconcile
  const isEmpty =
    moment.turn === undefined && of !== undefined && !objectsAfter(moment.step).some(({ kind }) => kind === of.kind);
  if (isEmpty) return 4 + stepsLeft / 2;
  if (deletesNeeded(moment.step)) return stepsLeft / 2;
  const isBeforeDeletion = moment.turn === undefined && deletesNeeded(moment.step + 1);
  return (isBeforeDeletion ? 0.25 : 2) + stepsLeft / 2;
}

function oldStateCases(run: Run, step: number, steps: readonly Step[], naming: Naming): TestCase[] {
  const old = run.watched.filter(({ allowsOld }) => allowsOld);
  const testCase = (moment: PastState, of: Watched | undefined, delay: number): TestCase => {
    const name = steps[moment.step - 1]?.name;
    const when = name === undefined ? 'before the first step' : `${moment.turn ? 'during' : 'after'} ${name}`;
    return {
      id: `old-state:${step}:${of?.resource ?? 'all'}:${moment.step}${moment.turn ? `.${moment.turn}` : ''}`,
      text: `after a restart with an API server that still shows ${of ? `each ${of.kind}` : 'each object'} as it was ${when}`,
      fault: { type: 'old-state', step, moment, of },
      rank: delay + oldStateRank(run, step, moment, of, naming),
      subject: `${of?.kind ?? 'all'} in step ${moment.step}`,
    };
  };
  const cases: TestCase[] = [];
  for (let then = step; then >= Math.max(0, step - lagStepsMax); then--) {
    const changed = old.filter((one) => then < step && turnsOf(run, then + 1, one) !== undefined);
    if (changed.length > 1) cases.push(testCase({ step: then }, undefined, 1));
    for (const one of old) {
      const isOfSteps = steps.some(({ objects }) => objects.some(({ kind }) => kind === one.kind));
      if (changed.includes(one) && (isOfSteps || then === step - 1))
        cases.push(testCase({ step: then }, one, isOfSteps ? 0 : 3));
      // a `turn` is a significant change (`Change.isTurn`). Skip the last turn, because the state after it is about the
      // same as at the end of the step
      const turns = isOfSteps ? Math.min(occurrencesMax, (turnsOf(run, then, one) ?? 0) - 1) : 0;
      for (let turn = 1; turn <= turns; turn++) cases.push(testCase({ step: then, turn }, one, turn / 8));
    }
  }
  return cases;
}

function missedCases(run: Run, step: number, steps: readonly Step[]): TestCase[] {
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
        // rank faults that span several steps first, because a missed intermediate state is the classic cause of bugs
        rank: (lastStep > step ? 0 : 1) + (step === 1 ? 2 : 0),
        subject: `step ${step}`,
      }));
    });
}

/** Derives cases from fault-free ("clean") runs: one for each fault that Kubernetes could cause, sorted by rank. */
export function casesOf(runs: readonly Run[], steps: readonly Step[], naming: Naming): TestCase[] {
  const all = runs.flatMap((run) => [
    ...writeCases(run, naming),
    ...steps.flatMap((step, index) => [
      ...oldStateCases(run, index + 1, steps, naming),
      ...missedCases(run, index + 1, steps),
      ...staleCases(run, index + 1, step),
    ]),
  ]);
  // rank a case last if only some clean runs yield it, because its target write may not happen when the case is run
  return [...Map.groupBy(all, ({ id }) => id).values()]
    .map((same) => ({ ...same[0]!, rank: same[0]!.rank + (same.length < runs.length ? 10 : 0) }))
    .sort((a, b) => a.rank - b.rank);
}
