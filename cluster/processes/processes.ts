import { maybeReadJson } from '../../base/files/read-json.ts';
import { makeFolderSync } from '../../base/files/make-folder.ts';
import { closeSync, existsSync, openSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { sleep } from '../../base/clock.ts';
import { type Finding, fault } from '../../base/system/finding.ts';
import { UserError } from '../../base/user-error.ts';
import { saveExportVariables, savedExportVariables, withSavedExportVariables } from './export-variables.ts';
import type { ExportVariables } from './export-variables.ts';
import { type RecordedProcess, isCopiedRun } from './copied-runs.ts';
import { exitMessage } from './exit-message.ts';
import { machineErrorText } from './lifecycle/machine-error.ts';
import { componentPids } from './port-owner.ts';
import { pausedText, plainName } from '../state/layout/component-names.ts';
import { routerName, componentsOf, fleetName, type Layout } from '../state/layout/layout.ts';
import type { KeyValues } from '../state/config/config-values.ts';
import { childrenOf, hasProc, processStartOf, processStateOf } from '../../base/system/process-table.ts';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import { componentEnvironment, postponedCaCerts } from './component-environment.ts';
import { version } from '../../base/version.ts';
import { killIfThere } from '../../base/system/send-signal.ts';
import { spawn } from '../../base/system/spawn.ts';
import { startFileHashes, type FileHashes } from '../state/config/start-files.ts';
import { ownBuild, ownProgram } from '../../base/own-program.ts';
import { isMissing, undefinedIfMissing } from '../../base/files/is-missing.ts';
import { undefinedUnlessShortage } from '../../base/system/shortage.ts';

/**
 * The record of a component's process in <data-dir>/run. Commands find the process by this file, so no supervisor is
 * needed.
 */
interface RunFile extends RecordedProcess {
  /** the size of the log file when the process started */
  readonly logBytes?: number;
  /** true after `kuorum kill` */
  readonly killed?: boolean;
  /** true once a command has begun to stop it */
  readonly isStopping?: boolean;
  /** true if the cluster failed to start, and the command therefore stopped this component */
  readonly isAborted?: boolean;
  /** describes the data corruption that made a replica stop */
  readonly damage?: string;
  /** true if `pid` is a shell that restarts the component. The component is that shell's only child */
  readonly restarts?: boolean;
  /** identifies the process's Kuorum build (see `ownBuild`); absent if `layout.programs` chose another version */
  readonly build?: string | undefined;
  /** the release of that build; older releases did not record it */
  readonly version?: string | undefined;
  /** true once a replica has stopped its API server and controllers, and runs only its store member */
  readonly hasNoClients?: boolean;
  /** the old values of the cluster.yaml keys that have changed since the process started */
  readonly oldSettings?: KeyValues;
  /** the result of `startFileHashes` when the process started */
  readonly fileHashes?: FileHashes;
}

export type RunState = 'running' | 'paused' | 'stopped';

export interface ComponentState {
  readonly component: string;
  readonly state: RunState;
  readonly pid: number | undefined;
}

/** A log above this size is rotated, which replaces the previous rotated log. */
export const logBytesMax = 16 * 1024 * 1024;

const runFileOf = (layout: Layout, component: string): string => join(layout.runDir, `${component}.json`);
export const logFileOf = (layout: Layout, component: string): string => join(layout.logDir, `${component}.log`);

/** The processes that a search has found, by data folder. We search only once, because callers poll `stateOf`. */
const searches = new Map<string, ReadonlyMap<string, RunFile>>();

/** Finds the process of a component whose run file is missing or damaged. */
function searchRun({ dataDir, logDir, pkiDir }: Layout, component: string): RunFile | undefined {
  if (!searches.has(dataDir)) {
    const pids = hasProc && [logDir, pkiDir].some(existsSync) ? [...componentPids(dataDir)] : [];
    searches.set(dataDir, new Map(pids.map(([name, pid]) => [name, { pid, started: processStartOf(pid) ?? '' }])));
  }
  const run = searches.get(dataDir)?.get(component);
  return run && processStartOf(run.pid) === run.started && processStateOf(run.pid) !== 'gone' ? run : undefined;
}

/** `onReadError` throws for those errors that must not count as a missing file. */
function readRun(layout: Layout, component: string, onReadError = undefinedUnlessShortage): RunFile | undefined {
  const file = runFileOf(layout, component);
  let run: RunFile | undefined;
  try {
    run = JSON.parse(readFileSync(file, 'utf8')) as RunFile;
  } catch (error) {
    if (!(error instanceof SyntaxError)) onReadError(error);
  }
  return isCopiedRun(layout.runDir, basename(file), run) ? undefined : (run ?? searchRun(layout, component));
}

/** Throws if this process lacks the descriptors or memory to find out. Timers use `isKnownToBe` instead. */
export function stateOf(layout: Layout, component: string): ComponentState {
  const stopped: ComponentState = { component, state: 'stopped', pid: undefined };
  const run = readRun(layout, component);
  if (run === undefined) return stopped;
  if (processStartOf(run.pid) !== run.started) return stopped;
  const pid = run.restarts === true ? childrenOf(run.pid)[0] : run.pid;
  const state = pid === undefined ? 'gone' : processStateOf(pid);
  return state === 'gone' ? stopped : { component, state, pid };
}

/** True if a component is in this state. False if it is not, or if its state cannot be read. */
export function isKnownToBe(layout: Layout, component: string, state: RunState): boolean {
  try {
    return stateOf(layout, component).state === state;
  } catch {
    return false;
  }
}

/** Ends the shell that restarts a component, so that the component stays down. */
export function endRestarts(layout: Layout, component: string): void {
  const run = readRun(layout, component);
  if (run?.restarts !== true || processStartOf(run.pid) !== run.started) return;
  killIfThere(run.pid, 'SIGSTOP'); // pause the shell first, so that it cannot restart the component
  try {
    noteStart(layout, component, stateOf(layout, component).pid, run.logBytes ?? 0);
  } finally {
    killIfThere(run.pid);
  }
}

/** Returns all components of the layout, plus any others that still have a run file, such as removed nodes. */
export function everyComponent(layout: Layout): string[] {
  const files = existsSync(layout.runDir) ? readdirSync(layout.runDir) : [];
  const started = files.flatMap((file) => /^(.+)\.json$/.exec(file)?.[1] ?? []);
  return [...new Set([...componentsOf(layout), ...started])];
}

/** Returns the components that have a process, paused or not. */
export const runningComponents = (layout: Layout): string[] =>
  everyComponent(layout).filter((component) => stateOf(layout, component).pid !== undefined);

/** Reports running components that have lost their run files. Their sockets in the same folder may be gone, too. */
export function checkRunFiles(layout: Layout): Finding[] {
  const files = runningComponents(layout).map((component) => runFileOf(layout, component));
  const lost = files.filter((file) => maybeReadJson(file) === undefined).map((file) => basename(file));
  if (lost.length === 0) return [];
  const text = `${layout.runDir} has lost files of running components (${lost.join(', ')})`;
  return [fault('processes', text, 'kuorum down && kuorum up')];
}

function openLog(layout: Layout, component: string): number {
  makeFolderSync(layout.logDir, 0o700);
  const path = logFileOf(layout, component);
  if (logBytesOf(layout, component) > logBytesMax) renameSync(path, `${path}.1`);
  return openSync(path, 'a', 0o600);
}

/** The command line and environment of a component's process. */
export interface ComponentProgram {
  readonly words: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** V8 flags for a process that holds thousands of small objects. Frequent garbage collection keeps its heap small. */
const smallHeap = ['--max-semi-space-size=1', '--optimize-for-size'];
/**
 * Turns off V8's memory reducer, which would run an extra full garbage collection 100 s after the start. That
 * collection costs each replica 0.3 s of CPU time, and frees little.
 */
const steadyHeap = ['--no-memory-reducer'];

/** Limits V8's young generation, which would otherwise grow to 48 MB. Only replicas need that much. */
const smallNursery = '--max-semi-space-size=1';

function heapFlagsOf(component: string): readonly string[] {
  if (component === fleetName || component === routerName) return smallHeap;
  if (component.startsWith('replica-')) return steadyHeap;
  return component === 'front' ? [smallNursery] : [...steadyHeap, smallNursery];
}

/** True for the components that read the OTEL_ variables: the balancer exports logs, and replicas write audit logs. */
const exportsLogs = (component: string): boolean => component === 'front' || component.startsWith('replica-');
const keepsVariables = (layout: Layout): boolean =>
  everyComponent(layout).some((name) => exportsLogs(name) && stateOf(layout, name).pid !== undefined);

/** Returns the OTEL_ variables of a running cluster. Undefined if a start would use those of this process. */
export const keptExportVariables = (layout: Layout): ExportVariables | undefined =>
  keepsVariables(layout) ? savedExportVariables(layout) : undefined;

export function programOf(layout: Layout, component: string): ComponentProgram {
  const other = layout.programs?.[component];
  const { file, flags } = other === undefined ? ownProgram() : { file: other, flags: [] };
  return {
    words: [
      process.execPath,
      ...flags,
      ...heapFlagsOf(component),
      ...(component === routerName
        ? [join(dirname(file), '..', 'dist', 'boundary.cjs'), layout.dataDir]
        : [file, 'component', component, '--data-dir', layout.dataDir]),
    ],
    environment: {
      ...componentEnvironment,
      ...(exportsLogs(component) ? withSavedExportVariables(layout) : process.env),
      ...(other === undefined && (component === routerName || component.startsWith('node-')) && postponedCaCerts()),
      NOTIFY_SOCKET: undefined, // only `kuorum up` itself notifies systemd
      // lets components restart crashed ones and repair damaged replicas. Off if `layout.environment` is set: it is not
      // saved to disk, so a restarted component would lose those variables
      KUORUM_FRONT_HEALS: layout.environment === undefined ? '1' : undefined,
      ...layout.environment?.[component],
    },
  };
}

/** Opens the log of a component that is about to start. Throws if the component is already running. */
export function openLogToStart(layout: Layout, component: string): { readonly log: number; readonly logBytes: number } {
  const before = stateOf(layout, component);
  if (before.state === 'paused') throw new UserError(pausedText(component));
  if (before.pid !== undefined) throw new UserError(`${plainName(component)} is already running (pid ${before.pid})`);
  const log = openLog(layout, component);
  return { log, logBytes: logBytesOf(layout, component) };
}

/** Starts a component in the background. It outlives this process. */
export async function startProcess(layout: Layout, component: string): Promise<void> {
  if (exportsLogs(component) && !keepsVariables(layout)) saveExportVariables(layout);
  const { log, logBytes } = openLogToStart(layout, component);
  const { words, environment } = programOf(layout, component);
  const [program = '', ...args] = words;
  const child = spawn(program, args, { detached: true, stdio: ['ignore', log, log], env: environment });
  closeSync(log);
  child.unref();
  if (child.pid === undefined) {
    const error = await new Promise<Error>((resolve) => child.once('error', resolve));
    throw new UserError(`${plainName(component)} could not be started: ${machineErrorText(error) ?? error.message}`);
  }
  noteStart(layout, component, child.pid, logBytes);
}

/**
 * Records a component's start. `pid` is undefined if the process has already ended. `restarts` means that the process
 * is a shell that restarts the component.
 */
export function noteStart(
  layout: Layout,
  component: string,
  pid: number | undefined,
  logBytes: number,
  restarts?: true,
): void {
  const build = layout.programs?.[component] === undefined ? ownBuild() : undefined;
  try {
    const started = pid === undefined ? undefined : processStartOf(pid);
    const run: RunFile = {
      pid: pid ?? 0,
      started: started ?? '',
      runDir: layout.runDir,
      logBytes,
      restarts,
      build,
      version: build && version,
      fileHashes: startFileHashes(layout.config),
    };
    writeWholeSync(runFileOf(layout, component), JSON.stringify(run), { isDurable: false });
  } catch (error) {
    if (pid !== undefined) killIfThere(pid); // without its record, no command could stop it
    throw error;
  }
}

/** Records in the run file why a component's process is ending. */
export function noteEnd(layout: Layout, component: string, why: Partial<RunFile>): void {
  try {
    const run = readRun(layout, component, undefinedIfMissing);
    writeWholeSync(runFileOf(layout, component), JSON.stringify({ ...run, ...why }), { isDurable: false });
  } catch {
    // ignore a full or failing disk: the process must still end, even if `kuorum status` then cannot show why
  }
}

/** Records that a failed start has stopped a component, unless the component still has a run file or never ran. */
export function noteAborted(layout: Layout, component: string): void {
  if (readRun(layout, component) === undefined && existsSync(logFileOf(layout, component)))
    noteEnd(layout, component, { pid: 0, started: '', isStopping: true, isAborted: true });
}

export const oldSettingsOf = (layout: Layout, component: string): KeyValues =>
  readRun(layout, component)?.oldSettings ?? {};

export const fileHashesOf = (layout: Layout, component: string): FileHashes =>
  readRun(layout, component)?.fileHashes ?? {};

/** Records the old values of changed settings in each run file: a component uses them until it restarts. */
export function noteOldSettings(layout: Layout, replaced: KeyValues): void {
  for (const component of runningComponents(layout)) {
    const run = readRun(layout, component);
    const text = JSON.stringify({ ...run, oldSettings: { ...replaced, ...run?.oldSettings } });
    writeWholeSync(runFileOf(layout, component), text, { isDurable: false });
  }
}

/** Returns the build that a component runs. Undefined if an older version of Kuorum started the component. */
export const buildOf = (layout: Layout, component: string): string | undefined => readRun(layout, component)?.build;

/** Returns the release that a component runs, if it is known. */
export const versionOf = (layout: Layout, component: string): string | undefined =>
  buildOf(layout, component) === ownBuild() ? version : readRun(layout, component)?.version;

export const hasNoClients = (layout: Layout, replica: string): boolean =>
  readRun(layout, replica)?.hasNoClients === true;

/** Returns a description of the data corruption that made a replica stop, if any. */
export function notedDamageOf(layout: Layout, replica: string): string | undefined {
  const damage = readRun(layout, replica)?.damage;
  return damage !== undefined && stateOf(layout, replica).state === 'stopped' ? damage : undefined;
}

/** True if commands such as `kuorum down` have stopped all components. Crashed or killed ones do not count. */
export function isStoppedByCommand(layout: Layout): boolean {
  const hasNoRuns = (): boolean => everyComponent(layout).every((name) => readRun(layout, name) === undefined);
  if (!hasNoRuns()) return false;
  searches.delete(layout.dataDir); // components may have started since the search
  return hasNoRuns();
}

/** True if the component has ended, but was not stopped or killed by a command, and did not stop on damaged data. */
export function hasCrashed(layout: Layout, component: string): boolean {
  if (stateOf(layout, component).state !== 'stopped') return false;
  const run = readRun(layout, component);
  if (run === undefined || run.killed === true || run.isStopping === true || run.damage !== undefined) return false;
  return stateOf(layout, component).state === 'stopped'; // the record may be that of a new start
}

const reasonLines = 50;

/** Returns a message that says why a component is not running. Undefined if it is running. */
export function stopReasonOf(layout: Layout, component: string): string | undefined {
  if (stateOf(layout, component).state !== 'stopped') return undefined;
  const run = readRun(layout, component);
  if (run === undefined) return existsSync(logFileOf(layout, component)) ? 'stopped by a command' : 'never started';
  if (run.killed === true) return 'killed with `kuorum kill`';
  if (run.isAborted === true) return 'stopped because the cluster failed to start';
  if (run.isStopping === true) return 'stopped by a command';
  const words = exitMessage(linesOfLastRun(layout, component, reasonLines));
  return `ended by itself: ${words ?? 'its log has no error, so it was probably killed, ran out of memory or processes, or the machine restarted'}`;
}

/** Resolves when the process has ended and released its ports and files. */
export async function untilGone(pid: number): Promise<void> {
  while (processStateOf(pid) !== 'gone') await sleep(5);
}

/** True if a command has begun to stop the component, and its process has not ended yet. */
export const isStopping = (layout: Layout, component: string): boolean =>
  readRun(layout, component)?.isStopping === true && stateOf(layout, component).pid !== undefined;

/** True if the component still runs, although the cluster's folder has moved since its start. */
export function hasOutlivedMove(layout: Layout, component: string): boolean {
  const { runDir = layout.runDir } = readRun(layout, component) ?? {};
  return runDir !== layout.runDir && isMissing(runDir) && stateOf(layout, component).pid !== undefined;
}

/** Deletes a component's run record, so that it counts as stopped by a command. */
export const forgetRun = (layout: Layout, component: string): void =>
  rmSync(runFileOf(layout, component), { force: true });

/** Returns the current size of a component's log, as an offset from which to read later lines. */
export function logBytesOf(layout: Layout, component: string): number {
  const path = logFileOf(layout, component);
  return existsSync(path) ? statSync(path).size : 0;
}

/** Returns the last `count` log lines of a component's latest run. */
export const linesOfLastRun = (layout: Layout, component: string, count: number): string[] =>
  lastLogLines(layout, component, count, readRun(layout, component)?.logBytes ?? 0);

/** Returns a component's last log lines after position `from`. */
export function lastLogLines(layout: Layout, component: string, count: number, from: number): string[] {
  const path = logFileOf(layout, component);
  if (!existsSync(path)) return [];
  const content = readFileSync(path);
  // if the log is shorter than `from`, it has been rotated since, so read all of it
  const since = content.length < from ? content : content.subarray(from);
  return since.toString().trimEnd().split('\n').slice(-count);
}
