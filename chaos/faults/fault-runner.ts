import { unlessAborted } from '../../base/abort.ts';
import { messageOf } from '../../base/message-of.ts';
import type { Run } from '../run.ts';
import { pause, secondsText, until } from '../waits.ts';
import { chooseVictims, isTimedAndHarmless } from './choose-victims.ts';
import { faultKindOf } from './fault-table.ts';
import { NotNowError, type Injected, type InjectionContext } from './injector.ts';
import type { FaultEntry, ScheduledFault } from './scheduled-fault.ts';
import { allPods, runningPods } from './pod-faults.ts';
import { isEvictableFrom } from './pod-moves.ts';
import type { FaultRecord } from './fault-record.ts';

export interface FaultRunnerOptions extends Pick<InjectionContext, 'load' | 'web'> {
  /** the entries that must occur for the run to be complete */
  readonly required: readonly FaultEntry[];
  /** aborting it ends the schedule and the active faults, but lets each `required` fault run in full once */
  readonly signal: AbortSignal;
  /** called when a fault's targets have recovered. Unless faults overlap, the next one waits for this callback */
  readonly afterFault?: (record: FaultRecord) => Promise<void>;
}

/** The time limit for each of the two waits before a fault: for replicas to recover, and for an available target. */
const recoveryMs = 20_000;
const attemptsMax = 3;
/** A fault that is cut shorter than this has tested nothing. */
const effectiveMsMin = 1000;
const againMs = 2000;

