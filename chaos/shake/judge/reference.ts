import { abbreviated } from '../../../base/text/abbreviated.ts';
import type { KubeObject } from '../../../client/types.ts';
import type { OperatorAction, Difference, Run } from '../run.ts';
import type { Fields } from './fields.ts';
import { isIgnored, type Ignored } from './ignored.ts';
import { commonStart, idOf, namedOf, namingOf, stateOf, type Naming, type State } from './state.ts';

/** The operator's behaviour in clean runs, which are runs without faults. */
export interface Reference {
  readonly naming: Naming;
  /** the kinds that the operator writes */
  readonly written: ReadonlySet<string>;
  /** for each step, the state of each clean run at the end of that step */
  readonly states: readonly (readonly State[])[];
  /**
   * the fields that differ between clean runs, keyed by `ID PATH`. 'value': every run has the field; 'presence': some
   * runs lack it, or leave it empty
   */
  readonly chance: ReadonlyMap<string, 'value' | 'presence'>;
  /** the creations, deletions and Secret changes of each clean run */
  readonly acts: readonly (readonly OperatorAction[])[];
  readonly ignored: readonly Ignored[];
  /** the longest time that the operator took to react to a step */
  readonly reactionMs: number;
}

const textMax = 100;
const uncomparedMax = 5;

/** Returns a field's values in all objects with the same id. Objects share an id if their names are generated. */
const valuesOf = (group: readonly Fields[], path: string): string[] =>
  group.flatMap((fields) => fields.get(path) ?? []).sort();
const emptyText = '""';
const filledCount = (values: readonly string[]): number => values.filter((value) => value !== emptyText).length;
const pathsOf = (...groups: (readonly Fields[])[]): Set<string> =>
  new Set(groups.flat().flatMap((fields) => [...fields.keys()]));

function learnChance(chance: Map<string, 'value' | 'presence'>, first: State, other: State): void {
  for (const [id, group] of first) {
    const otherGroup = other.get(id) ?? [];
    if (otherGroup.length !== group.length) continue;
    for (const path of pathsOf(group, otherGroup)) {
      const a = valuesOf(group, path);
      const b = valuesOf(otherGroup, path);
      const key = `${id} ${path}`;
      if (a.length !== b.length || filledCount(a) !== filledCount(b)) chance.set(key, 'presence');
      else if (a.join() !== b.join() && !chance.has(key)) chance.set(key, 'value');
    }
  }
}

/** Builds the reference from clean runs. The first two must have run all steps. */
export function referenceOf(runs: readonly Run[], ignored: readonly Ignored[]): Reference {
  const outcomes = runs.flatMap(({ steps }) => steps.filter((step) => step !== undefined));
  const created = new Set(runs.flatMap((run) => run.created.map(({ name }) => name)));
  const existing = (outcomes[0]?.objects ?? []).map((object) => namedOf(object).name);
  const naming = namingOf(
    runs.map((run) => run.created),
    existing.filter((name) => !created.has(name)),
  );
  const written = new Set(runs.flatMap(({ writes }) => writes.map(({ kind }) => kind)));
  const states = (runs[0]?.steps ?? []).map((_, step) =>
    runs.flatMap(({ steps }) => (steps[step] ? [stateOf(steps[step].objects, naming, written)] : [])),
  );
  const chance = new Map<string, 'value' | 'presence'>();
  for (const [first, ...others] of states) for (const other of others) learnChance(chance, first!, other);
  for (const [id, path] of outcomes.flatMap(({ restless }) => restless)) chance.set(`${id} ${path}`, 'presence');
  const reactionMs = Math.max(0, ...outcomes.map((outcome) => outcome.reactionMs));
  return { naming, written, states, chance, acts: runs.map(({ acts }) => acts), ignored, reactionMs };
}

/**
 * Returns lines that list the fields that differ between clean runs. These fields are not compared. The user should see
 * the list, because the cause may be a race in the operator. Omits passwords and certificates, which always differ.
 */
export function describeUncomparedFields({ chance }: Reference): string[] {
  const fields = [...chance.keys()].filter((key) => !/^Secret \S+ data\.|\.caBundle$/.test(key));
  const lines = abbreviated(fields, uncomparedMax);
  return lines.length === 0
    ? []
    : ['these fields are not compared, since they differ even without faults:', ...lines.map((one) => `  ${one}`)];
}

function shown(id: string, path: string, values: readonly string[]): string {
  if (values.length === 0) return 'absent';
  if (filledCount(values) > 0 && id.startsWith('Secret ') && path.startsWith('data.')) return 'a secret value';
  const text = values.join(', ');
  return text.length > textMax ? `${text.slice(0, textMax)}…` : text;
}

type Ranked = Difference & { readonly rank: number };

function fieldDifferences(
  reference: Reference,
  id: string,
  got: readonly Fields[],
  wanted: readonly Fields[],
): Ranked[] {
  return [...pathsOf(wanted, got)].flatMap((path) => {
    const is = valuesOf(got, path);
    const should = valuesOf(wanted, path);
    const chance = reference.chance.get(`${id} ${path}`);
    const isEqual = chance === 'value' ? filledCount(is) === filledCount(should) : is.join() === should.join();
    if (isEqual || chance === 'presence' || isIgnored(reference.ignored, id, path)) return [];
    const isStuck = path === 'metadata.deletionTimestamp' && is.length > should.length;
    const text = isStuck
      ? `${id} is deleted, but never goes away`
      : `${id} has ${path} ${shown(id, path, is)} instead of ${shown(id, path, should)}`;
    const rank = isStuck ? 1 : path.startsWith('status') ? 5 : path.startsWith('metadata') ? 4 : 2;
    // rank a condition's message and reason after its status, because they merely explain the status
    return [
      { symptom: `${id} ${path}`, text, isFinal: false, rank: rank + (/\.(message|reason)$/.test(path) ? 0.25 : 0) },
    ];
  });
}

