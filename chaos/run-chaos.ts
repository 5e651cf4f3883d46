import { cpus } from 'node:os';
import { rfc3339, sleep, systemClock } from '../base/clock.ts';
import { seededRandom } from '../base/random.ts';
import type { Violation } from '../sim/check/index.ts';
import { UserError } from '../base/user-error.ts';
import { version } from '../base/version.ts';
import { checkRun } from './check/check-run.ts';
import type { CheckedRun } from './check/check-run.ts';
import { leftBehind } from './check/left-behind.ts';
import { checkMemberHistories, memberStates } from './check/member-histories.ts';
import { checkNodeRules } from './check/node-rules.ts';
import { ChaosCluster } from './cluster/chaos-cluster.ts';
import { Sampler } from './cluster/sampler.ts';
import { FaultRunner } from './faults/fault-runner.ts';
import type { FaultRecord, FaultRunnerOptions } from './faults/fault-runner.ts';
import { injectors } from './faults/injectors.ts';
import { Load } from './load/load.ts';
import { WebLoad } from './load/web-load.ts';
import { availabilityOf, outagesByFault, throughputOf, tooLong } from './report/availability.ts';
import type { RunResult } from './report/run-result.ts';
import { planFaults, possibleFaults } from './scenario/fault-plan.ts';
import { cutsPower, hitsNodes, scenarioOf, withVersionChanges } from './scenario/scenarios.ts';
import type { ScenarioName } from './scenario/scenarios.ts';

export interface ChaosOptions {
  readonly scenario: ScenarioName;
  readonly durationMs: number;
  readonly seed: number;
  readonly replicas: number;
  /** clients of the etcd API */
  readonly clients: number;
  /** the mean pause between two calls of one client */
  readonly periodMs: number;
  /** true if the store demands authentication */
  readonly auth: boolean;
  /** the folder or commit of another version, which some replicas run */
  readonly mixWith: string | undefined;
  readonly dataDir: string;
  readonly command: string;
  readonly progress: (line: string) => void;
  readonly onFault: (record: FaultRecord) => void;
  readonly signal: AbortSignal;
}

export interface ChaosOutcome {
  readonly result: RunResult;
  readonly checked: CheckedRun;
}

/** The time of normal load before the first fault and after the last. */
const warmUpMs = 1500;
const coolDownMs = 2000;
const nodesOfScenario = 2;

const nothingTested = (durationMs: number): UserError =>
  new UserError(
    `no fault could be carried out in ${durationMs / 1000} s, so nothing was tested: give it more time, such as --duration 30s`,
    2,
  );

const plain =
  (checker: string) =>
  (text: string): Violation => ({ checker, text, operations: [] });

/** Runs a test from an empty folder to the checked history. At the end its processes are gone, but its data remains. */
export async function runChaos(options: ChaosOptions): Promise<ChaosOutcome> {
  const { seed, replicas, mixWith, dataDir, progress } = options;
  const scenario = scenarioOf(options.scenario);
  if (Object.keys(scenario.weights).length > 0 && possibleFaults(scenario, replicas).length === 0) {
    throw new UserError(`the scenario ${options.scenario} needs at least 3 replicas`, 2);
  }
  const startedAt = rfc3339(systemClock.nowMs());
  const portRandom = seededRandom(seed ^ process.pid);
  const nodes = hitsNodes(scenario) ? nodesOfScenario : 0;
  const hasLoopDisks = cutsPower(scenario);
  const cluster = await ChaosCluster.start({
    replicas,
    nodes,
    hasLoopDisks,
    mixWith,
    dataDir,
    random: portRandom,
    progress,
  });
  let outcome: ChaosOutcome;
  try {
    outcome = await runAndCheck(options, cluster, startedAt);
  } finally {
    await cluster.close();
  }
  const left = nodes === 0 ? [] : leftBehind(cluster.layout).map(plain('Leftovers'));
  const { result, checked } = outcome;
  return { result: { ...result, violations: [...result.violations, ...left] }, checked };
}