/** The main loop of a chaos run. Injects the scheduled faults one at a time, unless the schedule lets them overlap. */
export class FaultRunner {
  /** the scenario's entries whose fault has been injected at least once */
  readonly happened = new Set<FaultEntry>();
  /** why an entry's fault was last skipped */
  readonly skipped = new Map<FaultEntry, string>();
  readonly #records: FaultRecord[] = [];
  readonly #run: Run;
  readonly #options: FaultRunnerOptions;
  readonly #activeFaults = new Set<{
    scheduled: ScheduledFault;
    victims: readonly string[];
    begun: Omit<FaultRecord, 'toMs'>;
  }>();
  readonly #inFlight = new Set<Promise<void>>();
  readonly #recoveries: Promise<void>[] = [];
  /** when the time for faults ended */
  #overMs = Infinity;

  constructor(run: Run, options: FaultRunnerOptions) {
    this.#run = run;
    this.#options = options;
    options.signal.addEventListener('abort', () => (this.#overMs = run.nowMs()));
  }

  /** All faults so far, sorted by their start. Active faults are reported as ending now. */
  get records(): FaultRecord[] {
    const lasting = [...this.#activeFaults].map(({ begun }) => ({ ...begun, toMs: this.#run.nowMs() }));
    return [...this.#records, ...lasting].sort((a, b) => a.fromMs - b.fromMs);
  }

  /** The targets of the active faults. */
  get activeVictims(): string[] {
    return [...this.#activeFaults].flatMap(({ victims }) => victims);
  }

  /**
   * Runs the schedule. The first fault waits `warmUpMs`, unless it has a fixed start time.
   * A fault that would end after `untilMs` does not start.
   */
  async run(schedule: Iterable<ScheduledFault>, warmUpMs: number, untilMs: number): Promise<void> {
    const { signal } = this.#options;
    for (const scheduled of schedule) {
      const { atMs } = scheduled.entry;
      if (atMs === undefined && (!scheduled.overlaps || this.#inFlight.size > 1)) await Promise.all(this.#inFlight);
      const gapMs = scheduled.number === 1 ? warmUpMs : scheduled.gapMs;
      const waitMs = atMs === undefined ? gapMs : Math.max(0, atMs - this.#run.nowMs());
      if (this.#run.nowMs() + waitMs + scheduled.durationMs > untilMs) break;
      await pause(waitMs, signal);
      const victims = await this.#victims(scheduled);
      if (signal.aborted) break;
      if (typeof victims === 'string') {
        this.#skip(scheduled, victims);
        await pause(100, signal); // avoid a busy loop if the schedule has no gaps between its faults
        continue;
      }
      const attempt = this.#attempt(scheduled, victims).finally(() => this.#inFlight.delete(attempt));
      this.#inFlight.add(attempt);
      if (faultKindOf(scheduled.fault).alone) await attempt;
    }
    await Promise.all(this.#inFlight);
    await Promise.all(this.#recoveries);
  }

  /**
   * Returns the targets, or the reason why there are none. It waits a while for a target to become available, unless
   * the scenario is random and the fault names no target.
   */
  async #victims(scheduled: ScheduledFault): Promise<readonly string[] | string> {
    const { cluster, sampler, scenario } = this.#run;
    const { signal } = this.#options;
    const serves = (name: string): boolean => this.activeVictims.includes(name) || sampler.serves(name);
    // first let the replicas recover from earlier faults, because a cluster survives only the loss of a minority
    if (!isTimedAndHarmless(scheduled)) await until(() => cluster.names.every(serves), recoveryMs, signal);
    let victims: readonly string[] | string = 'the API does not list pods';
    const choose = async (): Promise<boolean> => {
      const running = await this.#candidates(scheduled);
      const facts = { replicas: cluster.names, leader: sampler.leader, running, lasting: [...this.#activeFaults] };
      victims = chooseVictims(scheduled, facts);
      return typeof victims !== 'string';
    };
    if (!scenario.isRandom) await until(async () => this.#activeFaults.size === 0 || choose(), Infinity, signal);
    // note the reason at once, because the run may end during this wait
    const chooseOrNote = async (): Promise<boolean> => {
      if (await choose()) return true;
      if (!signal.aborted) this.skipped.set(scheduled.entry, victims as string);
      return false;
    };
    await until(chooseOrNote, scenario.isRandom && scheduled.entry.target === undefined ? 0 : recoveryMs, signal);
    return victims;
  }

  async #candidates({ fault, entry }: ScheduledFault): Promise<readonly string[]> {
    const { cluster, client } = this.#run;
    const { hits } = faultKindOf(fault);
    if (hits === 'pods') return runningPods(client, entry);
    if (hits !== 'node') return cluster.names.filter((name) => cluster.isRunning(name));
    // prefer nodes with pods, because a fault on an empty node would test little
    const all = entry.target === undefined ? await allPods(client) : undefined;
    const busy = cluster.nodeNames.filter(
      (name) => !this.activeVictims.includes(name) && all?.some((pod) => isEvictableFrom(pod, name)),
    );
    return busy.length > 0 ? busy : cluster.nodeNames;
  }

  #skip({ fault, entry }: ScheduledFault, reason: string): void {
    this.skipped.set(entry, reason);
    this.#run.tell('fault', `${fault} left out: ${reason}`);
  }

  /**
   * Injects a fault. In a fixed (not random) scenario, retries a fault that cannot be injected right now, because the
   * run is incomplete unless each listed fault happens.
   */
  async #attempt(scheduled: ScheduledFault, victims: readonly string[], number = 1): Promise<void> {
    await this.#inject(scheduled, victims);
    const { signal } = this.#options;
    const isLeftOut = this.skipped.has(scheduled.entry) && !this.happened.has(scheduled.entry);
    if (!isLeftOut || this.#run.scenario.isRandom || number === attemptsMax) return;
    await pause(againMs, signal);
    const next = await this.#victims(scheduled);
    if (typeof next !== 'string' && !signal.aborted) await this.#attempt(scheduled, next, number + 1);
  }

  async #inject(scheduled: ScheduledFault, victims: readonly string[]): Promise<void> {
    const { cluster, client, sampler, nowMs, tell } = this.#run;
    const { required, afterFault, load, web } = this.#options;
    const { number, fault, entry, durationMs } = scheduled;
    // each required fault must run in full once, so its first occurrence ends early only if the run is interrupted
    const isFirst = !this.happened.has(entry);
    const isRequired = isFirst && required.includes(entry);
    const { signal } = isRequired ? this.#run : this.#options;
    const { inject, verb = fault } = faultKindOf(fault);
    const { leader } = sampler;
    const begun = { number, fault, victims, leaderHit: victims.includes(leader ?? ''), detail: '', fromMs: nowMs() };
    const lasting = { scheduled, victims, begun };
    this.#activeFaults.add(lasting);
    tell('fault', `${verb} ${victims.map((name) => (name === leader ? `${name} (leader)` : name)).join(', ')}`);
    let record: FaultRecord;
    try {
      const injected = await inject({ cluster, client, load, web, victims, scheduled, signal });
      this.happened.add(entry);
      begun.detail = injected.detail;
      await pause(durationMs - (nowMs() - begun.fromMs), signal);
      const lastedMs = nowMs() - begun.fromMs;
      const isCut = signal.aborted && lastedMs < durationMs;
      if (isCut && isFirst && this.#overMs - begun.fromMs < effectiveMsMin) this.happened.delete(entry);
      const cut = isCut && `${fault} was cut short after ${secondsText(lastedMs)} of ${secondsText(durationMs)}`;
      const lingered = await linger(injected, this.#run.signal);
      const note = [cut, lingered].filter(Boolean).join('; ') || undefined;
      if (note !== undefined) tell('fault', note);
      const problem = (await injected.heal()) ?? undefined;
      record = { ...begun, toMs: nowMs(), note, problem };
    } catch (error) {
      await cluster.recover(victims);
      if (error instanceof NotNowError) return this.#skip(scheduled, error.message);
      record = { ...begun, toMs: nowMs(), problem: `the fault could not be carried out: ${messageOf(error)}` };
    } finally {
      this.#activeFaults.delete(lasting);
    }
    this.#records.push(record);
    const returned = this.#reportEnd(record);
    this.#recoveries.push(returned);
    if (afterFault) await returned.then(() => afterFault(record));
  }

  /** Reports the end of a fault, after waiting until its targets work again. */
  async #reportEnd({ fault, victims, detail, problem }: FaultRecord): Promise<void> {
    const { cluster, tell } = this.#run;
    if (problem !== undefined) return tell('fault', `${fault} went wrong: ${problem}`);
    const replicas = victims.filter((name) => cluster.names.includes(name));
    const nodes = faultKindOf(fault).hits === 'node' ? victims : [];
    const isBack = replicas.length + nodes.length === 0 || (await this.#run.untilServing(replicas, nodes));
    const state = `${victims.join(', ')} ${victims.length === 1 ? 'is' : 'are'} ${isBack ? 'back' : 'not back yet'}`;
    tell('fault', faultKindOf(fault).verb === undefined && isBack ? `end of ${fault} (${detail})` : state);
  }
}

/** Prolongs a fault, unless the user has interrupted the run: then only a few seconds remain to heal the fault. */
async function linger(injected: Injected, interruption: AbortSignal): Promise<string | undefined> {
  if (injected.linger === undefined || interruption.aborted) return undefined;
  try {
    return await unlessAborted(injected.linger(), interruption);
  } catch (error) {
    if (interruption.aborted) return undefined;
    throw error;
  }
}
