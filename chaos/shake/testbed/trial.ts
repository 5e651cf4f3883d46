import { sleep, systemClock } from '../../../base/clock.ts';
import { grouped } from '../../../base/grouped.ts';
import { processStateOf } from '../../../base/system/process-table.ts';
import { UserError, messageOf } from '../../../base/user-error.ts';
import { differencesOf } from '../judge/reference.ts';
import type { Reference, StepRange } from '../judge/reference.ts';
import { idOf, isLock, namedOf, noNaming } from '../judge/state.ts';
import { unhealthy } from '../judge/unhealthy.ts';
import type { Difference, Fault, Run, StepOutcome } from '../run.ts';
import type { Step } from '../steps.ts';
import { Injector } from './faults.ts';
import { changesMax } from './history.ts';
import { listensOnFixedPort } from '../../cluster/process-tree.ts';
import { lastLines } from './operator.ts';
import { QuietTimer } from './quiet-timer.ts';
import type { Testbed } from './testbed.ts';
import { Traffic } from './traffic.ts';

export interface TrialOptions {
  /** absent in the first clean runs, which must be healthy instead */
  readonly reference?: Reference;
  /** in the order of their steps */
  readonly faults?: readonly Fault[];
  /** the quiet time after which a step is over, if its state is not the expected one */
  readonly settleMs: number;
  /** the quiet time for a state that seems wrong; the second one if a write has failed, since retries have long timers */
  readonly patienceMs: readonly [number, number];
  /** true if a mismatch needs that patience, too */
  readonly isPatient?: boolean;
  /** the run ends with this step. With a reference and without a fault, it waits there with patience for late changes */
  readonly lastStep?: number;
  /** the file for the recording of a mismatch */
  readonly recording?: string;
}

/** The quiet time that ends a step whose state is right. */
const shortMs = 150;
/** The quiet time after which an operator that has just started is taken to have all its watches. */
const startedMs = 1500;
/** The limit of the time until its first request, and of a step that never comes to rest. */
const stepMsMax = 60_000;
const restartDelayMs = 300;
const failuresMax = 3;
/** A lasting fault ends after so many changes, even if the operator does not rest. */
const lastingChangesMax = 100;

/** One run: the operator starts in a cluster with the setup, and the steps follow, each when all is at rest. */
export class Trial {
  readonly #testbed: Testbed;
  readonly #options: TrialOptions;
  readonly #traffic: Traffic;
  readonly #injector: Injector;
  readonly #revisions: number[] = [];
  #quiet: QuietTimer;
  /** counts starts and kills, so that a late restart can see that it is no longer wanted */
  #life = 0;
  #hasStarted = false;
  readonly #compared: StepRange[] = [];
  /** the resources that the operator watched at the end of the last step */
  #watched: readonly string[] = [];
  #reactionMs: number | undefined;
  /** the objects that the last step has deleted */
  #deleted: Step['objects'] = [];

