import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { sleep, systemClock } from '../../base/clock.ts';
import { seededRandom } from '../../base/random.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { Cluster, adminClient } from '../../cluster/cluster.ts';
import { componentsOf } from '../../cluster/files.ts';
import { startClusterUnless } from '../../library/start-cluster.ts';
import { saveRecording } from '../../library/testkit/save-recording.ts';
import { ChaosCluster } from '../cluster/chaos-cluster.ts';
import { descendantsOf, signalAll } from '../cluster/process-tree.ts';
import { Sampler } from '../cluster/sampler.ts';
import { FaultRunner } from '../faults/fault-runner.ts';
import type { FaultRecord, FaultRunnerOptions } from '../faults/fault-runner.ts';
import { NotNowError } from '../faults/injector.ts';
import { faultKindOf } from '../scenario/fault-kinds.ts';
import { planFaults, possibleFaults } from '../scenario/fault-plan.ts';
import type { PlannedFault } from '../scenario/fault-plan.ts';
import { hitsNodes, scenarioOf } from '../scenario/scenarios.ts';
import type { Scenario, ScenarioName } from '../scenario/scenarios.ts';
import { checkCommand } from './check-command.ts';
import type { CommandResult, Entry } from './command-report.ts';
import { followReadiness } from './follow-readiness.ts';
import { harmlessFaults } from './harmless-faults.ts';

export interface CommandOptions {
  /** empty: only faults */
  readonly command: readonly string[];
  readonly scenario: ScenarioName;
  readonly seed: number;
  /** no fault lasts beyond this time */
  readonly durationMs: number;
  /** the folder of a running cluster, or the choices for a new one */
  readonly place: string | { readonly replicas: number; readonly runtime?: string; readonly dataDir?: string };
  readonly recordingFile: () => string;
  readonly progress: (line: string) => void;
  readonly onEntry: (entry: Entry) => void;
  readonly signal: AbortSignal;
}

const servingRoles = ['leader', 'follower'];
const entriesMax = 100_000;
const lineCharactersMax = 2000;
/** After an interruption, the command has this time to clean up, and then the cluster to heal. */
const endWithinMs = 5000;
/** Programs that the command leaves behind may keep its output open. */
const outputWithinMs = 500;
const recoveryMs = 60_000;
const waitingNoteMs = 5000;

/** Resolves with undefined if `work` still lasts `graceMs` after an interruption. */
function unlessInterrupted<T>(work: Promise<T>, signal: AbortSignal, graceMs = 0): Promise<T | undefined> {
  const interrupted = signal.aborted ? Promise.resolve() : once(signal, 'abort');
  return Promise.race([work, interrupted.then(() => sleep(graceMs)).then(() => undefined)]);
}

/** Returns the scenario with only those faults that lose no data and fit the cluster. */
function harmlessPart({ scenario: name, progress }: CommandOptions, replicas: number, nodes: number): Scenario {
  const scenario = scenarioOf(name);
  const all = possibleFaults(scenario, replicas);
  const kept = all.filter(([fault]) => fault in harmlessFaults && (nodes > 0 || faultKindOf(fault).hits !== 'node'));
  const names = kept.map(([fault]) => fault).join(', ');
  const isPointless = kept.length === 0 || (names === 'kill' && all.length > 1);
  if (isPointless && name !== 'calm') {
    throw new UserError(
      `the scenario ${name} does not work with a command or a running cluster, or not with one of this size. ` +
        'Choose failover, kill-leader, pause, restart-all, partition (3 replicas) or nodes',
    );
  }
  if (kept.length < all.length) progress(`of the scenario ${name}, only these faults are used: ${names}`);
  return { ...scenario, weights: Object.fromEntries(kept) };
}

/** Even a short command meets a fault. */
function* firstAtOnce(plan: Iterable<PlannedFault>): Generator<PlannedFault> {
  for (const planned of plan) yield planned.number === 1 ? { ...planned, gapMs: 0 } : planned;
}

