import { sleep, systemClock } from '../../../base/clock.ts';
import { processStateOf } from '../../../base/system/process-table.ts';
import { UserError, messageOf } from '../../../base/user-error.ts';
import type { KubeObject } from '../../../client/types.ts';
import { answerToExec, answerToRequest } from '../answers.ts';
import { missedGoals } from '../judge/goal.ts';
import type { Ignored } from '../judge/ignored.ts';
import { differencesOf, type Reference, type StepRange } from '../judge/reference.ts';
import { idOf, isLock, namedOf, noNaming } from '../judge/state.ts';
import { isCleanStepOver, isFaultOver, isStepOver, quietMsMin, startUpMs } from '../judge/step-end.ts';
import type { StepFacts, Timing } from '../judge/step-end.ts';
import { unhealthy } from '../judge/unhealthy.ts';
import type { Difference, Fault, Run, StepOutcome } from '../run.ts';
import type { Step } from '../steps.ts';
import { Injector } from './faults.ts';
import { changesMax } from './history.ts';
import { listensOnFixedPort } from '../../cluster/process-tree.ts';
import { errorLines, lastLines } from './operator.ts';
import { QuietTimer } from './quiet-timer.ts';
import type { Testbed } from './testbed.ts';
import { Traffic } from './traffic.ts';

export interface ExperimentOptions {
  /** the expected results, from clean (fault-free) runs. Absent in those runs, which only check for a healthy state */
  readonly reference?: Reference;
  /** the faults to inject, ordered by the step in which they occur */
  readonly faults?: readonly Fault[];
  readonly timing: Timing;
  /** the fields to ignore in a run without a reference. Other runs use `reference.ignored` */
  readonly ignored?: readonly Ignored[];
  /** true if this run rechecks a mismatch. The state gets `timeoutMs` or `retryTimeoutMs` to heal, not `settleMs` */
  readonly isRepetition?: boolean;
  /** the last step to run. After this step, a run with a reference but no fault waits for late changes */
  readonly lastStep?: number;
  /** the file to which a recording is written if the run finds a mismatch */
  readonly recording?: string;
}

/** A step must settle within this time plus its longest wait, `settleMs` or `retryTimeoutMs`. */
const stepMsMax = 60_000;
const restartDelayMs = 300;
const failuresMax = 3;

/**
 * One run of a scenario. It starts the operator in a cluster that has the setup objects, and then performs each step
 * once the previous one has settled.
 */
export class Experiment {
  readonly #testbed: Testbed;
  readonly #options: ExperimentOptions;
  readonly #traffic: Traffic;
  readonly #injector: Injector;
  readonly #revisions: number[] = [];
  #quiet: QuietTimer;
  /** counts the operator's starts and kills. A delayed restart is skipped if this number has changed meanwhile */
  #life = 0;
  #hasStarted = false;
  /** the objects at the end of each step of a clean run */
  readonly #states: KubeObject[][] = [];
  readonly #compared: StepRange[] = [];
  /** the resources that the operator watched at the end of the previous step */
  #watched: readonly string[] = [];
  #reactionMs: number | undefined;
  /** the objects that the previous step deleted */
  #deleted: Step['objects'] = [];

  constructor(testbed: Testbed, options: ExperimentOptions) {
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
      if (mismatch && recording) await this.#testbed.record(recording, this.#traffic.deleters(scenario.steps));
      const { writes, acts, created, locks, watches, oldLists } = this.#traffic;
      const kinds = reference ? new Map<string, string>() : await this.#testbed.kinds();
      const watched = [...kinds].flatMap(([resource, kind]) =>
        watches.has(resource) ? [{ resource, kind, allowsOld: oldLists.has(resource) }] : [],
      );
      return {
        steps,
        writes,
        acts,
        created,
        watched,
        failedRequests: [...this.#traffic.failedRequests],
        errorLines: reference ? [] : errorLines(operator.log),
        electsLeader: locks.size > 0,
        listens,
        injected: this.#injector.injected,
        durationMs: Math.round(systemClock.monotonicMs() - beganMs),
        mismatch,
      };
    } finally {
      await this.#kill();
    }
  }