  constructor(testbed: Testbed, options: TrialOptions) {
    const { proxy, history } = testbed;
    const traffic = new Traffic(history);
    this.#testbed = testbed;
    this.#options = options;
    this.#traffic = traffic;
    this.#quiet = this.#newQuietTimer();
    this.#injector = new Injector(options.faults ?? [], {
      proxy,
      history,
      traffic,
      naming: options.reference?.naming ?? noNaming,
      revisions: this.#revisions,
      kill: () => this.#kill(),
      start: () => this.#start(),
      note: (text) => testbed.note(text),
    });
  }

  async run(): Promise<Run> {
    const { history, operator, scenario } = this.#testbed;
    const { lastStep = scenario.steps.length, recording, reference, faults } = this.#options;
    const beganMs = systemClock.monotonicMs();
    await this.#testbed.reset();
    this.#connect();
    const steps: (StepOutcome | undefined)[] = [];
    let mismatch: Run['mismatch'];
    try {
      this.#start();
      for (let step = 0; step <= lastStep; step++) {
        const differences = await this.#step(step);
        this.#revisions.push(history.revision);
        steps.push(differences && this.#outcome());
        if (differences?.length) mismatch = { step, differences: [...(mismatch?.differences ?? []), ...differences] };
        if (mismatch && faults) break;
      }
      const listens = !reference && listensOnFixedPort(operator.pids);
      if (mismatch && recording) await this.#testbed.record(recording);
      const { writes, acts, created, locks, watches, oldLists } = this.#traffic;
      const kinds = reference ? new Map<string, string>() : await this.#testbed.kinds();
      const watched = [...kinds].flatMap(([resource, kind]) =>
        watches.has(resource) ? [{ resource, kind, allowsOld: oldLists.has(resource) }] : [],
      );
      const { injected } = this.#injector;
      const [electsLeader, durationMs] = [locks.size > 0, Math.round(systemClock.monotonicMs() - beganMs)];
      return { steps, writes, acts, created, watched, electsLeader, listens, injected, durationMs, mismatch };
    } finally {
      await this.#kill();
    }
  }

  #connect(): void {
    const [{ proxy }, traffic, injector] = [this.#testbed, this.#traffic, this.#injector];
    proxy.onRequest = (request) => {
      traffic.noteRequest(request);
      this.#hasStarted ||= traffic.hasAsked;
    };
    proxy.intercept = async (request, forward) => {
      const attempt = traffic.attemptOf(request);
      if (attempt === undefined) injector.beforeRead(request);
      else this.#reactionMs ??= this.#quiet.totalMs;
      const answer = await (attempt
        ? injector.write(attempt, () => traffic.write(request, attempt, forward))
        : forward());
      if (answer !== undefined) traffic.noteAnswer(request, answer, attempt);
      return answer;
    };
    this.#testbed.onExit = (how) => {
      this.#testbed.note(`the operator ${how}`);
      this.#restartLater().catch((error: unknown) => this.#testbed.note(messageOf(error)));
    };
  }

  #start(): void {
    this.#life++;
    this.#hasStarted = false;
    this.#traffic.forgetRequests();
    this.#quiet.restart();
    this.#testbed.note('the operator starts');
    this.#testbed.operator.start();
  }

  /** Kills the operator. Its locks go, as if their time had run out. */
  async #kill(): Promise<void> {
    const { operator, proxy, history } = this.#testbed;
    const { pids } = operator;
    this.#life++;
    this.#hasStarted = false;
    operator.kill();
    proxy.disconnect();
    while (proxy.underWay > 0 || pids.some((pid) => processStateOf(pid) !== 'gone')) await sleep(5);
    await history.catchUp();
    for (const [name, namespace] of this.#traffic.locks.values()) {
      for (const [key, object] of history.named(name, namespace)) if (isLock(object)) await history.remove(key);
    }
  }

  /** As a kubelet does. An operator that makes one pass and ends is one that polls. */
  async #restartLater(): Promise<void> {
    const hadStarted = this.#hasStarted;
    const killed = this.#kill();
    const life = this.#life;
    this.#hasStarted = hadStarted;
    await Promise.all([killed, sleep(restartDelayMs)]);
    if (life === this.#life) this.#testbed.operator.start();
  }

  /** Resolves with the differences at the step's end, or undefined if the fault goes on. */
  async #step(number: number): Promise<Difference[] | undefined> {
    const step = this.#testbed.scenario.steps[number - 1];
    const injector = this.#injector;
    this.#traffic.beginStep(number);
    this.#quiet = this.#newQuietTimer();
    this.#reactionMs = undefined;
    await injector.beforeStep(number);
    if (step !== undefined) {
      this.#testbed.note(`step ${step.name}`);
      const refusal = await this.#perform(step);
      if (refusal !== undefined && !this.#options.reference) throw this.#refusal(`${step.name} fails`, [refusal]);
      if (refusal !== undefined)
        return [{ symptom: step.name, text: `${step.name} fails: ${refusal}`, isFinal: false }];
    }
    if (injector.outlasts(number)) {
      await this.#until(() => this.#quiet.quietMs >= shortMs);
      return undefined;
    }
    this.#compared.push({ from: (this.#compared.at(-1)?.to ?? -1) + 1, to: number });
    let differences = await this.#settle();
    this.#watched = [...this.#testbed.proxy.watchedResources];
    while (differences.length === 0 && (await injector.afterStep(number))) differences = await this.#settle();
    return differences;
  }

  /** Resolves with the API's refusal, if it stays. A step may need the operator, for its webhooks, finalizers or objects. */
  async #perform(step: Step): Promise<string | undefined> {
    const { history } = this.#testbed;
    const exists = ({ kind, metadata }: Step['objects'][number]): boolean =>
      ['', metadata.namespace ?? 'default'].some((namespace) =>
        history.named(metadata.name, namespace).some(([, object]) => object.kind === kind),
      );
    // like `kubectl delete`, a user waits until the object is gone
    const isHeldUp = this.#deleted.some(exists) || (step.action !== 'apply' && !step.objects.every(exists));
    if (isHeldUp && this.#injector.isLasting) await this.#endFault();
    this.#deleted = step.action === 'delete' ? step.objects : [];
    for (let tries = 1; ; tries++) {
      const refusal = await this.#testbed.perform(step).then(() => undefined, messageOf);
      this.#quiet.restart();
      if (refusal === undefined || tries === 4) return refusal;
      await this.#endFault();
    }
  }

  async #endFault(): Promise<void> {
    await this.#injector.end();
    this.#quiet.restart();
    await this.#until(() => this.#isUp() && this.#quiet.quietMs >= startedMs);
  }

  /** True if the operator has all watches that it had before, or if it seems to need no more. */
  #isUp(): boolean {
    const open = this.#testbed.proxy.watchedResources;
    const hasAll = this.#traffic.step === 0 ? open.size > 0 : this.#watched.every((resource) => open.has(resource));
    return this.#hasStarted && (hasAll || this.#quiet.quietMs >= startedMs);
  }

  /** Resolves with false if the step has taken too long. */
  async #until(isDone: () => boolean): Promise<boolean> {
    const { operator, history } = this.#testbed;
    const { reference, patienceMs } = this.#options;
    const untilMs = this.#quiet.totalMs + stepMsMax + patienceMs[1];
    while (this.#quiet.totalMs < untilMs && history.changes.length < changesMax) {
      await this.#quiet.tick();
      const { failures } = operator;
      if (!reference && failures.length >= failuresMax) throw this.#refusal(`the operator ${failures[0]}`);
      if (!reference && !this.#hasStarted && this.#quiet.quietMs > patienceMs[0]) {
        const { lastRequest } = this.#traffic;
        throw this.#refusal(
          lastRequest === undefined
            ? 'the operator asks the API for nothing; it must use the file that KUBECONFIG names'
            : `the operator does not begin its work; its last request is ${lastRequest}`,
        );
      }
      if (isDone()) return true;
    }
    return false;
  }

  async #settle(): Promise<Difference[]> {
    const { reference, faults: [fault] = [], settleMs, patienceMs, isPatient, lastStep } = this.#options;
    if (reference === undefined) return this.#settleClean();
    const [{ history }, traffic, injector, quiet] = [this.#testbed, this.#traffic, this.#injector, this.#quiet];
    const quickMs = Math.min(settleMs, shortMs + 1.5 * reference.reactionMs);
    const isWaitingForLate = fault === undefined && traffic.step === lastStep;
    let judged = { changes: -1, differences: [] as Difference[] };
    const differences = (): Difference[] => {
      const changes = history.changes.length;
      if (judged.changes !== changes)
        judged = { changes, differences: differencesOf(reference, this.#compared, history.objects, traffic) };
      return judged.differences;
    };
    const isAtRest = (): boolean => {
      if (quiet.quietMs < quickMs) return false;
      const longMs =
        isPatient || isWaitingForLate ? patienceMs[traffic.failedWrites.size > 0 && fault ? 1 : 0] : settleMs;
      if (quiet.quietMs >= Math.max(longMs, settleMs)) return true;
      if (isWaitingForLate || !this.#isUp()) return false;
      return (
        differences().length === 0 || (differences()[0]!.isFinal && quiet.quietMs >= Math.min(settleMs, startedMs))
      );
    };
    for (;;) {
      const changesLimit = history.changes.length + lastingChangesMax;
      const isFaultOver = (): boolean =>
        history.changes.length > changesLimit ||
        (injector.keepsDown ? quiet.quietMs >= shortMs : quiet.quietMs >= 2 * quickMs && this.#isUp());
      const hasRested = await this.#until(() => (injector.isLasting ? isFaultOver() : isAtRest()));
      if (!injector.isLasting) return hasRested ? differences() : [this.#neverRests()];
      await injector.end();
      quiet.restart();
    }
  }

  /** Waits for the end of a step of the reference. Throws if it is unhealthy. */
  async #settleClean(): Promise<Difference[]> {
    const [{ history, scenario }, traffic, quiet] = [this.#testbed, this.#traffic, this.#quiet];
    const { settleMs, patienceMs, lastStep } = this.#options;
    const problems = (): string[] => {
      const isLast = traffic.step === scenario.steps.length && lastStep === undefined;
      const isIdle = isLast && traffic.writes.length === 0;
      const refused = traffic.refusals.map((text) => `the API refuses its request ${text}`);
      return [
        ...refused,
        ...unhealthy(history.objects),
        ...(isIdle ? ['the operator changes nothing in any step'] : []),
      ];
    };
    const hasRested = await this.#until(() => {
      const isWatching = this.#testbed.proxy.watchedResources.size > 0;
      const usualMs = traffic.step === 0 && isWatching ? Math.min(startedMs, settleMs) : settleMs;
      if (!this.#hasStarted || quiet.quietMs < usualMs) return false;
      // waiting brings no rights
      if (traffic.refusals.some((text) => /: 403 .* cannot /.test(text))) return true;
      // an operator that polls may not have looked yet
      return quiet.quietMs >= patienceMs[0] || ((isWatching || traffic.hasAsked) && problems().length === 0);
    });
    const found = hasRested ? problems() : [this.#neverRests().text];
    const where = traffic.step === 0 ? "the operator's start" : scenario.steps[traffic.step - 1]?.name;
    if (found.length > 0) throw this.#refusal(`the state after ${where} cannot serve as a reference`, found);
    return [];
  }

  #neverRests(): Difference {
    const { before, after } = this.#testbed.history.changes.at(-1) ?? {};
    const id = idOf(namedOf(after ?? before ?? {}), this.#options.reference?.naming);
    return { symptom: 'no rest', text: `the cluster never comes to rest; its last change is to ${id}`, isFinal: true };
  }

  #refusal(what: string, reasons: readonly string[] = []): UserError {
    const output = lastLines(this.#testbed.operator.log, 12);
    const lines = [
      ...reasons.slice(0, 8),
      ...(output.length > 0 ? ['its last output:', ...output.map((line) => `  ${line}`)] : []),
    ];
    return new UserError([`without any fault, ${what}`, ...lines].join('\n  '));
  }

  #outcome(): StepOutcome {
    const { step } = this.#traffic;
    const byKind = grouped(this.#traffic.changesOf(step), ({ before, after }) => (after ?? before)?.kind ?? '');
    const turns = Object.fromEntries(
      [...byKind].map(([kind, all]) => [kind, all.filter(({ isTurn }) => isTurn).length]),
    );
    const { restless, pauseMs } = this.#quiet;
    const objects = this.#options.faults ? [] : this.#testbed.history.objects;
    return { objects, restless, turns, pauseMs, reactionMs: step === 0 ? 0 : (this.#reactionMs ?? 0) };
  }

  #newQuietTimer(): QuietTimer {
    return new QuietTimer(this.#testbed.history, this.#traffic, (withCluster) => this.#testbed.isBusy(withCluster));
  }
}
