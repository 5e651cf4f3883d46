import { asError } from '../../base/message-of.ts';
import type { EtcdMemberOptions } from '../../store/etcd/options/member-options.ts';
import { checkHistory } from '../../check/index.ts';
import type { MemberState } from '../../check/history.ts';
import { CannotDrainError } from '../simulator/microtasks.ts';
import { createSimulator } from '../simulator/simulator.ts';
import type { SimFailure, Simulator, TraceSink } from '../simulator/types.ts';
import { FaultEnv } from './fault-env.ts';
import { checkLastingFaults } from './lasting-faults.ts';
import { checkConvergence, checkLeases, checkLiveness, livenessBounds } from './liveness.ts';
import { Nemesis } from './nemesis.ts';
import { Recorder } from './recorder.ts';
import type { RunConfig } from './run-config.ts';
import type { ScheduledFault } from './schedule.ts';
import { RunStats, type Counts } from './stats.ts';
import { WatcherClient } from './watcher.ts';
import { WorkloadClient } from './workload.ts';

/** A failed check. The first violation of a run probably caused the later ones. */
export interface RunViolation {
  /** 'invariant', 'member-failed', 'unhandled', 'check', 'liveness', or a checker's name */
  readonly kind: string;
  readonly timeMs: number;
  readonly text: string;
}

export interface RunResult {
  readonly seed: number;
  readonly violations: readonly RunViolation[];
  readonly simMs: number;
  readonly events: number;
  readonly counts: Counts;
  /** the run's counters (events, messages, revision and so on), joined; identical runs have the same fingerprint */
  readonly fingerprint: string;
  /** the scheduled faults that found a target and were injected */
  readonly happened: readonly ScheduledFault[];
}

/**
 * Histories with more operations than this skip the full linearizability search. Only every tenth seed has a high
 * limit, because the search makes a run 50% slower, and revisions already determine the order of nearly all operations.
 */
const searchOperationsMax = (seed: number): number => (seed % 10 === 0 ? 2_000 : 150);
const answerMaxUnits = 30_000_000;
const messageTypesCounted: ReadonlySet<string> = new Set(['snap', 'timeout-now']);

/** Runs one seed and all checkers. Call it from a macro task: see simulator/microtasks.ts. */
export function runSeed(config: RunConfig, trace?: TraceSink): RunResult {
  const run = new Run(config, trace);
  run.guarded(() => run.run());
  return run.result();
}

const memberOptions = (config: RunConfig): Partial<EtcdMemberOptions> => {
  const { heartbeatMs, electionMs, snapshotCount, catchUpEntries, storeSyncMs, strictReconfigCheck } = config;
  const limits = { watchProgressMs: 5000, maxRequestBytes: 256 * 1024, stepKeys: config.stepKeys };
  return { heartbeatMs, electionMs, snapshotCount, catchUpEntries, storeSyncMs, strictReconfigCheck, ...limits };
};

class Run {
  readonly #config: RunConfig;
  readonly #sim: Simulator;
  readonly #stats = new RunStats();
  readonly #recorder: Recorder;
  readonly #env: FaultEnv;
  readonly #nemesis: Nemesis;
  readonly #clients: readonly WorkloadClient[];
  readonly #watchers: readonly WatcherClient[];
  readonly #violations: RunViolation[] = [];
  #faultsEndedAt = 0;

