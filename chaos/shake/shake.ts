import { rmSync } from 'node:fs';
import { systemClock } from '../../base/clock.ts';
import { counted } from '../../base/text/counted.ts';
import { UserError } from '../../base/user-error.ts';
import type { ShakeFinding, ShakePlan, ShakeResult } from '../../library/shake-types.ts';
import type { Ignored } from './judge/ignored.ts';
import { plansOf, sharingRun } from './judge/plans.ts';
import type { Plan } from './judge/plans.ts';
import { referenceOf, uncompared } from './judge/reference.ts';
import type { Reference } from './judge/reference.ts';
import { TestbedPool, ownNetwork } from './testbed-pool.ts';
import type { TestbedOptions } from './testbed/testbed.ts';
import type { TrialOptions } from './testbed/trial.ts';
import type { Run } from './run.ts';

export interface ShakeSettings extends TestbedOptions, Pick<TrialOptions, 'settleMs' | 'patienceMs'> {
  readonly jobs: number;
  /** no plan starts after this time */
  readonly timeMs: number;
  /** ids or their first parts; empty for all */
  readonly plans: readonly string[];
  readonly ignored: readonly Ignored[];
  readonly signal: AbortSignal;
  /** returns the file for a plan's recording */
  readonly recordingOf: (plan: string) => string;
  /** returns the command that repeats a plan */
  readonly repeatOf: (plan: string) => string;
  readonly note: (text: string) => void;
  readonly onPlan: (done: number, all: number, leftMs: number) => void;
  readonly onFinding: (finding: ShakeFinding) => void;
}

type Mismatch = NonNullable<Run['mismatch']>;

/** The operator acts after a longer pause than a step waits, so the reference is incomplete. */
class LateChange extends Error {
  readonly pauseMs: number;
  constructor(pauseMs: number) {
    super('late');
    this.pauseMs = pauseMs;
  }
}

const seconds = (ms: number): string => `${Math.round(ms / 1000)} s`;

function chosen(plans: readonly Plan[], wanted: readonly string[]): readonly Plan[] {
  // an id is also the first part of the ids of later occurrences
  const select = (one: string): Plan[] =>
    plans.filter(({ id }) => id === one || (id.startsWith(`${one}:`) && one.split(':').length < 4));
  const unknown = wanted.find((one) => select(one).length === 0);
  if (unknown === undefined) return wanted.length === 0 ? plans : [...new Set(wanted.flatMap(select))];
  throw new UserError(
    [`there is no plan ${unknown}. These steps have:`, ...plans.map(({ id }) => id).sort()].join('\n  '),
  );
}

/** The plans of one reference. */
class Search {
  readonly findings = new Map<string, ShakeFinding & { plans: string[] }>();
  readonly outcomes = new Map<string, ShakePlan>();
  readonly #settings: ShakeSettings;
  readonly #pool: TestbedPool;
  readonly #clean: Run[];
  readonly #plans: readonly Plan[];
  #reference: Reference;
  /** by step: a clean run that waits long there */
  readonly #patientRuns = new Map<number, Promise<void>>();
  /** by symptom: the repetitions, which take turns */
  readonly #repetitions = new Map<string, Promise<void>>();
  /** symptoms that go away with time, by the type of fault */
  readonly #passing = new Set<string>();
  /** symptoms that further clean runs have had */
  readonly #byChance = new Set<string>();
  #isOver = false;

