import { rmSync } from 'node:fs';
import { capitalized } from '../../base/text/capitalized.ts';
import { systemClock } from '../../base/clock.ts';
import { counted } from '../../base/text/counted.ts';
import { UserError } from '../../base/user-error.ts';
import type { ShakeFinding, ShakePlan } from '../../library/shake-types.ts';
import type { Ignored } from './judge/ignored.ts';
import { nextTurn, type Turn } from './judge/order.ts';
import { casesOf, type TestCase } from './judge/cases.ts';
import { referenceOf, describeUncomparedFields, type Reference } from './judge/reference.ts';
import type { Timing } from './judge/step-end.ts';
import { firstVerdicts, verdict } from './judge/verdict.ts';
import type { Run } from './run.ts';
import type { Scenario } from './steps.ts';
import type { ExperimentOptions } from './testbed/experiment.ts';

export interface SearchSettings {
  readonly scenario: Scenario;
  readonly timing: Timing;
  /** case ids or their prefixes; empty for all */
  readonly cases: readonly string[];
  readonly ignored: readonly Ignored[];
  /** returns the file for a case's recording */
  readonly recordingOf: (id: string) => string;
  /** returns the command line with which the user can rerun a case */
  readonly repeatOf: (id: string) => string;
  readonly note: (text: string) => void;
  readonly onProgress: (done: number, all: number, leftMs: number) => void;
  readonly onFinding: (finding: ShakeFinding) => void;
}

/** Runs an experiment. With `isUrgent`, it goes to the front of the queue for a free testbed. */
export type RunExperiment = (experiment: ExperimentOptions, isUrgent?: boolean) => Promise<Run>;

type Mismatch = NonNullable<Run['mismatch']>;

/**
 * Thrown if the operator changes something after a step was considered settled. The reference (the results of the runs
 * without faults) lacks that change, and so is incomplete.
 */
export class LateChange extends Error {
  readonly pauseMs: number;
  constructor(pauseMs: number) {
    super('late');
    this.pauseMs = pauseMs;
  }
}

const symptomOf = ({ differences }: Mismatch): string => differences[0]!.symptom;

/**
 * Matches a whole id, or a prefix of at most three of its colon-separated parts. Longer prefixes do not match, because
 * one id can be a prefix of another: if `ID` is the case for a write's first occurrence, `ID:2` is the case for its
 * second.
 */
const matchesId = ({ id }: TestCase, wanted: string): boolean =>
  id === wanted || (id.startsWith(`${wanted}:`) && wanted.split(':').length < 4);

/**
 * Runs the test cases that were derived from the reference (the results of the clean, fault-free runs). judge/order.ts
 * decides the order of the cases, and judge/verdict.ts judges their results.
 */
export class Search {
  readonly #settings: SearchSettings;
  readonly #runExperiment: RunExperiment;
  readonly #clean: Run[];
  readonly #possible: readonly TestCase[];
  /** the cases that the user has selected */
  readonly #cases: readonly TestCase[];
  readonly #waiting: Set<TestCase>;
  readonly #turns: Turn[] = [];
  #reference: Reference;
  /** the findings, keyed by symptom */
  readonly #findings = new Map<string, ShakeFinding & { plans: string[] }>();
  readonly #outcomes = new Map<TestCase, Omit<ShakePlan, 'id' | 'text'>>();
  /** for each step, a run without faults that stops after that step and waits for late changes */
  readonly #observations = new Map<number, Promise<void>>();
  /** for each symptom, a queue that reruns the cases with that symptom one at a time, to confirm their failures */
  readonly #repetitions = new Map<string, Promise<void>>();
  /** the symptoms that disappear with a longer wait, each prefixed with its fault's type and a space */
  readonly #slow = new Set<string>();
  /** symptoms that also appeared in a later run without faults, and so are not caused by a fault */
  readonly #byChance = new Set<string>();
  /** the search that this one replaces after a LateChange */
  readonly #earlier: Search | undefined;
  #isOver = false;

  constructor(settings: SearchSettings, runExperiment: RunExperiment, clean: Run[], earlier?: Search) {
    this.#earlier = earlier;
    this.#settings = settings;
    this.#runExperiment = runExperiment;
    this.#clean = clean;
    this.#reference = referenceOf(clean, settings.ignored);
    this.#possible = casesOf(clean, settings.scenario.steps, this.#reference.naming);
    const wanted = settings.cases;
    this.#cases = this.#possible.filter((each) => wanted.length === 0 || wanted.some((one) => matchesId(each, one)));
    this.#waiting = new Set(this.#cases);
  }

