import { existsSync, mkdtempSync, readFileSync, readdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { dayMs, systemClock } from '../../base/clock.ts';
import { checkWritableFile, checkWritableFolder } from '../../base/files/check-writable.ts';
import { makeFolderSync } from '../../base/files/make-folder.ts';
import { endSignals } from '../../base/system/end-signals.ts';
import { counted } from '../../base/text/counted.ts';
import { print } from '../../base/print.ts';
import { checkCommand } from '../../base/system/check-command.ts';
import { killDescendantsOnExit } from '../../base/system/kill-descendants.ts';
import { hasProc } from '../../base/system/process-table.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { yamlText } from '../../base/text/yaml-text.ts';
import { parseIgnored } from '../../chaos/shake/judge/ignored.ts';
import { findingDetails, hasTested, junitReport, summary } from '../../chaos/shake/report.ts';
import { shake, type ShakeSettings } from '../../chaos/shake/shake.ts';
import { readScenario, stepFilesIn } from '../../chaos/shake/steps.ts';
import { colors as pc } from '../colors.ts';
import { couldNotRun, timeOf, wholeNumber } from './fault-flags.ts';
import { commandName } from './greeting.ts';
import { ProgressLine } from '../progress-line.ts';
import { removeOldResult } from '../remove-old-result.ts';

/** Gives each case its own file. If two ids yield one name, as `web:2` and `web-2` do, the later gets a number. */
export function recordingPaths(folder: string): (id: string) => string {
  const idsByPath = new Map<string, string>();
  return (id) => {
    const name = id.replace(/[^\w.]+/g, '-').slice(0, 200);
    let path = join(folder, `${name}.tgz`);
    for (let i = 2; (idsByPath.get(path) ?? id) !== id; i++) path = join(folder, `${name}.${i}.tgz`);
    idsByPath.set(path, id);
    return path;
  };
}

export interface ShakeFlags {
  readonly steps: string;
  readonly time?: string;
  readonly plan?: readonly string[];
  readonly jobs?: string;
  readonly ignore?: string;
  readonly serviceAccount?: string;
  readonly controllers?: string;
  readonly settle: string;
  readonly patience?: string;
  readonly recordings?: string;
  readonly junit?: string;
  readonly json?: string;
}

const jobsDefaultMax = 8;
/** The default of `--patience`. Longer than the usual requeue interval of operators. */
const timeoutMsDefault = 20_000;
/** The default of `--patience` after a failed write. kopf, a Python operator framework, retries only after 60 s. */
const retryTimeoutMsDefault = 65_000;
/** The interval between progress lines if the output is not a terminal. */
const progressMs = 10_000;

const progress = new ProgressLine();
const { say } = progress;

function progressLines(): ShakeSettings['onProgress'] {
  let printedMs = systemClock.monotonicMs();
  return (done, all, leftMs) => {
    const left = leftMs < 90_000 ? `${Math.ceil(leftMs / 1000)} s` : `${Math.round(leftMs / 60_000)} min`;
    const line = pc.dim(`${done} of ${all} cases${done < all ? `, about ${left} left` : ''}`);
    if (progress.isShown) progress.draw(line);
    else if (systemClock.monotonicMs() - printedMs >= progressMs) {
      printedMs = systemClock.monotonicMs();
      print(line);
    }
  };
}

function repeatOf(command: readonly string[], flags: ShakeFlags, id: string): string {
  const { steps, ignore, serviceAccount, controllers, patience } = flags;
  const settle = flags.settle === '4s' ? undefined : flags.settle;
  const given = Object.entries({
    steps,
    ignore,
    'service-account': serviceAccount,
    controllers,
    settle,
    patience,
    plan: id,
  });
  const args = given.flatMap(([name, value]) => (value === undefined ? [] : [`--${name}`, value]));
  return [commandName(), ...['shake', ...args, '--', ...command].map(shellQuote)].join(' ');
}

async function settingsOf(
  command: readonly string[],
  flags: ShakeFlags,
): Promise<Omit<ShakeSettings, 'signal' | 'recordingOf'>> {
  const { ignore, jobs, time, patience } = flags;
  const note = (text: string): void => say(pc.dim(text));
  const timeoutMs = patience === undefined ? undefined : timeOf('--patience', patience, 100, dayMs);
  // runs are mostly idle, so start several at once. That needs /proc, to tell a CPU-starved operator from an idle one
  const jobsDefault = hasProc ? Math.min(jobsDefaultMax, availableParallelism() + 1) : 1;
  return {
    command,
    controllers: flags.controllers,
    jobs: jobs === undefined ? jobsDefault : wholeNumber('--jobs', jobs, 1, 64),
    timeMs: time === undefined ? Infinity : timeOf('--time', time, 1000, dayMs),
    timing: {
      settleMs: timeOf('--settle', flags.settle, 100, dayMs),
      timeoutMs: timeoutMs ?? timeoutMsDefault,
      retryTimeoutMs: timeoutMs ?? retryTimeoutMsDefault,
    },
    cases: flags.plan ?? [],
    ignored: ignore === undefined ? [] : parseIgnored(yamlText(readFileSync(ignore)).split('\n'), ignore),
    scenario: await readScenario(flags.steps, flags.serviceAccount, note),
    repeatOf: (id) => repeatOf(command, flags, id),
    note,
    onProgress: progressLines(),
    onFinding: (finding) =>
      say(
        [
          '',
          pc.red(`✗ ${finding.text}`),
          ...findingDetails(finding, commandName()).map((line) => `  ${line}`),
          '',
        ].join('\n'),
      ),
  };
}

/** Resolves with the exit code. */
async function shakeWith(command: readonly string[], flags: ShakeFlags, signal: AbortSignal): Promise<number> {
  const { junit, json, recordings } = flags;
  const inputs = [...(existsSync(flags.steps) ? stepFilesIn(flags.steps) : []), flags.ignore ?? '', ...command];
  if (junit !== undefined && json !== undefined && resolve(junit) === resolve(json))
    throw new UserError('--junit and --json name the same file');
  for (const file of [junit, json].filter((each) => each !== undefined)) {
    checkWritableFile(file, inputs);
    removeOldResult(file);
    makeFolderSync(dirname(file));
  }
  const settings = await settingsOf(command, flags);
  checkCommand(command);
  const folder = recordings === undefined ? mkdtempSync(resolve(tmpdir(), 'kuorum-shake-')) : resolve(recordings);
  checkWritableFolder(folder);
  makeFolderSync(folder);
  const recordingOf = recordingPaths(folder);
  const { steps, account } = settings.scenario;
  const rights = account === undefined ? 'full access' : `the permissions of the ServiceAccount ${account}`;
  settings.note(`${counted(steps.length, 'step')}; the operator has ${rights}. First it runs without faults`);
  try {
    const result = await shake({ ...settings, signal, recordingOf });
    say(`${signal.aborted ? 'Interrupted. ' : ''}${summary(result)}`);
    if (junit !== undefined) writeFileSync(junit, junitReport(result, commandName(), signal.aborted));
    if (json !== undefined) writeFileSync(json, `${JSON.stringify(result, null, 2)}\n`);
    if (result.findings.length > 0) return 1;
    return signal.aborted || !hasTested(result) ? couldNotRun : 0;
  } finally {
    if (recordings === undefined && readdirSync(folder).length === 0) rmdirSync(folder);
  }
}

export async function shakeCommand(command: readonly string[], flags: ShakeFlags): Promise<void> {
  const abort = new AbortController();
  for (const event of [...endSignals, 'disconnect']) process.on(event, () => abort.abort());
  process.stdout.on('error', () => abort.abort());
  killDescendantsOnExit(couldNotRun);
  const code = await shakeWith(command, flags, abort.signal).catch((error: unknown) => {
    process.channel?.unref();
    throw new UserError(messageOf(error), couldNotRun, { cause: error });
  });
  process.exit(code);
}