  constructor(settings: ShakeSettings, pool: TestbedPool, clean: Run[]) {
    this.#settings = settings;
    this.#pool = pool;
    this.#clean = clean;
    this.#reference = referenceOf(clean, settings.ignored);
    this.#plans = chosen(plansOf(clean, settings.scenario.steps, this.#reference.naming), settings.plans);
    for (const plan of this.#plans) this.#note(plan, 'not run');
  }

  async run(jobs: number, untilMs: number): Promise<void> {
    const { note, onPlan } = this.#settings;
    const all = this.#plans.length;
    for (const line of uncompared(this.#reference)) note(line);
    note(
      `${counted(this.#clean[0]?.writes.length ?? 0, 'write')} without faults; ${counted(all, 'plan')}, ${Math.min(jobs, all)} at a time`,
    );
    const beganMs = systemClock.monotonicMs();
    const mismatches: Promise<void>[] = [];
    const waiting = new Set(this.#plans);
    let done = 0;
    let fail: (error: unknown) => void = () => {};
    const failed = new Promise<never>((_, reject) => (fail = reject));
    const work = async (): Promise<void> => {
      // even the shortest time is enough for one plan
      while (waiting.size > 0 && !this.#isOver && (waiting.size === all || systemClock.monotonicMs() < untilMs)) {
        const plans = sharingRun(this.#plans.filter((plan) => waiting.has(plan)));
        for (const plan of plans) waiting.delete(plan);
        const { suspect, mismatch, undecided } = await this.#try(plans);
        if (mismatch !== undefined) mismatches.push(this.#confirmInTurn(suspect, mismatch).catch(fail));
        for (const plan of undecided) waiting.add(plan);
        done += plans.length - undecided.length;
        const nowMs = systemClock.monotonicMs();
        onPlan(done, all, Math.max(0, Math.min(untilMs - nowMs, ((nowMs - beganMs) / done) * (all - done))));
      }
    };
    try {
      await Promise.race([failed, Promise.all(Array.from({ length: jobs }, work)).then(() => Promise.all(mismatches))]);
    } finally {
      this.#isOver = true;
    }
  }

  #trial(options: Partial<TrialOptions>, isUrgent = false): Promise<Run> {
    const { settleMs, patienceMs } = this.#settings;
    return this.#pool.run({ reference: this.#reference, settleMs, patienceMs, ...options }, isUrgent);
  }

  /** Runs plans in one trial. A mismatch counts against the latest fault, and the others must run again. At least one plan is decided. */
  async #try(plans: readonly Plan[]) {
    const { mismatch, injected, durationMs } = await this.#trial({ faults: plans.map(({ fault }) => fault) });
    const last = injected.at(-1) ?? 0;
    const isDecided = ({ fault }: Plan, index: number): boolean =>
      mismatch === undefined
        ? // an earlier fault may be the reason why a write has not come
          injected.includes(index) || index <= (injected[0] ?? Infinity)
        : index === last || (fault.type === 'old-state' && index < last);
    const undecided = plans.filter((plan, index) => !isDecided(plan, index));
    for (const [index, plan] of plans.entries()) {
      const outcome = mismatch && index === last ? 'not run' : injected.includes(index) ? 'passed' : 'not reached';
      if (!undecided.includes(plan))
        this.#note(plan, outcome, Math.ceil(durationMs / (plans.length - undecided.length)));
    }
    return { suspect: plans[last]!, mismatch, undecided };
  }

  #confirmInTurn(plan: Plan, mismatch: Mismatch): Promise<void> {
    const { symptom } = mismatch.differences[0]!;
    const turn = (this.#repetitions.get(symptom) ?? Promise.resolve()).then(() => this.#confirm(plan, mismatch));
    this.#repetitions.set(symptom, turn);
    return turn;
  }

  /** Repeats the plan of a mismatch with long patience, unless the symptom is known. */
  async #confirm(plan: Plan, first: Mismatch): Promise<void> {
    const { symptom } = first.differences[0]!;
    const sort = `${plan.fault.type} ${symptom}`;
    if (this.#isOver || this.#addTo(symptom, plan)) return;
    if (this.#passing.has(sort)) return this.#note(plan, 'passed');
    const recording = this.#settings.recordingOf(plan.id);
    const repeat = (): Promise<Run> => this.#trial({ faults: [plan.fault], isPatient: true, recording }, true);
    let [run] = await Promise.all([repeat(), this.#runPatiently(first)]);
    if (run.mismatch) await this.#runPatiently(run.mismatch);
    // a further clean run has had this symptom, too, and the reference allows it now
    if (run.mismatch?.differences.some((one) => this.#byChance.has(one.symptom))) run = await repeat();
    const [{ mismatch }, isInjected] = [run, run.injected.length > 0];
    if (mismatch !== undefined && isInjected && !this.#addTo(mismatch.differences[0]!.symptom, plan)) {
      return this.#report(plan, mismatch, recording);
    }
    rmSync(recording, { force: true });
    if (mismatch === undefined && run.steps.some((outcome) => (outcome?.pauseMs ?? 0) >= this.#settings.settleMs))
      this.#passing.add(sort);
    if (mismatch === undefined || !isInjected) this.#note(plan, isInjected ? 'passed' : 'not reached');
  }

  /** Makes sure that the operator has no timer that changes the reference of this step. */
  #runPatiently({ step, differences: [first] }: Mismatch): Promise<void> {
    if (first?.isFinal || first?.isBehind) return Promise.resolve();
    const { settleMs, patienceMs, ignored } = this.#settings;
    const run = async (): Promise<void> => {
      const clean = await this.#trial({ lastStep: step, isPatient: true }, true);
      const pauseMs = clean.steps[step]?.pauseMs ?? 0;
      if (pauseMs >= settleMs && settleMs < patienceMs[0]) throw new LateChange(pauseMs);
      for (const { symptom } of clean.mismatch?.differences ?? []) this.#byChance.add(symptom);
      this.#clean.push(clean);
      this.#reference = referenceOf(this.#clean, ignored);
    };
    const running = this.#patientRuns.get(step) ?? run();
    this.#patientRuns.set(step, running);
    return running;
  }

  /** Returns false if there is no finding with this symptom. */
  #addTo(symptom: string, plan: Plan): boolean {
    const finding = this.findings.get(symptom);
    finding?.plans.push(plan.id);
    if (finding !== undefined) this.#note(plan, 'failed');
    return finding !== undefined;
  }

  #report(plan: Plan, { step, differences }: Mismatch, recording: string): void {
    const { scenario, repeatOf, onFinding } = this.#settings;
    const finding = {
      text: `A${plan.text.slice(1)}, ${differences[0]!.text}.`,
      step: scenario.steps[step - 1]?.name ?? "the operator's start",
      differences: differences.map(({ text }) => text),
      plans: [plan.id],
      recording,
      repeat: repeatOf(plan.id),
    };
    this.findings.set(differences[0]!.symptom, finding);
    this.#note(plan, 'failed');
    if (!this.#isOver) onFinding(finding);
  }

  #note({ id, text }: Plan, outcome: ShakePlan['outcome'], durationMs = this.outcomes.get(id)?.durationMs ?? 0): void {
    this.outcomes.set(id, { id, text, outcome, durationMs });
  }
}

/** Starts the first testbed. Resolves with the starts of the others. */
async function startTestbeds(pool: TestbedPool, { jobs, patienceMs, note }: ShakeSettings): Promise<Promise<void>[]> {
  await pool.add();
  if (jobs === 1) return [];
  const { listens } = await pool.run({ settleMs: 300, patienceMs, lastStep: 0 });
  const wrapper = listens ? ownNetwork() : [];
  if (wrapper !== undefined) return Array.from({ length: jobs - 1 }, () => pool.add(wrapper));
  note('the operator listens on a port, and `unshare --net` does not work here, so plans run one at a time');
  return [];
}

/** Finds the bugs of an operator. After an abort it resolves with the results so far. Throws a UserError if it cannot run. */
export async function shake(settings: ShakeSettings): Promise<ShakeResult> {
  const { scenario, command, controllers, patienceMs, timeMs, signal, note } = settings;
  const beganMs = systemClock.monotonicMs();
  const pool = new TestbedPool({ scenario, command, controllers }, note);
  let search: Search | undefined;
  const searchAll = async (): Promise<void> => {
    const others = await startTestbeds(pool, settings);
    for (let { settleMs } = settings; ;) {
      const clean = (): Promise<Run> => pool.run({ settleMs, patienceMs });
      // two clusters show the fields in which clusters differ
      const runs = await Promise.all([clean(), others.length > 0 ? Promise.race(others).then(clean) : clean()]);
      search = new Search({ ...settings, settleMs }, pool, runs);
      try {
        return await search.run(others.length + 1, beganMs + timeMs);
      } catch (error) {
        if (!(error instanceof LateChange)) throw error;
        settleMs = Math.min(patienceMs[0], Math.ceil(error.pauseMs / 1000 + settleMs / 1000) * 1000);
        note(
          `the operator acts after a pause of ${seconds(error.pauseMs)}; starting again with --settle ${settleMs / 1000}s`,
        );
      }
    }
  };
  try {
    await Promise.race([searchAll(), new Promise((resolve) => signal.addEventListener('abort', resolve))]);
  } finally {
    await pool.close();
  }
  if (search === undefined) throw new UserError('interrupted before the first plan');
  const durationMs = Math.round(systemClock.monotonicMs() - beganMs);
  return { findings: [...search.findings.values()], plans: [...search.outcomes.values()], durationMs };
}