/** Resolves with the exit code that a shell would report. */
function runCommand(
  { command, signal }: CommandOptions,
  kubeconfig: string,
  onLine: (line: string) => void,
): Promise<number> {
  const env = { ...process.env, KUBECONFIG: kubeconfig };
  const child = spawn(command[0]!, command.slice(1), { env, stdio: ['inherit', 'pipe', 'pipe'] });
  const outputs = [child.stdout, child.stderr].map(async (output) => {
    let rest = '';
    for await (const text of output.setEncoding('utf8')) {
      const lines = `${rest}${text}`.split(/\r?\n/);
      rest = lines.pop()!;
      if (rest.length > lineCharactersMax) [rest, lines[lines.length]] = ['', rest];
      lines.forEach(onLine);
    }
    if (rest !== '') onLine(rest);
  });
  const interrupt = (): void => {
    const pids = child.pid === undefined ? [] : [child.pid, ...descendantsOf(child.pid)];
    signalAll(pids, 'SIGTERM');
    setTimeout(() => child.kill('SIGKILL'), endWithinMs).unref();
  };
  signal.addEventListener('abort', interrupt);
  return new Promise((resolve, reject) => {
    child.once('error', ({ code, message }: NodeJS.ErrnoException) =>
      reject(new UserError(`${command[0]}: ${code === 'ENOENT' ? 'command not found' : message}`)),
    );
    child.once('exit', (code, name) => {
      signal.removeEventListener('abort', interrupt);
      const exitCode = code ?? 128 + constants.signals[name ?? 'SIGKILL'];
      void Promise.race([Promise.allSettled(outputs), sleep(outputWithinMs)]).then(() => resolve(exitCode));
    });
  });
}

/** One run in a cluster that is ready. */
class CommandRun {
  readonly #options: CommandOptions;
  readonly #cluster: Cluster;
  readonly #timeline: Entry[] = [];
  readonly #sampler: Sampler;
  readonly #watched: ChaosCluster;
  /** the faults that are not healed yet, by their number */
  readonly #lasting = new Map<number, Omit<FaultRecord, 'toMs'>>();
  #beganMs = systemClock.monotonicMs();

  constructor(options: CommandOptions, cluster: Cluster, watched: ChaosCluster) {
    this.#options = options;
    this.#cluster = cluster;
    this.#watched = watched;
    this.#sampler = new Sampler(watched, this.#nowMs, () => {});
  }

  readonly #nowMs = (): number => systemClock.monotonicMs() - this.#beganMs;

