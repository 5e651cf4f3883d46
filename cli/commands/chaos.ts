import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { checkWritableFile, checkWritableFolder } from '../../base/files/check-writable.ts';
import { makeFolderSync } from '../../base/files/make-folder.ts';
import { ignoreOutputErrors, notice, print } from '../../base/print.ts';
import { abortOnEndSignals } from '../../base/system/end-signals.ts';
import { checkCommand } from '../../base/system/check-command.ts';
import { killDescendantsOnExit } from '../../base/system/kill-descendants.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import { ChaosCluster } from '../../chaos/cluster/chaos-cluster.ts';
import { checkManifests } from '../../chaos/parts/prepare.ts';
import { removeReport, reportFiles, writeReport } from '../../chaos/report/report-folder.ts';
import { hasFigures, type Entry } from '../../chaos/report/run-result.ts';
import { textReport } from '../../chaos/report/text-report.ts';
import { junitReport, verdictText } from '../../chaos/report/verdict.ts';
import { runChaos, type ChaosOutcome } from '../../chaos/run-chaos.ts';
import { builtInScenarios } from '../../chaos/scenario/built-in.ts';
import { scheduleLines } from '../../chaos/scenario/schedule.ts';
import { scenarioText } from '../../chaos/scenario/read-scenario.ts';
import { hasFaultOf, hasNeed } from '../../chaos/scenario/scenario.ts';
import { readableErrorText } from '../../cluster/process.ts';
import { manifestFilesAt } from '../../library/read-manifests.ts';
import { DataDirLockedError, lockDataDir } from '../../raft/runtime/disk/data-dir-lock.ts';
import { colors as pc } from '../colors.ts';
import { refuseFlags, scenarioNameOf, settingsOf, type ChaosFlags, type ChaosSettings } from './chaos-options.ts';
import { couldNotRun, refuse } from './fault-flags.ts';
import { commandName } from './greeting.ts';
import { removeOldResult } from '../remove-old-result.ts';

const exitCodes = { passed: 0, failed: 1, incomplete: couldNotRun, interrupted: couldNotRun } as const;
const colors = { fault: pc.yellow, workload: pc.cyan, command: String };

const progress = (line: string): void => print(pc.dim(line));
const onEntry = ({ atMs, source, text }: Entry): void =>
  print(`${pc.dim(`${(atMs / 1000).toFixed(1).padStart(7)} s`)}  ${colors[source](`${source.padEnd(10)}${text}`)}`);
const temporaryFolder = (): string => mkdtempSync(join(tmpdir(), 'kuorum-chaos-'));

function report({ result, history }: ChaosOutcome, { report: dir, junit }: ChaosFlags): void {
  if (hasFigures(result)) print(textReport(result));
  print(`\n${verdictText(result)}`);
  if (junit !== undefined) writeFileSync(junit, junitReport(result));
  if (dir !== undefined) {
    writeReport(dir, result, history);
    print(`Report: ${resolve(dir, 'report.html')}`);
  }
  if (result.recording !== undefined)
    print(`To look into the cluster: ${commandName()} replay ${shellQuote(result.recording)}`);
}

/** Claims the user's cluster until this process exits. */
async function warnOfOtherRun({ layout }: ChaosCluster): Promise<void> {
  await lockDataDir(layout.runDir).catch((error: unknown) => {
    if (!(error instanceof DataDirLockedError)) return;
    notice(
      `another chaos run (process ${error.pid}) uses this cluster. Each run may report the other's faults as failures`,
    );
  });
}

async function clusterFor(settings: ChaosSettings, flags: ChaosFlags, signal: AbortSignal): Promise<ChaosCluster> {
  const { newCluster, scenario, replicas } = settings;
  if (newCluster === undefined) {
    const cluster = ChaosCluster.open(resolve(flags.dataDir!), progress);
    await warnOfOtherRun(cluster);
    return cluster;
  }
  const dataDir = flags.dataDir === undefined ? temporaryFolder() : resolve(flags.dataDir);
  progress(
    `starting a new cluster in ${dataDir}${newCluster.nodes > 0 ? `, with the runtime ${newCluster.runtime}` : ''}`,
  );
  const needs = { hasLoopDisks: hasNeed(scenario, 'loop-disks'), movesPodsSoon: hasFaultOf(scenario, 'node') };
  try {
    return await ChaosCluster.start({
      ...newCluster,
      ...needs,
      replicas,
      mixWith: flags.mixWith,
      dataDir,
      signal,
      progress,
    });
  } catch (error) {
    if (flags.dataDir === undefined) rmSync(dataDir, { recursive: true, force: true, maxRetries: 3 });
    throw error;
  }
}

