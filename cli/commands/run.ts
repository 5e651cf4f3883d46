import { lstatSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { checkWritableFile, checkWritableFolder } from '../../base/files/check-writable.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadUsersCluster } from '../../client/users-kubeconfig.ts';
import { loadState } from '../../cluster/files.ts';
import { readableErrorText } from '../../cluster/process.ts';
import { problemsText } from '../../diagnosis/problems-text.ts';
import { readCluster } from '../../diagnosis/read-cluster.ts';
import { startCluster } from '../../library/start-cluster.ts';
import { manifestFilesAt } from '../../library/read-manifests.ts';
import { recordCluster } from '../recording/record-cluster.ts';
import { commandName } from './greeting.ts';
import { runCommand } from './run-command.ts';
import { linkedAbort, unlessAborted } from '../../base/abort.ts';
import { notice } from '../../base/print.ts';
import { abortOnEndSignals } from '../../base/system/end-signals.ts';
import { timeoutSignal } from '../../base/time/timeout.ts';

export interface RunOptions {
  readonly replicas?: number;
  readonly nodes?: number;
  readonly runtime?: string;
  /** files and folders with manifests */
  readonly apply?: readonly string[];
  /** where to save the cluster's recording (for `kuorum replay`) if the command fails */
  readonly record?: string;
}

/** Long enough for a busy machine. */
const nodeTimeoutMs = 180_000;
/** The command may have left the cluster without a majority, so that its API does not answer. */
const problemsTimeoutMs = 30_000;

/** Returns the default recording path. Each user has one such file, which a later failed run overwrites. */
function defaultFile(): string {
  const uid = process.getuid?.() ?? 0;
  const file = join(tmpdir(), `kuorum-failed-run-${uid}.tgz`);
  const old = lstatSync(file, { throwIfNoEntry: false });
  // keep another user's file, and the recording of a run that failed while this one ran
  const isFree = old === undefined || (old.isFile() && old.uid === uid && old.mtimeMs < performance.timeOrigin);
  return isFree ? file : join(tmpdir(), `kuorum-failed-run-${uid}-${process.pid}.tgz`);
}

async function keepFailure(
  dataDir: string,
  command: readonly string[],
  exitCode: number,
  record?: string,
): Promise<void> {
  const file = record === undefined ? defaultFile() : resolve(record);
  const what = `${command[0]} ended with exit code ${exitCode}.`;
  try {
    await recordCluster(loadState(dataDir), file, { command: command.join(' '), exitCode });
    notice(`${what} To look into the cluster: ${commandName()} replay ${shellQuote(file)}`);
  } catch (error) {
    notice(`${what} The cluster could not be recorded: ${readableErrorText(error)}`);
  }
}

/** Prints what `kuorum why` would show. The user cannot run it later, because `run` deletes the cluster. */
async function showProblems(kubeconfig: string, interrupted: AbortSignal): Promise<void> {
  const client = createKubeClient(loadUsersCluster([kubeconfig]).config);
  const problems = readCluster(client, 'default').then((reading) => problemsText(client, reading, { namespace: '' }));
  const { signal } = linkedAbort([interrupted, timeoutSignal(problemsTimeoutMs)]).controller;
  const text = await unlessAborted(problems, signal).catch(() => '');
  await client.close();
  if (text !== '') notice(`problems in the cluster:\n${text}`);
}

/** Runs a command against a temporary cluster. Resolves with the command's exit code. */
export async function run(command: readonly string[], options: RunOptions): Promise<number> {
  const { apply = [], record, ...choices } = options;
  const [name = '', ...args] = command;
  if (record !== undefined) {
    checkWritableFile(record, [...apply.flatMap(manifestFilesAt), ...command]);
    checkWritableFolder(dirname(record)); // a recording replaces the old file by a rename
  }
  // print warnings as kubectl does, without the PID and hint that Node.js adds
  process.removeAllListeners('warning').on('warning', ({ message }) => process.stderr.write(`Warning: ${message}\n`));
  const cluster = await startCluster(choices);
  try {
    await cluster.apply(...apply);
    // a cluster in one process starts its nodes last, and `kubectl wait node --all` fails if there is none yet
    for (const node of loadState(cluster.dataDir).nodes)
      await cluster.waitFor(`node/${node.name}`, 'Ready', { timeoutMs: nodeTimeoutMs });
    const { code, isInterrupted } = await runCommand(name, args, cluster.kubeconfig);
    if (code === 0 || isInterrupted) return code;
    const interrupted = abortOnEndSignals();
    await showProblems(cluster.kubeconfig, interrupted).catch(() => {}); // the command may have broken its kubeconfig
    if (!interrupted.aborted) await keepFailure(cluster.dataDir, command, code, record);
    return code;
  } finally {
    await cluster.stop();
  }
}