function countDifference(id: string, got: readonly Fields[], wanted: number, wasMade: boolean): Ranked {
  const isStuck = got.some((fields) => fields.has('metadata.deletionTimestamp'));
  const absent = wasMade ? 'is gone' : 'is never created';
  const present = isStuck ? 'is deleted, but never goes away' : 'exists, although it should not';
  const what = got.length === 0 ? absent : wanted === 0 ? present : `exists ${got.length} times instead of ${wanted}`;
  const symptom = `${id} ${got.length < wanted ? 'fewer' : 'more'}`;
  return {
    symptom,
    text: `${id} ${what}`,
    isFinal: false,
    isBehind: got.length === 0 && !wasMade,
    rank: isStuck ? 0.5 : 1,
  };
}

const actTexts = {
  created: 'is created more often than without the fault',
  deleted: 'is deleted, although it is still needed',
  rekeyed: 'gets new values, which does not happen without the fault',
};

function actDifferences(
  reference: Reference,
  acts: readonly OperatorAction[],
  steps: StepRange,
  wanted: State,
): Ranked[] {
  const counts = (all: readonly OperatorAction[]): Map<string, OperatorAction[]> =>
    Map.groupBy(
      all.filter(({ step }) => step >= steps.from && step <= steps.to),
      (act) => `${idOf(act, reference.naming)} ${act.what}`,
    );
  const usual = reference.acts.map(counts);
  return [...counts(acts)].flatMap(([symptom, found]) => {
    const { what } = found[0]!;
    const id = idOf(found[0]!, reference.naming);
    const most = Math.max(...usual.map((one) => one.get(symptom)?.length ?? 0));
    const isRandom = [...reference.chance.keys()].some(
      (key) => key.startsWith(`${id} data.`) && !isIgnored(reference.ignored, id, key.slice(id.length + 1)),
    );
    const isHarmful = { created: true, deleted: wanted.has(id), rekeyed: most === 0 && isRandom }[what];
    if (found.length <= most || !isHarmful || isIgnored(reference.ignored, id)) return [];
    const text = what === 'deleted' && most > 0 ? 'is deleted more often than without the fault' : actTexts[what];
    return [{ symptom, text: `${id} ${text}`, isFinal: true, rank: 0 }];
  });
}

/** The steps since the last comparison. */
export interface StepRange {
  readonly from: number;
  readonly to: number;
}

/**
 * True if the object may be absent, because a fault made the operator skip the step that creates it, and the next step
 * creates a replacement. For example, an operator that misses version 1 correctly creates only `migrate-2`.
 */
function isSuperseded({ states }: Reference, { from, to }: StepRange, id: string): boolean {
  const [before, missed, last] = [from - 1, to - 1, to].map((step) => states[step]?.[0]);
  if (before === undefined || before.has(id) || missed?.has(id) !== true) return false;
  const nameStart = Math.max(id.indexOf(' '), id.lastIndexOf('/')) + 1;
  const isSibling = (other: string): boolean => commonStart(id, other).length > nameStart;
  return [...(last?.keys() ?? [])].some((other) => !missed.has(other) && isSibling(other));
}

/**
 * Returns how a run differs from the reference after the last step in `ranges`. The difference that most likely causes
 * the others comes first.
 */
export function differencesOf(
  reference: Reference,
  ranges: readonly StepRange[],
  objects: readonly KubeObject[],
  { acts, created }: Pick<Run, 'acts' | 'created'>,
): Difference[] {
  const { naming, written, ignored } = reference;
  const steps = ranges.at(-1)!;
  const state = stateOf(objects, naming, written);
  const samples = reference.states[steps.to] ?? [];
  const made = new Set(created.map((named) => idOf(named, naming)));
  const ids = new Set([state, ...samples].flatMap((one) => [...one.keys()]));
  const found = [...ids].flatMap((id) => {
    if (isIgnored(ignored, id) || (!made.has(id) && ranges.some((one) => isSuperseded(reference, one, id)))) return [];
    const got = state.get(id) ?? [];
    const groups = samples.map((sample) => sample.get(id) ?? []);
    const wanted = groups.find(({ length }) => length === got.length);
    const own = wanted
      ? fieldDifferences(reference, id, got, wanted)
      : [countDifference(id, got, groups[0]?.length ?? 0, made.has(id))];
    // objects written by the operator sort first, because they explain the differences in derived objects
    return own.map((one) => ({ ...one, rank: one.rank + (written.has(id.split(' ')[0]!) ? 0 : 2.5) }));
  });
  return [...actDifferences(reference, acts, steps, samples[0] ?? state), ...found]
    .sort((a, b) => a.rank - b.rank || (a.symptom < b.symptom ? -1 : 1))
    .map(({ symptom, text, isFinal, isBehind }) => ({ symptom, text, isFinal, isBehind }));
}