function clearOutputs(command: readonly string[], flags: ChaosFlags, settings?: ChaosSettings): void {
  const { report: dir, junit, scenario, dryRun } = flags;
  if (dryRun) return;
  const manifests = (settings?.scenario.setUp ?? []).flatMap((step) =>
    'apply' in step ? manifestFilesAt(step.apply) : [],
  );
  const inputs = [
    ...(scenario === undefined || builtInScenarios.has(scenario) ? [] : [scenario]),
    ...manifests,
    ...command,
  ];
  if (junit !== undefined) checkWritableFile(junit, inputs);
  if (dir !== undefined) {
    checkWritableFolder(dir);
    for (const name of reportFiles) checkWritableFile(join(dir, name), inputs);
    removeReport(dir);
  }
  // without settings, the manifests are unknown, and the path could name one
  if (junit !== undefined && (settings !== undefined || /\.xml$/i.test(junit))) removeOldResult(junit);
}

/** Resolves with the exit code. */
async function runWith(command: readonly string[], settings: ChaosSettings, flags: ChaosFlags): Promise<number> {
  for (const folder of [flags.report, flags.junit && dirname(flags.junit)]) if (folder) makeFolderSync(folder);
  ignoreOutputErrors();
  const signal = abortOnEndSignals((name) => new UserError(`interrupted by ${name} before anything was checked`));
  const guard = killDescendantsOnExit(couldNotRun);
  const env = { ...process.env };
  const isOwn = settings.newCluster !== undefined;
  // at exit, `guard` kills processes that have this variable, so the user's restarted components must not inherit it
  if (!isOwn) delete process.env[guard.variable];
  if (settings.clients !== undefined) print(settings.repeat);
  const cluster = await clusterFor(settings, flags, signal);
  // kubectl caches discovery by port, and an earlier cluster on this port may have had other CRDs
  if (isOwn) env['KUBECACHEDIR'] ??= join(cluster.layout.dataDir, 'cache');
  const recordingFile = (): string => resolve(flags.report ?? temporaryFolder(), 'recording.tgz');
  let keepsData = flags.dataDir !== undefined;
  try {
    const outcome = await runChaos({ ...settings, command, env, signal, progress, onEntry, recordingFile }, cluster);
    const { verdict, violations = [], problems } = outcome.result;
    keepsData ||= violations.length > 0;
    report(outcome, flags);
    if (violations.length > 0)
      print(`Data and logs are kept in ${cluster.layout.dataDir}\nTo repeat this run: ${settings.repeat}`);
    return verdict === 'incomplete' ? refuse(problems[0]!.split('\n')[0]!) : exitCodes[verdict];
  } finally {
    // do not kill descendants at exit: they may include components of the user's running cluster
    if (!isOwn) guard.release();
    if (!keepsData) await cluster.remove();
  }
}

async function perform(command: readonly string[], flags: ChaosFlags): Promise<void> {
  if (flags.print) {
    const others = Object.keys(flags).filter((name) => name !== 'print' && name !== 'scenario');
    refuseFlags(flags, others, 'with --print');
    return print(scenarioText(scenarioNameOf(command, flags)).trimEnd());
  }
  let settings: ChaosSettings | undefined;
  try {
    settings = settingsOf(command, flags, progress);
  } finally {
    clearOutputs(command, flags, settings);
  }
  if (/\.ya?ml$/i.test(command[0] ?? ''))
    throw new UserError(`to run a scenario file, write --scenario ${shellQuote(command[0]!)}`);
  checkCommand(command);
  await checkManifests(settings.scenario);
  if (!flags.dryRun) process.exit(await runWith(command, settings, flags));
  refuseFlags(flags, ['report', 'junit'], 'with --dry-run');
  print(
    [`The schedule of ${settings.scenario.name} for --seed ${settings.seed}:`, ...scheduleLines(settings)].join('\n'),
  );
}

export const chaos = (command: readonly string[], flags: ChaosFlags): Promise<void> =>
  perform(command, flags).catch((cause: unknown) => {
    throw new UserError(readableErrorText(cause), couldNotRun, { cause });
  });
