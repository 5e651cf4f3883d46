import { cpus } from 'node:os';
import { linkedAbort, unlessAborted, untilAborted } from '../base/abort.ts';
import { rfc3339, systemClock } from '../base/clock.ts';
import { seededRandom } from '../base/random.ts';
import { shellQuote } from '../base/text/shell-quote.ts';
import { messageOf } from '../base/user-error.ts';
import { version } from '../base/version.ts';
import { saveRecording } from '../library/testkit/save-recording.ts';
import type { History } from '../check/history.ts';
import { findLeakedResources } from './judge/leaked-resources.ts';
import type { ChaosCluster } from './cluster/chaos-cluster.ts';
import { followReadiness } from './cluster/follow-readiness.ts';
import { prepare } from './parts/prepare.ts';
import { FaultRunner } from './faults/fault-runner.ts';
import type { FaultRecord } from './faults/fault-record.ts';
import { violation } from './judge/violation.ts';
import { ClientLoad, type ClientOptions } from './parts/client-load.ts';
import { startCommand } from './parts/command-load.ts';
import { WebLoad } from './load/web-load.ts';
import { checkOf, type Check, type ChaosResult } from './report/run-result.ts';
import { checkFaultsHappened, judge } from './report/verdict.ts';
import { Run, type Part, type RunEnvironment } from './run.ts';
import { coolDownMs, drawSchedule, warmUpMs } from './scenario/schedule.ts';
import { hasFaultOf, requiredFaults, type Scenario } from './scenario/scenario.ts';
import { pause, secondsText } from './waits.ts';

export interface ChaosOptions extends RunEnvironment {
  /** the scenario, reduced to the faults that the cluster supports */
  readonly scenario: Scenario;
  readonly seed: number;
  /** how long to inject faults; Infinity for no limit. The user's command always runs until it exits */
  readonly durationMs: number;
  /** the user's command that generates load; empty if our own `clients` generate it, or if the run has no load */
  readonly command: readonly string[];
  readonly clients?: ClientOptions;
  /** the command line that repeats the run */
  readonly repeat: string;
  readonly recordingFile: () => string;
}

export interface ChaosOutcome {
  readonly result: ChaosResult;
  /** all requests that our own clients sent, with their outcomes */
  readonly history?: History;
}

/** How long we wait for the user's cluster to recover after the run has been interrupted. */
const healWithinMs = 5000;
const stopWithinMs = 5000;
const closeWithinMs = 2000;
const waitingNoteMs = 5000;

/** One run: first the set-up, then the faults while the load runs, then the checks. */
class ChaosRun {
  clients: ClientLoad | undefined;
  web: WebLoad | undefined;
  exitCode: number | undefined;
  readonly checks: Check[] = [];
  readonly run: Run;
  readonly #options: ChaosOptions;
  readonly #parts: Part[] = [];
  #runner: FaultRunner | undefined;

  constructor(options: ChaosOptions, cluster: ChaosCluster) {
    this.#options = options;
    this.run = new Run(options.scenario, cluster, options);
  }

  get faults(): FaultRecord[] {
    return this.#runner?.records ?? [];
  }