async function runAndCheck(options: ChaosOptions, cluster: ChaosCluster, startedAt: string): Promise<ChaosOutcome> {
  const { seed, durationMs, clients, periodMs, auth, progress, signal } = options;
  const named = scenarioOf(options.scenario);
  const scenario = options.mixWith === undefined ? named : withVersionChanges(named);
  const web = cluster.nodeNames.length > 0 ? await WebLoad.start(cluster.layout.kubeconfig) : undefined;
  const load = await Load.start({ cluster, random: seededRandom(seed + 1), clients, periodMs, auth });
  const nowMs = (): number => load.activity.nowMs();
  const found: Violation[] = [];
  const sampler = new Sampler(cluster, nowMs, (name) => {
    if (signal.aborted || cluster.isExpectedDown(name)) return;
    found.push(
      plain('Process')(`${name} ended by itself at ${(nowMs() / 1000).toFixed(1)} s: ${cluster.logTail(name)}`),
    );
    cluster.start(name);
  });
  sampler.start();
  const onSkipped: FaultRunnerOptions['onSkipped'] = ({ number, fault }, reason) =>
    progress(`${' '.repeat(9)}  ${String(number).padStart(4)}  ${fault} left out: ${reason}`);
  const inject: FaultRunnerOptions['inject'] = (planned, victims) =>
    injectors[planned.fault]({ cluster, load, web, victims, planned });
  const runner = new FaultRunner({ cluster, sampler, inject, nowMs, onFault: options.onFault, onSkipped });
  try {
    await sleep(warmUpMs, systemClock, signal);
    const plan = planFaults(scenario, cluster.names.length, seededRandom(seed));
    await Promise.race([runner.run(plan, durationMs - coolDownMs), aborted(signal)]);
    if (runner.records.length === 0 && Object.keys(scenario.weights).length > 0) throw nothingTested(durationMs);
    await sleep(Math.max(coolDownMs, durationMs - nowMs()), systemClock, signal);
    if (web !== undefined) found.push(...(await checkNodeRules(cluster, web)).map(plain('Rules')));
  } catch (error) {
    await Promise.all([load.abandon(), sampler.stop()]);
    throw error;
  } finally {
    await web?.stop();
  }
  const endMs = nowMs();
  progress('faults are over; waiting until all replicas agree');
  found.push(...(await load.finish()).map(plain('Live')));
  const { states, problems } = await memberStates(cluster);
  found.push(...problems.map(plain('Converged')));
  if (load.auth) found.push(...[...load.auth.problems, ...(await load.auth.compareMembers())].map(plain('Auth')));
  const compacted = Math.max(0, ...states.map((state) => state.compactRevision));
  found.push(...(await checkMemberHistories(cluster, load.truth.records, compacted)));
  await sampler.stop();
  progress('checking the histories');
  const checked = checkRun(load, states);
  found.push(
    ...runner.records.flatMap(({ problem, fault }) => (problem ? [plain('Fault')(`${fault}: ${problem}`)] : [])),
  );
  const violations = [...found, ...checked.violations];
  const result = resultOf(options, startedAt, endMs, load, sampler, runner, { ...checked, violations });
  return { result, checked };
}

const aborted = (signal: AbortSignal): Promise<never> =>
  new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true }));

function resultOf(
  options: ChaosOptions,
  startedAt: string,
  endMs: number,
  load: Load,
  sampler: Sampler,
  runner: FaultRunner,
  { checked, violations }: Pick<CheckedRun, 'checked' | 'violations'>,
): RunResult {
  const { scenario, seed, replicas, command } = options;
  const { done, errors } = load.activity;
  const faults = [...runner.records].sort((a, b) => a.fromMs - b.fromMs);
  const leaders = new Set(
    [...sampler.spans].flatMap(([name, spans]) =>
      spans.filter(({ role }) => role === 'leader').map(({ term }) => `${name}/${term}`),
    ),
  );
  const etcd = availabilityOf(done.etcd, endMs);
  const kubernetes = availabilityOf(done.kubernetes, endMs);
  const outages = [...tooLong('etcd', etcd), ...tooLong('Kubernetes', kubernetes)].map(plain('Available'));
  return {
    scenario,
    seed,
    replicas,
    startedAt,
    version,
    machine: `${cpus().length} x ${cpus()[0]?.model ?? ''}, Node.js ${process.version}`,
    durationMs: Math.round(endMs),
    command,
    faults,
    faultSummary: outagesByFault(faults, done.etcd, endMs),
    etcd: { ...etcd, ...throughputOf(done.etcd, endMs) },
    kubernetes: { ...kubernetes, ...throughputOf(done.kubernetes, endMs) },
    spans: Object.fromEntries([...sampler.spans].sort(([a], [b]) => (a < b ? -1 : 1))),
    leaderChanges: Math.max(0, leaders.size - 1),
    checked,
    errors: [...errors].sort(([, a], [, b]) => b - a).slice(0, 20),
    violations: [...violations, ...outages],
  };
}
