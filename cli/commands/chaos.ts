import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { abortOnEndSignals } from '../../base/system/end-signals.ts';
import { print } from '../../base/print.ts';
import { systemRandom } from '../../base/random.ts';
import { commandReport, verdictOf } from '../../chaos/command/command-report.ts';
import type { Entry } from '../../chaos/command/command-report.ts';
import { runWithCommand } from '../../chaos/command/run-with-command.ts';
import type { FaultRecord } from '../../chaos/faults/fault-runner.ts';
import { htmlReport } from '../../chaos/report/html-report.ts';
import { textReport } from '../../chaos/report/text-report.ts';
import { timelineSvg } from '../../chaos/report/timeline-svg.ts';
import { runChaos } from '../../chaos/run-chaos.ts';
import type { ChaosOptions, ChaosOutcome } from '../../chaos/run-chaos.ts';
import { scenarioNames } from '../../chaos/scenario/scenarios.ts';
import type { ScenarioName } from '../../chaos/scenario/scenarios.ts';
import { hasCluster } from '../../cluster/files.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { colors as pc } from '../colors.ts';
import { couldNotRun, refuse, timeOf, wholeNumber } from './fault-flags.ts';
import { commandName } from './greeting.ts';

export interface ChaosFlags {
  readonly scenario?: string;
  readonly duration?: string;
  readonly seed?: string;
  readonly replicas?: string;
  readonly clients?: string;
  readonly period?: string;
  readonly auth?: boolean;
  readonly mixWith?: string;
  readonly runtime?: string;
  readonly report?: string;
  readonly dataDir?: string;
}

function scenarioNamed(name: string): ScenarioName {
  const found = scenarioNames.find((one) => one === name);
  return found ?? refuse(`unknown scenario "${name}". Choose one of ${scenarioNames.join(', ')}`);
}

function dataDirFor(flags: ChaosFlags): string {
  if (flags.dataDir === undefined) return mkdtempSync(join(tmpdir(), 'kuorum-chaos-'));
  const dir = resolve(flags.dataDir);
  if (existsSync(dir) && readdirSync(dir).length > 0)
    refuse(`${dir} is not empty, and has no cluster. Name the folder of a running cluster, or an empty one`);
  return dir;
}

function faultLine({ number, fault, victims, detail, fromMs, toMs, leaderHit, problem }: FaultRecord): string {
  const time = `${(fromMs / 1000).toFixed(1).padStart(7)} s`;
  const who = victims.join(', ') + (leaderHit ? pc.yellow(' (leads)') : '');
  const wrong = problem === undefined ? '' : pc.red(`\n          ${problem}`);
  return `${pc.dim(time)}  ${String(number).padStart(4)}  ${fault.padEnd(17)}${who}  ${pc.dim(`${detail}, ${((toMs - fromMs) / 1000).toFixed(1)} s`)}${wrong}`;
}

function writeReport(dir: string, { result, checked }: ChaosOutcome): void {
  mkdirSync(dir, { recursive: true });
  writeFileSync(join(dir, 'report.html'), htmlReport(result));
  writeFileSync(join(dir, 'report.json'), `${JSON.stringify(result, null, 1)}\n`);
  writeFileSync(join(dir, 'timeline.svg'), `${timelineSvg(result)}\n`);
  // keep the history, so that a developer can check it again
  if (result.violations.length > 0) writeFileSync(join(dir, 'history.json'), JSON.stringify(checked.history));
}

const durationOf = (duration: string): number => timeOf('--duration', duration, 5000, 86_400_000);
const seedOf = ({ seed }: ChaosFlags): number =>
  seed === undefined ? 1 + systemRandom.below(999_999) : wholeNumber('--seed', seed, 0, 2 ** 31);

function replicasOf({ replicas = '3' }: ChaosFlags): number {
  const count = wholeNumber('--replicas', replicas, 1, 5);
  return count % 2 === 1 ? count : refuse('--replicas must be 1, 3 or 5: one more replica survives no more failures');
}

function refuseFlags(flags: ChaosFlags, names: readonly (keyof ChaosFlags)[], where: string): void {
  const name = names.find((one) => flags[one] !== undefined);
  if (name !== undefined) refuse(`--${name.replace('W', '-w')} has no effect ${where}`);
}