  /** Runs the set-up, the faults and the checks. Rejects promptly if the user interrupts the run. */
  async perform(): Promise<void> {
    const { signal, sampler, client, tell } = this.run;
    sampler.start();
    try {
      await unlessAborted(this.#prepare(), signal);
    } catch (error) {
      signal.throwIfAborted();
      this.checks.push({ name: 'the set-up succeeds', outcome: 'not tried', problems: [messageOf(error)] });
      return;
    }
    this.run.begin(this.clients?.load.activity.nowMs() ?? 0);
    const readiness = followReadiness(client, (text) => tell('workload', text));
    await this.#injectFaults().finally(() => void readiness.stop());
    signal.throwIfAborted();
    const { faults } = this;
    this.checks.push(...(await unlessAborted(Promise.all(this.#parts.map((part) => part.finish(faults))), signal)));
  }

  /** Closes the connections with a short timeout, so that an unhealthy cluster does not delay the result. */
  async close(): Promise<void> {
    const closed = Promise.allSettled([...this.#parts.map(async (part) => part.close?.()), this.run.sampler.stop()]);
    await Promise.race([closed, pause(closeWithinMs)]);
  }

  async #prepare(): Promise<void> {
    const { scenario, clients, seed } = this.#options;
    const { cluster } = this.run;
    if (!(await this.run.untilServing())) throw new Error('the cluster is unhealthy even before the first fault');
    // a node fault has no effect without pods, so deploy our own pods if the scenario has no set-up
    const needsPods = clients !== undefined && hasFaultOf(scenario, 'node') && scenario.setUp.length === 0;
    if (needsPods && cluster.nodeNames.length > 1 && cluster.layout.config.nodes.runtime === 'oci')
      this.web = await WebLoad.start(cluster.layout.kubeconfig);
    await prepare(this.run, this.#parts);
    if (clients === undefined) return;
    this.clients = await ClientLoad.start(this.run, clients, seed, this.web);
    this.#parts.push(this.clients);
  }

  async #injectFaults(): Promise<void> {
    const { scenario, seed, durationMs, command, signal, progress } = this.#options;
    const { controller: over } = linkedAbort([signal]);
    const followers = this.#parts.filter((part) => part.afterFault !== undefined);
    const afterFault = async (record: FaultRecord): Promise<void> => {
      for (const part of followers) if (!signal.aborted) await part.afterFault?.(record);
    };
    const context = { load: this.clients?.load, web: this.web, required: requiredFaults(scenario) };
    const runner = new FaultRunner(this.run, { ...context, signal: over.signal, ...(followers[0] && { afterFault }) });
    this.#runner = runner;
    const schedule = drawSchedule(scenario, this.run.cluster.names.length, seededRandom(seed));
    const faults = this.clients
      ? runner.run(schedule, warmUpMs, durationMs - (scenario.isRandom ? coolDownMs : 0))
      : runner.run(schedule, 0, durationMs);
    try {
      if (command.length > 0) {
        const started = startCommand(this.run, command);
        this.#parts.push(started);
        // if `faults` rejects, `#heal` throws its error later
        const isRunning = await Promise.race([started.ended.then(() => false), Promise.allSettled([faults])]);
        if (isRunning && !signal.aborted) progress(`no more faults; waiting for ${command[0]} to exit`);
        this.exitCode = await started.ended;
      } else {
        await unlessAborted(faults, signal);
        const leftMs = durationMs === Infinity ? 0 : durationMs - this.run.nowMs();
        if (leftMs > waitingNoteMs) progress(`no more faults; the run ends in ${secondsText(leftMs)}`);
        await pause(Math.max(coolDownMs, leftMs), signal);
      }
    } finally {
      over.abort();
      const end = command.length > 0 && durationMs === Infinity ? 'the command' : 'the run';
      const ending = { what: end, ms: Math.min(durationMs, this.run.nowMs()) } as const;
      const unhealed = await this.#heal(runner, faults);
      const problems = runner.records.flatMap(({ fault, problem }) => (problem ? [`${fault}: ${problem}`] : []));
      if (scenario.faults.length > 0) this.checks.push(checkFaultsHappened(scenario, runner, ending));
      const goal = scenario.faults.length > 0 ? 'the cluster recovers' : 'the cluster is healthy at the end';
      const recovery = checkOf(goal, [...problems, ...unhealed]);
      // after an interruption the cluster has had too little time to heal, so being unhealthy is not a failure
      this.checks.push(signal.aborted && problems.length === 0 ? { ...recovery, outcome: 'not tried' } : recovery);
    }
  }

  /**
   * Waits until the faults have ended and the cluster serves again, and meanwhile prints which components are still
   * down. Resolves with a message if the cluster stays unhealthy, and otherwise with an empty list.
   */
  async #heal(runner: FaultRunner, faults: Promise<void>): Promise<string[]> {
    const { cluster, sampler, progress, signal } = this.run;
    const isOwn = cluster.network !== undefined;
    if (isOwn && signal.aborted) return [];
    const hitNodes = (): string[] =>
      cluster.nodeNames.filter((name) => runner.records.some(({ victims }) => victims.includes(name)));
    const awaited = (): string =>
      [...new Set([...runner.activeVictims, ...cluster.names.filter((name) => !sampler.serves(name))])].join(', ') ||
      ['the Kubernetes API', ...hitNodes()].join(' or ');
    const note = (): void =>
      progress(
        runner.activeVictims.length > 0
          ? `waiting for the fault on ${runner.activeVictims.join(', ')} to end`
          : `waiting for ${awaited()} to work again`,
      );
    const notes = setInterval(note, waitingNoteMs);
    const healed = faults.then(() => this.run.untilServing(cluster.names, hitNodes()));
    const gaveUp = untilAborted(signal).then(() => pause(isOwn ? 0 : healWithinMs));
    const isHealthy = await Promise.race([healed, gaveUp])
      .catch((error: unknown) => (signal.aborted ? undefined : Promise.reject(error as Error)))
      .finally(() => clearInterval(notes));
    if (isHealthy) return [];
    const advice = isOwn ? '' : `; see \`kuorum status --data-dir ${shellQuote(cluster.layout.dataDir)}\``;
    return [`${isHealthy === undefined ? 'not back yet' : 'not back after a minute'}: ${awaited()}${advice}`];
  }
}

/** Saves a recording if a check has failed and the cluster contains the user's objects. */
async function recordingOf(options: ChaosOptions, { run, checks }: ChaosRun): Promise<string | undefined> {
  const { clients, scenario, signal, progress } = options;
  const hasObjects = clients === undefined || scenario.setUp.length > 0;
  if (!hasObjects || signal.aborted || !checks.some(({ outcome }) => outcome === 'failed')) return undefined;
  const file = options.recordingFile();
  progress('saving a recording');
  try {
    await unlessAborted(saveRecording(run.cluster.layout.dataDir, file), signal);
    return file;
  } catch (error) {
    progress(`no recording: ${messageOf(error)}`);
    return undefined;
  }
}

/**
 * Runs a scenario, and heals all its faults. A cluster that `kuorum chaos` itself started is stopped at the end, but
 * its data is kept.
 */
export async function runChaos(options: ChaosOptions, cluster: ChaosCluster): Promise<ChaosOutcome> {
  const { scenario, seed, command, repeat, signal } = options;
  const startedAt = rfc3339(systemClock.nowMs());
  const chaos = new ChaosRun(options, cluster);
  let ending: Pick<ChaosResult, 'durationMs' | 'faults' | 'timeline' | 'isInterrupted' | 'recording'>;
  try {
    await chaos.perform().catch((error: unknown) => (signal.aborted ? undefined : Promise.reject(error as Error)));
    const { run, faults } = chaos;
    ending = {
      durationMs: Math.round(run.nowMs()),
      faults,
      timeline: [...run.timeline],
      isInterrupted: signal.aborted,
    };
    await chaos.close();
    ending = { ...ending, recording: await recordingOf(options, chaos) };
  } finally {
    if (cluster.network !== undefined) await cluster.close(signal.aborted ? 0 : stopWithinMs);
  }
  const figures = chaos.clients?.figures;
  const left = chaos.web && figures ? findLeakedResources(cluster.layout) : undefined;
  const checks = [...chaos.checks, ...(left ? [checkOf('the nodes leave nothing behind', left)] : [])];
  const result: ChaosResult = {
    scenario: scenario.name,
    seed,
    replicas: cluster.names.length,
    startedAt,
    version,
    machine: `${cpus().length} x ${cpus()[0]?.model ?? ''}, Node.js ${process.version}`,
    command: options.clients ? repeat : command.map(shellQuote).join(' '),
    exitCode: chaos.exitCode,
    ...judge(checks, ending.isInterrupted),
    ...ending,
    ...(figures && {
      ...figures,
      violations: [...figures.violations, ...(left ?? []).map((text) => violation('Leftovers', text))],
    }),
  };
  return { result, history: chaos.clients?.history };
}