  constructor(config: RunConfig, trace: TraceSink | undefined) {
    this.#config = config;
    const { seed, members } = config;
    this.#sim = createSimulator({
      seed,
      members,
      member: memberOptions(config),
      segmentBytes: config.segmentBytes,
      ...(trace && { trace }),
      decorate: {
        platform: (platform, place) => this.#recorder.tap(platform, place),
        message: (message) => {
          if (messageTypesCounted.has(message.type)) this.#stats.add(`messages ${message.type}`);
          if (message.type === 'snap') this.#env.snapshotOffered(message.to);
          return message;
        },
      },
    });
    const sim = this.#sim;
    this.#recorder = new Recorder(
      () => sim.nowUs,
      (place, error) => sim.fail({ kind: 'check', timeMs: sim.nowMs, place, error }),
    );
    const names = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${prefix}${i}`);
    const clientNames = [...names('c', config.clients), ...names('w', config.watchers)];
    this.#env = new FaultEnv(sim, this.#stats, clientNames);
    this.#nemesis = new Nemesis(this.#env);
    const parts = { sim, recorder: this.#recorder, stats: this.#stats, places: () => this.#env.members };
    this.#clients = Array.from({ length: config.clients }, (_, i) => new WorkloadClient(parts, config, i));
    this.#watchers = Array.from({ length: config.watchers }, (_, i) => new WatcherClient(parts, i));
  }

  run(): void {
    const sim = this.#sim;
    const config = this.#config;
    sim.cluster.startAll();
    for (const client of this.#clients) this.#spawn(client.run());
    const knownRevision = (): number => Math.max(1, ...this.#clients.map((client) => client.knownRevision));
    for (const watcher of this.#watchers) this.#spawn(watcher.run(knownRevision));
    this.#nemesis.start(config.schedule);
    if (!sim.runFor(config.safetyMs)) return;
    this.#nemesis.stop();
    this.#faultsEndedAt = this.#recorder.time();
    this.#runLivenessPhase();
  }

  /**
   * Runs an action. An exception from the code under test is recorded as a violation, and does not crash the simulator.
   */
  guarded(action: () => void): void {
    try {
      action();
    } catch (error) {
      if (error instanceof CannotDrainError) throw error;
      this.#unhandled(error);
    }
  }

  result(): RunResult {
    const sim = this.#sim;
    for (const failure of sim.failures) this.#violations.push(violationOf(failure));
    this.#checkHistory();
    this.#count();
    const { lastRevision } = this.#recorder;
    return {
      seed: this.#config.seed,
      violations: this.#violations,
      simMs: sim.nowMs,
      events: sim.eventsRun,
      counts: this.#stats.counts,
      fingerprint: [sim.eventsRun, sim.network.messagesSent, this.#recorder.time(), lastRevision].join('-'),
      happened: this.#nemesis.happened,
    };
  }

  #runLivenessPhase(): void {
    const sim = this.#sim;
    const bounds = livenessBounds(this.#config.electionMs);
    const since = 'the faults had ended';
    const parts = { sim, env: this.#env, clients: this.#clients, watchers: this.#watchers, bounds, since };
    for (const client of this.#clients) client.probe();
    for (const watcher of this.#watchers) watcher.steady();
    if (!checkLiveness(parts) || !checkLastingFaults(parts, this.#config)) return;
    const leftMs = this.#config.totalMs - sim.nowMs;
    if (leftMs > 0 && !sim.runFor(leftMs)) return;
    if (!checkLiveness(parts)) return;
    for (const client of this.#clients) client.stop();
    if (checkLeases(parts)) checkConvergence(parts);
  }

  /** Starts a task of the workload. If it rejects, the run fails with an 'unhandled' violation. */
  #spawn(task: Promise<void>): void {
    task.catch((error: unknown) => this.#unhandled(error));
  }

  #unhandled(error: unknown): void {
    this.#sim.fail({ kind: 'unhandled', timeMs: this.#sim.nowMs, error: asError(error) });
  }

  #checkHistory(): void {
    const { clockDriftMax } = this.#config;
    const finished = this.#sim.failures.length === 0;
    const history = this.#recorder.history(finished ? this.#states() : [], 1 + clockDriftMax, this.#faultsEndedAt);
    const report = checkHistory(history, {
      searchOperationsMax: searchOperationsMax(this.#config.seed),
      ...(finished && { liveness: { recoveryMax: answerMaxUnits } }),
    });
    for (const { checker, text } of report.violations) {
      this.#violations.push({ kind: checker, timeMs: this.#sim.nowMs, text });
    }
  }

  #states(): MemberState[] {
    return this.#env.members.flatMap(({ place, name }) => {
      const state = this.#sim.cluster.stateOf(place);
      return state === undefined ? [] : [{ member: name, ...state }];
    });
  }

  #count(): void {
    const { cluster, network } = this.#sim;
    const stats = this.#stats;
    const terms = cluster.members.map(({ view }) => view?.term ?? 0);
    stats.add('terms', Math.max(0, ...terms));
    stats.add('messages sent', network.messagesSent);
    stats.add('revisions', this.#recorder.lastRevision);
    stats.add('leases ended', this.#recorder.revisions.filter(({ leaseEnd }) => leaseEnd !== undefined).length);
    stats.add(
      'member starts',
      cluster.members.reduce((sum, { starts }) => sum + starts, 0),
    );
    stats.add('events', this.#sim.eventsRun);
    stats.add('simulated seconds', Math.round(this.#sim.nowMs / 1000));
  }
}

const violationOf = ({ kind, timeMs, place, error }: SimFailure): RunViolation => ({
  kind,
  timeMs,
  text: `${place === undefined ? '' : `member n${place}: `}${error.stack ?? error.message}`,
});
