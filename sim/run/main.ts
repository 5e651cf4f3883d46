import { messageOf } from '../../base/message-of.ts';
import { print } from '../../base/print.ts';
import { inMacroTask } from '../simulator/microtasks.ts';
import { describeFault } from './nemesis.ts';
import { parseOptions, usage, type SimOptions } from './options.ts';
import { runAll, serveJobs } from './pool.ts';
import { Progress } from './progress.ts';
import { replayCommand } from './replay-command.ts';
import { drawConfig, type RunOptions } from './run-config.ts';
import { runSeed, type RunResult } from './run-seed.ts';
import { faultNames } from './schedule.ts';
import { shrink } from './shrink.ts';
import { coverageTable } from './stats.ts';

/** Exit codes: 0 for success, 1 for violations, 2 for wrong options or a failure of the simulator itself. */
const exitCodes = { ok: 0, violations: 1, broken: 2 } as const;
const shrinkRunsMax = 200;
const progressEveryMs = 2000;
const violationsShownMax = 5;
const textLinesMax = 30;
const traceLinesMax = 60;
const traceWidthMax = 220;

const complain = (text: string): void => void process.stderr.write(`${text}\n`);

function reportFailure(result: RunResult, options: RunOptions): void {
  const { seed, violations, happened } = result;
  print(`\nseed ${seed} fails: ${violations.length} violations`);
  for (const { kind, timeMs, text } of violations.slice(0, violationsShownMax)) {
    print(`  ${kind} at ${(timeMs / 1000).toFixed(6)} s:`);
    for (const line of text.split('\n').slice(0, textLinesMax)) print(`    ${line}`);
  }
  print(`  faults: ${happened.length}${happened.length > 20 ? '; the last 20 are:' : ''}`);
  for (const fault of happened.slice(-20)) print(`    ${describeFault(fault)}`);
  print(`  replay: ${replayCommand(seed, options)}`);
}

function shrinkFailure(result: RunResult, options: RunOptions): void {
  const shrunk = shrink(result, options, {
    runsMax: shrinkRunsMax,
    run: (seed, smaller) => runSeed(drawConfig(seed, smaller)),
  });
  print(`\nafter ${shrunk.runs} runs, this is the smallest run that fails in the same way:`);
  reportFailure(shrunk.result, shrunk.options);
  const lines: string[] = [];
  runSeed(drawConfig(result.seed, shrunk.options), (timeUs, who, what) => {
    if (isInformative(who, what)) lines.push(traceLine(timeUs, who, what));
  });
  const shown = lines.slice(-traceLinesMax);
  print(`\nthe end of its trace (${shown.length} of ${lines.length} lines, without messages between members):`);
  for (const line of shown) print(line.slice(0, traceWidthMax));
}

/** False for messages between members, which fill most of a trace and are rarely useful. */
const isInformative = (who: string, what: string): boolean => !(/^n\d+$/.test(who) && /^[0-9a-f]{4}>/.test(what));

const traceLine = (timeUs: number, who: string, what: string): string =>
  `${(timeUs / 1e6).toFixed(6).padStart(11)} ${who.padEnd(8)} ${what}`;

/** Prints each step of one seed. */
function traceOne({ from, run }: SimOptions): RunResult {
  return runSeed(drawConfig(from, run), (timeUs, who, what) => print(traceLine(timeUs, who, what)));
}

/** Returns a function that prints the result of each seed. */
function resultPrinter(options: SimOptions, progress: Progress): (result: RunResult) => void {
  let printedAtMs = performance.now();
  return (result) => {
    if (options.json) print(JSON.stringify(result));
    else if (result.violations.length > 0) reportFailure(result, options.run);
    if (performance.now() - printedAtMs < progressEveryMs) return;
    printedAtMs = performance.now();
    if (!options.json) print(progress.line());
    if (options.summary !== undefined) progress.writeSummary(options.summary);
  };
}

async function runMany(options: SimOptions): Promise<number> {
  const progress = new Progress(options);
  const printResult = resultPrinter(options, progress);
  let seed = options.from;
  const next = (): { seed: number; options: RunOptions } | undefined => {
    const over = seed >= options.from + options.seeds || progress.failed.length >= options.failuresMax;
    return over ? undefined : { seed: seed++, options: options.run };
  };
  await runAll(options.jobs, next, (result, elsewhereCpuUs) => {
    progress.add(result, elsewhereCpuUs);
    printResult(result);
  });
  if (options.summary !== undefined) progress.writeSummary(options.summary);
  const [failed] = progress.failed;
  if (failed !== undefined && options.shrink) await inMacroTask(() => shrinkFailure(failed, options.run));
  if (!options.json) {
    print(`\n${coverageTable(progress.totals, faultNames)}`);
    print(progress.ended());
    print(progress.cpuLine());
    const seeds = progress.failed.map((result) => result.seed);
    if (seeds.length > 0) print(`seeds with violations: ${seeds.join(' ')}`);
  }
  return failed === undefined ? exitCodes.ok : exitCodes.violations;
}

function main(): void {
  const options = parseOptions(process.argv.slice(2));
  if (options.help) {
    print(usage);
  } else if (options.worker) {
    serveJobs();
  } else if (options.trace) {
    setImmediate(() => {
      const result = traceOne(options);
      if (result.violations.length > 0) reportFailure(result, options.run);
      else print(`seed ${result.seed}: no violation`);
      process.exitCode = result.violations.length > 0 ? exitCodes.violations : exitCodes.ok;
    });
  } else {
    runMany(options).then(
      (code) => (process.exitCode = code),
      (error: unknown) => {
        complain(error instanceof Error ? `sim: ${error.stack}` : String(error));
        process.exitCode = exitCodes.broken;
      },
    );
  }
}

try {
  main();
} catch (error) {
  complain(`sim: ${messageOf(error)}`);
  process.exitCode = exitCodes.broken;
}