function optionsOf(given: ChaosFlags, signal: AbortSignal): ChaosOptions {
  const flags = { scenario: 'mixed', duration: '60s', clients: '5', period: '25ms', ...given };
  refuseFlags(flags, ['runtime'], 'without a command');
  const scenario = scenarioNamed(flags.scenario);
  const [durationMs, seed, replicas] = [durationOf(flags.duration), seedOf(flags), replicasOf(flags)];
  const { auth = false, mixWith } = flags;
  const more = `${auth ? ' --auth' : ''}${mixWith === undefined ? '' : ` --mix-with ${shellQuote(mixWith)}`}`;
  const load = `--clients ${flags.clients} --period ${flags.period}${more}`;
  return {
    scenario,
    durationMs,
    seed,
    replicas,
    clients: wholeNumber('--clients', flags.clients, 1, 100),
    periodMs: timeOf('--period', flags.period, 1, 60_000),
    auth,
    mixWith,
    dataDir: dataDirFor(flags),
    command: `kuorum chaos --scenario ${scenario} --duration ${flags.duration} --seed ${seed} --replicas ${replicas} ${load}`,
    progress: (line) => print(pc.dim(line)),
    onFault: (record) => print(faultLine(record)),
    signal,
  };
}

/** Runs the user's command under faults, or injects them into the user's cluster. Resolves with the exit code. */
async function chaosForUser(command: readonly string[], flags: ChaosFlags, signal: AbortSignal): Promise<number> {
  const { duration = command.length === 0 ? '60s' : undefined, runtime, report } = flags;
  const exists = flags.dataDir !== undefined && hasCluster(flags.dataDir);
  refuseFlags(flags, ['clients', 'period', 'auth', 'mixWith'], 'with a command or a running cluster');
  if (exists) refuseFlags(flags, ['replicas', 'runtime'], 'on a running cluster');
  const [scenario, seed] = [scenarioNamed(flags.scenario ?? 'failover'), seedOf(flags)];
  const durationMs = duration === undefined ? Infinity : durationOf(duration);
  const dataDir = flags.dataDir && (exists ? resolve(flags.dataDir) : dataDirFor(flags));
  const place = exists ? dataDir! : { replicas: replicasOf(flags), runtime, dataDir };
  if (report !== undefined) mkdirSync(report, { recursive: true });
  const recordingFile = (): string => resolve(report ?? mkdtempSync(join(tmpdir(), 'kuorum-chaos-')), 'recording.tgz');
  const colors = { fault: pc.yellow, workload: pc.cyan, command: String };
  const onEntry = ({ atMs, source, text }: Entry): void =>
    print(`${pc.dim(`${(atMs / 1000).toFixed(1).padStart(7)} s`)}  ${colors[source](`${source.padEnd(10)}${text}`)}`);
  const progress = (line: string): void => print(pc.dim(line));
  const result = await runWithCommand({
    command,
    scenario,
    seed,
    durationMs,
    place,
    recordingFile,
    progress,
    onEntry,
    signal,
  });
  print(`\n${verdictOf(result)}`);
  if (report !== undefined) {
    writeFileSync(join(report, 'report.html'), commandReport(result));
    writeFileSync(join(report, 'report.json'), `${JSON.stringify(result, null, 1)}\n`);
    print(`Report: ${resolve(report, 'report.html')}`);
  }
  if (result.recording !== undefined)
    print(`To look into the cluster: ${commandName()} replay ${shellQuote(result.recording)}`);
  return result.isInterrupted ? couldNotRun : result.problems.length > 0 ? 1 : 0;
}

export async function chaos(command: readonly string[], flags: ChaosFlags): Promise<void> {
  // output to a closed terminal fails, but the cluster must still stop
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  const signal = abortOnEndSignals(
    (name) => new UserError(`interrupted by ${name} before anything was checked`, couldNotRun),
  );
  if (command.length > 0 || (flags.dataDir !== undefined && hasCluster(flags.dataDir))) {
    process.exit(await chaosForUser(command, flags, signal).catch((error: unknown) => refuse(messageOf(error))));
  }
  const options = optionsOf(flags, signal);
  print(`${options.command}\nCluster data: ${options.dataDir}`);
  let outcome: ChaosOutcome;
  try {
    outcome = await runChaos(options);
  } catch (error) {
    if (flags.dataDir === undefined) rmSync(options.dataDir, { recursive: true, force: true });
    throw error instanceof UserError && error.exitCode === couldNotRun
      ? error
      : new UserError(`the chaos run failed before it could check anything: ${messageOf(error)}`, couldNotRun, {
          cause: error,
        });
  }
  const { result } = outcome;
  print(textReport(result));
  if (flags.report !== undefined) {
    const dir = resolve(flags.report);
    writeReport(dir, outcome);
    print(`Report: ${join(dir, 'report.html')}`);
  }
  const clean = result.violations.length === 0;
  if (!clean) print(`Data and logs are kept in ${options.dataDir}\nTo repeat this run: ${result.command}`);
  else if (flags.dataDir === undefined) rmSync(options.dataDir, { recursive: true, force: true });
  process.exit(clean ? 0 : 1);
}