  #connect(): void {
    const { proxy, scenario } = this.#testbed;
    const traffic = this.#traffic;
    const injector = this.#injector;
    proxy.onRefusedStream = (verb, path, code) => traffic.noteFailure(`${verb} ${path}: ${code}`);
    proxy.answerExec = (pod, command) => {
      const answer = answerToExec(scenario.answers, traffic.step, pod, command);
      this.#testbed.operator.note(`exec in ${pod} gets ${answer ? 'a canned' : 'an empty'} answer: ${command}`);
      return answer;
    };
    this.#testbed.answerRequest = (request) => {
      const { method, pod, port, path } = request;
      const answer = answerToRequest(scenario.answers, traffic.step, request);
      if (answer === undefined) traffic.noteFailure(`${method} ${pod}:${port}${path}: 404, no canned answer matches`);
      return answer;
    };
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

  /** Kills the operator, and deletes its leader election locks, as if they had expired. */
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

  /** Restarts the operator, as a kubelet would. An exit after each reconcile pass counts as polling. */
  async #restartLater(): Promise<void> {
    const hadStarted = this.#hasStarted;
    const killed = this.#kill();
    const life = this.#life;
    this.#hasStarted = hadStarted;
    await Promise.all([killed, sleep(restartDelayMs)]);
    if (life === this.#life) this.#testbed.operator.start();
  }

  /** Runs a step. Resolves with the differences from the reference, or undefined if the fault outlasts the step. */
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
      await this.#until(() => this.#quiet.quietMs >= quietMsMin);
      return undefined;
    }
    this.#compared.push({ from: (this.#compared.at(-1)?.to ?? -1) + 1, to: number });
    let differences = await this.#settle();
    this.#watched = [...this.#testbed.proxy.watchedResources];
    while (differences.length === 0 && (await injector.afterStep(number))) differences = await this.#settle();
    return differences;
  }

  /**
   * Performs a step, and resolves with the API's error if four attempts fail. Retries are needed because a step may
   * depend on the operator's webhooks, finalizers or objects.
   */
  async #perform(step: Step): Promise<string | undefined> {
    const { history } = this.#testbed;
    const exists = ({ kind, metadata }: Step['objects'][number]): boolean =>
      ['', metadata.namespace ?? 'default'].some((namespace) =>
        history.named(metadata.name, namespace).some(([, object]) => object.kind === kind),
      );
    if (!this.#options.reference && step.action === 'delete' && !step.objects.some(exists))
      return 'it deletes nothing, because none of its objects exists';
    // end an active fault first if the previous step's deletion is unfinished, or this step's target is still missing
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
    await this.#until(() => this.#isUp() && this.#quiet.quietMs >= startUpMs);
  }

  /** True if the operator has reopened all its earlier watches, or has been quiet for `startUpMs`. */
  #isUp(): boolean {
    const open = this.#testbed.proxy.watchedResources;
    const hasAll = this.#traffic.step === 0 ? open.size > 0 : this.#watched.every((resource) => open.has(resource));
    return this.#hasStarted && (hasAll || this.#quiet.quietMs >= startUpMs);
  }

  /** Waits until `isDone` returns true. Resolves with false if the step takes too long. */
  async #until(isDone: () => boolean): Promise<boolean> {
    const { operator, history } = this.#testbed;
    const { reference, timing } = this.#options;
    const untilMs = this.#quiet.totalMs + stepMsMax + Math.max(timing.settleMs, timing.retryTimeoutMs);
    while (this.#quiet.totalMs < untilMs && history.changes.length < changesMax) {
      await this.#quiet.tick();
      const { failures } = operator;
      if (!reference && failures.length >= failuresMax) throw this.#refusal(`the operator ${failures[0]}`);
      if (!reference && !this.#hasStarted && this.#quiet.quietMs > timing.timeoutMs) {
        const { lastRequest } = this.#traffic;
        throw this.#refusal(
          lastRequest === undefined
            ? 'the operator sends no request to the API; it must use the file that KUBECONFIG names'
            : `the operator does not begin its work; its last request is ${lastRequest}`,
        );
      }
      if (isDone()) return true;
    }
    return false;
  }

  /** Waits until the step's fault is over and the cluster has settled. Returns the differences from the reference. */
  async #settle(): Promise<Difference[]> {
    const { reference, faults, timing, isRepetition, lastStep } = this.#options;
    if (reference === undefined) return this.#settleClean();
    const { history } = this.#testbed;
    const injector = this.#injector;
    const isObserving = faults === undefined && this.#traffic.step === lastStep;
    const purpose = isObserving ? 'observe' : isRepetition ? 'confirm' : 'search';
    const differences = this.#differencesFrom(reference);
    const state: StepFacts['state'] = () => {
      const [first] = differences();
      if (first === undefined) return 'right';
      return first.isFinal ? 'damaged' : 'wrong';
    };
    for (;;) {
      const changesBefore = history.changes.length;
      const hasSettled = await this.#until(() => {
        const facts = { quietMs: this.#quiet.quietMs, reactionMs: reference.reactionMs, isUp: this.#isUp() };
        const changes = history.changes.length - changesBefore;
        if (injector.isLasting) return isFaultOver({ ...facts, keepsDown: injector.keepsDown, changes }, timing);
        const awaitsRetry = faults !== undefined && this.#traffic.failedWrites.size > 0;
        return isStepOver({ ...facts, purpose, awaitsRetry, state }, timing);
      });
      if (!injector.isLasting) return hasSettled ? differences() : [this.#neverSettles()];
      await injector.end();
      this.#quiet.restart();
    }
  }

  /**
   * Returns a function that compares the current state with the reference, and caches the result until the next change.
   */
  #differencesFrom(reference: Reference): () => Difference[] {
    const { history } = this.#testbed;
    let comparedChanges = -1;
    let differences: Difference[] = [];
    return () => {
      if (comparedChanges !== history.changes.length)
        differences = differencesOf(reference, this.#compared, history.objects, this.#traffic);
      comparedChanges = history.changes.length;
      return differences;
    };
  }

  /**
   * Waits for the end of a step in a clean run that becomes the reference. Throws if the state is unhealthy, or, after
   * the last step, if a custom resource of the scenario has never been ready.
   */
  async #settleClean(): Promise<Difference[]> {
    const { history, scenario, proxy } = this.#testbed;
    const { timing, lastStep, ignored = [] } = this.#options;
    const traffic = this.#traffic;
    const { step } = traffic;
    const isLast = step === scenario.steps.length && lastStep === undefined;
    const problems = (): string[] => [
      ...traffic.refusals.map((text) => `the API refuses the request ${text}`),
      ...unhealthy(history.objects),
      ...(isLast && traffic.writes.length === 0 ? ['the operator changes nothing in any step'] : []),
    ];
    const missed = (): string[] => missedGoals(scenario.steps, [...this.#states, history.objects], ignored);
    const hasSettled = await this.#until(() => {
      const facts = {
        step,
        quietMs: this.#quiet.quietMs,
        hasStarted: this.#hasStarted,
        isWatching: proxy.watchedResources.size > 0,
        hasPolled: traffic.hasAsked,
        isForbidden: traffic.refusals.some((text) => /: 403 .* cannot /.test(text)),
        isHealthy: () => problems().length === 0 && missed().length === 0,
      };
      return isCleanStepOver(facts, timing);
    });
    const found = hasSettled ? problems() : [this.#neverSettles().text];
    const where = step === 0 ? "the operator's start" : scenario.steps[step - 1]?.name;
    if (found.length > 0) throw this.#refusal(`the state after ${where} cannot serve as a reference`, found);
    if (isLast && missed().length > 0) {
      const advice =
        'if the operator calls its pods, add their responses to answers.yaml; if the unready state is intended, pass the field to --ignore';
      throw this.#refusal('the steps never reach their goal', [...missed().slice(0, 5), advice]);
    }
    this.#states.push(history.objects);
    return [];
  }

  #neverSettles(): Difference {
    const { before, after } = this.#testbed.history.changes.at(-1) ?? {};
    const id = idOf(namedOf(after ?? before ?? {}), this.#options.reference?.naming);
    return { symptom: 'no rest', text: `the cluster never settles; its last change is to ${id}`, isFinal: true };
  }

  #refusal(what: string, reasons: readonly string[] = []): UserError {
    const failed = [...this.#traffic.failedRequests].filter((text) => !reasons.some((one) => one.includes(text)));
    const output = lastLines(this.#testbed.operator.log, 12);
    const lines = [
      ...reasons.slice(0, 8),
      ...failed.slice(0, 5).map((text) => `a request fails: ${text}`),
      ...(output.length > 0 ? ["the operator's last output:", ...output.map((line) => `  ${line}`)] : []),
    ];
    return new UserError([`without any fault, ${what}`, ...lines].join('\n  '));
  }

  #outcome(): StepOutcome {
    const { step } = this.#traffic;
    const byKind = Map.groupBy(this.#traffic.changesOf(step), ({ before, after }) => (after ?? before)?.kind ?? '');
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