  readonly #add = (source: Entry['source'], text: string): void => {
    const entry = { atMs: Math.round(this.#nowMs()), source, text };
    // the end matters most
    if (this.#timeline.length >= entriesMax) this.#timeline.splice(0, entriesMax / 2);
    this.#timeline.push({ ...entry, text: text.slice(0, lineCharactersMax) });
    this.#options.onEntry(entry);
  };

  readonly #inject: FaultRunnerOptions['inject'] = async ({ fault: name, number }, victims) => {
    if (this.#options.signal.aborted) throw new NotNowError('interrupted');
    const fault = harmlessFaults[name]!;
    const all = (part: 'begin' | 'end') => Promise.all(victims.map((victim) => fault[part](this.#cluster, victim)));
    const named = victims.map((victim) => (victim === this.#sampler.leader ? `${victim} (leader)` : victim));
    const detail = `${fault.verb} ${named.join(', ')}`;
    this.#add('fault', detail);
    const leaderHit = victims.includes(this.#sampler.leader ?? '');
    this.#lasting.set(number, { number, fault: name, victims, leaderHit, detail, fromMs: this.#nowMs() });
    const end = () => all('end').finally(() => this.#lasting.delete(number));
    await all('begin').catch(async (error: unknown) => {
      await end().catch(() => {});
      throw error;
    });
    const heal = async (): Promise<undefined> => {
      await end();
      this.#add('fault', `${victims.join(', ')} ${victims.length === 1 ? 'is' : 'are'} back`);
    };
    return { detail, heal };
  };

  async run(scenario: Scenario): Promise<CommandResult> {
    const { command, seed, durationMs, signal } = this.#options;
    const { layout } = this.#cluster;
    const client = adminClient(layout, [layout.balancerUrl], 'kuorum-chaos');
    const over = new AbortController();
    signal.addEventListener('abort', () => over.abort());
    const parts = { cluster: this.#watched, sampler: this.#sampler, nowMs: this.#nowMs, inject: this.#inject };
    const runner = new FaultRunner({ ...parts, signal: over.signal, onFault: () => {}, onSkipped: () => {} });
    this.#sampler.start();
    await unlessInterrupted(this.#untilAllServe(), signal);
    signal.throwIfAborted();
    this.#beganMs = systemClock.monotonicMs();
    const readiness = followReadiness(client, (text) => this.#add('workload', text));
    const faults = runner.run(
      firstAtOnce(planFaults(scenario, layout.replicas.length, seededRandom(seed))),
      durationMs,
    );
    let exitCode: number | undefined;
    let hasFailed = false;
    let unhealed: string | undefined;
    try {
      if (command.length === 0) await unlessInterrupted(faults, signal);
      else exitCode = await runCommand(this.#options, layout.kubeconfig, (line) => this.#add('command', line));
      hasFailed = Boolean(exitCode) && !signal.aborted;
    } finally {
      over.abort();
      unhealed = await this.#heal(faults);
      // the result does not wait for connections to a cluster that may be unwell
      void Promise.allSettled([readiness.stop().then(() => client.close()), this.#sampler.stop()]);
    }
    const problems = [
      ...(hasFailed ? [`${command[0]} ended with exit code ${exitCode}`] : []),
      ...runner.records.flatMap(({ fault, problem }) => (problem ? [`${fault}: ${problem}`] : [])),
      ...(unhealed === undefined ? [] : [unhealed]),
    ];
    const run = { scenario: this.#options.scenario, seed, command: command.map(shellQuote).join(' ') };
    const outcome = { exitCode, isInterrupted: signal.aborted, problems };
    return {
      ...run,
      durationMs: Math.round(this.#nowMs()),
      ...outcome,
      faults: [...runner.records, ...[...this.#lasting.values()].map((fault) => ({ ...fault, toMs: this.#nowMs() }))],
      timeline: this.#timeline,
    };
  }

  /** Waits for the end of the faults, and says for what. Resolves with the problem, if the cluster is not well then. */
  async #heal(faults: Promise<void>): Promise<string | undefined> {
    const { progress, signal, place } = this.#options;
    const awaited = (): string => {
      const silent = this.#watched.names.filter((name) => !servingRoles.includes(this.#sampler.roleOf(name)));
      const struck = [...this.#lasting.values()].flatMap(({ victims }) => victims);
      return [...new Set([...struck, ...silent])].join(', ') || 'the replicas';
    };
    progress('healing the cluster');
    const notes = setInterval(() => progress(`waiting for ${awaited()} to work again`), waitingNoteMs);
    const healed = faults.then(() => this.#untilAllServe());
    const isWell = await unlessInterrupted(healed, signal, endWithinMs).finally(() => clearInterval(notes));
    if (isWell) return undefined;
    const advice = typeof place === 'string' ? `; see \`kuorum status --data-dir ${shellQuote(place)}\`` : '';
    return `${isWell === undefined ? 'not back yet' : 'not back after a minute'}: ${awaited()}${advice}`;
  }

  /** Resolves with false if a replica still has no leader after a minute. */
  async #untilAllServe(): Promise<boolean> {
    const [fromMs, { spans }] = [this.#nowMs(), this.#sampler];
    const serves = (name: string): boolean => {
      const last = spans.get(name)?.at(-1);
      return last !== undefined && last.toMs >= fromMs && servingRoles.includes(last.role);
    };
    while (!this.#watched.names.every(serves) && this.#nowMs() < fromMs + recoveryMs) await sleep(50);
    return this.#watched.names.every(serves);
  }
}

async function runIn(dataDir: string, options: CommandOptions, known?: Scenario): Promise<CommandResult> {
  const cluster = Cluster.open(dataDir);
  const { layout } = cluster;
  const scenario = known ?? harmlessPart(options, layout.replicas.length, layout.nodes.length);
  const unwell = componentsOf(layout).filter(
    (name) => cluster.stateOf(name).state !== 'running' || cluster.isCutOff(name),
  );
  if (unwell.length > 0) {
    throw new UserError(
      `faults need a healthy cluster, but these are down, paused or cut off in ${dataDir}: ${unwell.join(', ')}`,
    );
  }
  const result = await new CommandRun(options, cluster, await ChaosCluster.of(layout, options.progress)).run(scenario);
  if (result.problems.length === 0 || result.isInterrupted) return result;
  const recording = options.recordingFile();
  options.progress('saving a recording');
  const saved = saveRecording(dataDir, recording).then(
    () => ({ ...result, recording }),
    (error: unknown) => ({ ...result, problems: [...result.problems, `no recording: ${messageOf(error)}`] }),
  );
  return (await unlessInterrupted(saved, options.signal)) ?? result;
}

/** Injects faults that lose no data while a command runs, and heals them all. Throws a UserError if it cannot run. */
export async function runWithCommand(options: CommandOptions): Promise<CommandResult> {
  const { place, progress, signal } = options;
  checkCommand(options.command);
  if (typeof place === 'string') return runIn(place, options);
  const nodes = 2;
  const scenario = harmlessPart(options, place.replicas, nodes);
  const runtime = place.runtime ?? (hitsNodes(scenario) ? 'oci' : 'simulated');
  progress(
    `starting a new cluster${place.dataDir === undefined ? '' : ` in ${place.dataDir}`}, with the runtime ${runtime}`,
  );
  const cluster = await startClusterUnless(signal, { ...place, nodes, runtime, separateProcesses: true });
  try {
    return await runIn(cluster.dataDir, options, scenario);
  } finally {
    progress('stopping the cluster');
    await cluster.stop();
  }
}
