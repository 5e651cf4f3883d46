import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { print } from '../../base/print.ts';
import { systemRandom } from '../../base/random.ts';
import type { FaultRecord } from '../../chaos/faults/fault-runner.ts';
import { htmlReport } from '../../chaos/report/html-report.ts';
import { textReport } from '../../chaos/report/text-report.ts';
import { timelineSvg } from '../../chaos/report/timeline-svg.ts';
import { runChaos } from '../../chaos/run-chaos.ts';
import type { ChaosOptions, ChaosOutcome } from '../../chaos/run-chaos.ts';
import { scenarioNames } from '../../chaos/scenario/scenarios.ts';
import type { ScenarioName } from '../../chaos/scenario/scenarios.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { colors as pc } from '../colors.ts';

/** The exit code if the test could not run. 1 means violations. */
const couldNotRun = 2;

export interface ChaosFlags {
  readonly scenario: string;
  readonly duration: string;
  readonly seed?: string;
  readonly replicas: string;
  readonly clients: string;
  readonly period: string;
  readonly auth?: boolean;
  readonly mixWith?: string;
  readonly report?: string;
  readonly dataDir?: string;
}

const refuse = (text: string): never => {
  throw new UserError(text, couldNotRun);
};

const unitMs: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };

function timeOf(flag: string, text: string, minMs: number, maxMs: number): number {
  const [, amount, unit = ''] = /^(\d+)(ms|s|m|h)$/.exec(text) ?? [];
  const ms = Number(amount) * (unitMs[unit] ?? NaN);
  if (ms >= minMs && ms <= maxMs) return ms;
  return refuse(
    `${flag} must be a duration from ${minMs} ms to ${maxMs / 3_600_000} h, such as 30s or 5m, not "${text}"`,
  );
}

function wholeNumber(flag: string, text: string, min: number, max: number): number {
  const value = /^\d+$/.test(text) ? Number(text) : NaN;
  if (value >= min && value <= max) return value;
  return refuse(`${flag} must be a whole number from ${min} to ${max}, not "${text}"`);
}

function scenarioNamed(name: string): ScenarioName {
  const found = scenarioNames.find((one) => one === name);
  return found ?? refuse(`unknown scenario "${name}". Choose one of ${scenarioNames.join(', ')}`);
}

function dataDirFor(flags: ChaosFlags): string {
  if (flags.dataDir === undefined) return mkdtempSync(join(tmpdir(), 'kuorum-chaos-'));
  const dir = resolve(flags.dataDir);
  if (existsSync(dir) && readdirSync(dir).length > 0)
    refuse(`${dir} is not empty. Each run creates a new cluster, so name an empty folder with --data-dir`);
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

function optionsOf(flags: ChaosFlags, signal: AbortSignal): ChaosOptions {
  const scenario = scenarioNamed(flags.scenario);
  const durationMs = timeOf('--duration', flags.duration, 5000, 86_400_000);
  const seed =
    flags.seed === undefined ? 1 + systemRandom.below(999_999) : wholeNumber('--seed', flags.seed, 0, 2 ** 31);
  const replicas = wholeNumber('--replicas', flags.replicas, 1, 5);
  if (replicas % 2 === 0) refuse('--replicas must be 1, 3 or 5: one more replica survives no more failures');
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

export async function chaos(flags: ChaosFlags): Promise<void> {
  const abort = new AbortController();
  // output to a closed terminal fails, but the cluster must still stop
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(name, () =>
      abort.abort(new UserError(`interrupted by ${name} before anything was checked`, couldNotRun)),
    );
  }
  const options = optionsOf(flags, abort.signal);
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