  /** Ends the search, and returns its results. The cases are in the order in which they began. */
  end(): { findings: ShakeFinding[]; plans: ShakePlan[] } {
    this.#isOver = true;
    this.#keepEarlierFindings();
    const ordered = new Set([...this.#turns.flatMap(({ cases }) => cases), ...this.#cases]);
    const plans = [...ordered].map((testCase): ShakePlan => {
      const outcome = this.#outcomes.get(testCase) ?? { outcome: 'not run', durationMs: 0 };
      return { id: testCase.id, text: testCase.text, ...outcome };
    });
    return { findings: structuredClone([...this.#findings.values()]), plans };
  }

  /** Copies the earlier search's findings, except those whose case this search has judged or whose symptom it found. */
  #keepEarlierFindings(): void {
    if (this.#earlier === undefined) return;
    this.#earlier.#keepEarlierFindings();
    for (const [symptom, finding] of this.#earlier.#findings) {
      const testCase = this.#cases.find(({ id }) => id === finding.plans[0]);
      if (testCase === undefined || this.#findings.has(symptom)) continue;
      const { outcome = 'not run', durationMs = 0 } = this.#outcomes.get(testCase) ?? {};
      if (outcome !== 'not run') continue;
      this.#findings.set(symptom, { ...finding, plans: [testCase.id] });
      this.#outcomes.set(testCase, { outcome: 'failed', durationMs });
    }
  }

  /** Runs the cases, `jobs` at a time. `untilMs` does not stop them; it only caps the estimate of the time left. */
  async run(jobs: number, untilMs: number): Promise<void> {
    const { note, onProgress, cases: wanted } = this.#settings;
    const unknown = wanted.find((one) => !this.#cases.some((each) => matchesId(each, one)));
    if (unknown !== undefined) {
      const ids = this.#possible.map(({ id }) => id).sort();
      throw new UserError([`there is no case ${unknown}. The cases for these steps are:`, ...ids].join('\n  '));
    }
    const all = this.#cases.length;
    for (const line of describeUncomparedFields(this.#reference)) note(line);
    note(
      `${counted(this.#clean[0]?.writes.length ?? 0, 'write')} in a run without faults; ${counted(all, 'case')}, ${Math.min(jobs, all)} at a time`,
    );
    const beganMs = systemClock.monotonicMs();
    const confirmations: Promise<void>[] = [];
    const { promise: failed, reject: fail } = Promise.withResolvers<never>();
    const work = async (): Promise<void> => {
      while (this.#waiting.size > 0 && !this.#isOver) {
        await this.#takeTurn((confirmation) => confirmations.push(confirmation.catch(fail)));
        const done = this.#outcomes.size;
        const nowMs = systemClock.monotonicMs();
        const leftMs = Math.min(untilMs - nowMs, ((nowMs - beganMs) / done) * (all - done));
        if (!this.#isOver) onProgress(done, all, Math.max(0, leftMs));
      }
    };
    const workers = Promise.all(Array.from({ length: jobs }, work));
    try {
      await Promise.race([failed, workers.then(() => Promise.all(confirmations))]);
    } finally {
      this.#isOver = true;
    }
  }

  #experiment(options: Partial<ExperimentOptions>, isUrgent = false): Promise<Run> {
    return this.#runExperiment({ reference: this.#reference, timing: this.#settings.timing, ...options }, isUrgent);
  }

  /**
   * Runs the next batch of cases (a "turn") together in one experiment. If a case seems to have failed, it is repeated
   * for confirmation, in parallel with later turns.
   */
  async #takeTurn(onSuspect: (confirmation: Promise<void>) => void): Promise<void> {
    const waiting = this.#cases.filter((each) => this.#waiting.has(each));
    const cases = nextTurn(waiting, this.#turns);
    const turn = this.#turns.push({ cases }) - 1;
    for (const testCase of cases) this.#waiting.delete(testCase);
    const faults = cases.map(({ fault }) => fault);
    const run = await this.#experiment({ faults });
    const verdicts = firstVerdicts(faults, run);
    const durationMs = Math.ceil(run.durationMs / verdicts.filter((one) => one !== 'undecided').length);
    for (const [index, testCase] of cases.entries()) {
      const outcome = verdicts[index]!;
      if (outcome === 'undecided') this.#waiting.add(testCase);
      else if (outcome !== 'suspect') this.#outcomes.set(testCase, { outcome, durationMs });
      else {
        const mismatch = run.mismatch!;
        this.#outcomes.set(testCase, { outcome: 'not run', durationMs, unconfirmed: mismatch.differences[0]!.text });
        this.#turns[turn] = { cases, suspect: { testCase, isNew: !this.#repetitions.has(symptomOf(mismatch)) } };
        onSuspect(this.#confirmInTurn(testCase, mismatch));
      }
    }
  }

  #confirmInTurn(testCase: TestCase, mismatch: Mismatch): Promise<void> {
    const earlier = this.#repetitions.get(symptomOf(mismatch)) ?? Promise.resolve();
    const confirmation = earlier.then(() => this.#confirm(testCase, mismatch));
    this.#repetitions.set(symptomOf(mismatch), confirmation);
    return confirmation;
  }

  /** Checks whether a case that seemed to fail really does, by running it again unless its symptom is already known. */
  async #confirm(testCase: TestCase, first: Mismatch): Promise<void> {
    const sort = `${testCase.fault.type} ${symptomOf(first)}`;
    if (this.#isOver) return;
    if (this.#findings.has(symptomOf(first))) return this.#fail(testCase, first);
    if (this.#slow.has(sort)) return this.#decide(testCase, 'passed');
    const run = await this.#repeat(testCase, first);
    const outcome = verdict(run, this.#settings.timing.settleMs);
    const isNewFinding = outcome === 'failed' && !this.#findings.has(symptomOf(run.mismatch!));
    if (!isNewFinding) rmSync(this.#settings.recordingOf(testCase.id), { force: true });
    if (outcome === 'failed') return this.#fail(testCase, run.mismatch!);
    const { symptom, text, isFinal } = first.differences[0]!;
    // a longer wait does not explain damage that cannot be undone
    const isSlow = outcome === 'slow' && !isFinal;
    if (isSlow) this.#slow.add(sort);
    const isExplained = isSlow || this.#byChance.has(symptom);
    this.#decide(testCase, outcome === 'slow' ? 'passed' : outcome, isExplained ? undefined : text);
  }

  /**
   * Runs a case alone and with the long timeouts (`timeoutMs`, `retryTimeoutMs`), in parallel with a clean run that
   * uses the same timeouts.
   */
  async #repeat(testCase: TestCase, first: Mismatch): Promise<Run> {
    const recording = this.#settings.recordingOf(testCase.id);
    const repeat = (): Promise<Run> =>
      this.#experiment({ faults: [testCase.fault], isRepetition: true, recording }, true);
    const [run] = await Promise.all([repeat(), this.#observe(first)]);
    if (run.mismatch === undefined) return run;
    await this.#observe(run.mismatch);
    // if a further clean run has shown the same symptom, the reference now allows that symptom, so run the case again
    return run.mismatch.differences.some(({ symptom }) => this.#byChance.has(symptom)) ? repeat() : run;
  }

  /** Checks with a clean run that the operator makes no delayed change, such as on a timer, after this step settles. */
  #observe({ step, differences: [first] }: Mismatch): Promise<void> {
    if (first?.isFinal || first?.isBehind) return Promise.resolve();
    const { timing, ignored } = this.#settings;
    const run = async (): Promise<void> => {
      const clean = await this.#experiment({ lastStep: step, isRepetition: true }, true);
      const pauseMs = clean.steps[step]?.pauseMs ?? 0;
      if (pauseMs >= timing.settleMs && timing.settleMs < timing.timeoutMs) throw new LateChange(pauseMs);
      for (const { symptom } of clean.mismatch?.differences ?? []) this.#byChance.add(symptom);
      this.#clean.push(clean);
      this.#reference = referenceOf(this.#clean, ignored);
    };
    return this.#observations.getOrInsertComputed(step, run);
  }

  /** Adds the case to the finding that has the same symptom. If there is none, reports a new finding. */
  #fail(testCase: TestCase, mismatch: Mismatch): void {
    const { scenario, recordingOf, repeatOf, onFinding } = this.#settings;
    this.#decide(testCase, 'failed');
    const known = this.#findings.get(symptomOf(mismatch));
    if (known !== undefined) {
      known.plans.push(testCase.id);
      return;
    }
    const differences = mismatch.differences.map(({ text }) => text);
    const finding = {
      text: `${capitalized(testCase.text)}, ${differences[0]}.`,
      step: scenario.steps[mismatch.step - 1]?.name ?? "the operator's start",
      differences,
      plans: [testCase.id],
      recording: recordingOf(testCase.id),
      repeat: repeatOf(testCase.id),
    };
    this.#findings.set(symptomOf(mismatch), finding);
    if (!this.#isOver) onFinding(finding);
  }

  #decide(testCase: TestCase, outcome: ShakePlan['outcome'], unconfirmed?: string): void {
    const { durationMs } = this.#outcomes.get(testCase)!;
    this.#outcomes.set(testCase, { outcome, durationMs, ...(unconfirmed !== undefined && { unconfirmed }) });
  }
}
