import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { untilAborted } from '../../base/abort.ts';
import { abortOnEndSignals } from '../../base/system/end-signals.ts';
import { rfc3339 } from '../../base/clock.ts';
import { print, notice } from '../../base/print.ts';
import { kubeconfigLine } from './kubeconfig-line.ts';
import { UserError } from '../../base/user-error.ts';
import { withTemporaryFolder } from '../../base/files/with-temporary-folder.ts';
import type { BackupFile } from '../../store/etcd/backup/backup-file.ts';
import { withBackup } from '../backup/with-backup.ts';
import { changesIn, hasEncryptedValues, historyText, revisionAt } from '../recording/history.ts';
import { unpackRecording, type RecordingMetadata } from '../recording/recording-file.ts';
import { startReplayed } from '../recording/replayed-cluster.ts';
import { runCommand } from './run-command.ts';

export interface ReplayOptions {
  readonly at?: string;
  /** the object whose history to print; true if `--history` has no value */
  readonly history?: string | true;
  readonly port?: number;
}

function printHistory(store: BackupFile, target: string | undefined, marksFile: string): void {
  const marks = existsSync(marksFile) ? readFileSync(marksFile, 'utf8') : '';
  const hasEncrypted = hasEncryptedValues(store);
  if (hasEncrypted && target === undefined) notice('the history leaves out encrypted objects');
  let isEmpty = true;
  for (const line of historyText(store, target, marks)) {
    print(line);
    isEmpty = false;
  }
  if (isEmpty && target !== undefined) {
    throw new UserError(
      `the recording has no ${target}${hasEncrypted ? ', unless it is encrypted' : ''}. Write the kind in full, as in "deployment/web" or "shop/deployment/web"`,
    );
  }
}

async function revisionOf(folder: string, at: string | undefined): Promise<number | undefined> {
  if (at === undefined) return undefined;
  const onLate = (lastMs: number): void => notice(`--at ${at} is after the last change, at ${rfc3339(lastMs)} (UTC)`);
  const revision = await withBackup(join(folder, 'store.db'), (store) => revisionAt(changesIn(store), at, onLate));
  if (revision !== undefined) return revision;
  throw new UserError(
    `--at ${at} is not a time or revision in this recording. Write a time with seconds, as in 14:05:09; \`--history\` lists them`,
  );
}

function introduce(about: RecordingMetadata, revision: number | undefined, kubeconfig: string): void {
  const { recordedAt, cluster, command, exitCode } = about;
  const why = command === undefined ? '' : `, after \`${command}\` ended with exit code ${exitCode}`;
  const moment = revision === undefined ? recordedAt : `revision ${revision}, from a recording of ${recordedAt}`;
  print(`${cluster} as it was at ${moment}${why}. Nothing runs in this copy, and you can change its objects.\n`);
  print(`  ${kubeconfigLine(kubeconfig)}`);
  print('  kubectl get pods,events -A\n');
  print('Ctrl-C ends the replay.');
}

/** Starts a cluster from a recording. It runs until `command` exits or the user presses Ctrl-C. */
export const replay = (file: string, command: readonly string[], options: ReplayOptions): Promise<void> =>
  withTemporaryFolder(join(tmpdir(), 'kuorum-replay-'), (temporary) => replayIn(temporary, file, command, options));

async function replayIn(
  temporary: string,
  file: string,
  command: readonly string[],
  options: ReplayOptions,
): Promise<void> {
  const folder = join(temporary, 'recording');
  const dataDir = join(temporary, 'cluster');
  for (const each of [folder, dataDir]) mkdirSync(each);
  const about = await unpackRecording(file, folder);
  const { history, at, port } = options;
  if (history !== undefined) {
    if (at !== undefined || port !== undefined || command.length > 0)
      notice('--history opens no cluster, so --at, --port and a command have no effect');
    await withBackup(join(folder, 'store.db'), (store) =>
      printHistory(store, history === true ? undefined : history, join(folder, 'logs', 'marks.log')),
    );
    return;
  }
  const revision = await revisionOf(folder, at);
  if (revision !== undefined) notice('--at applies to objects. Logs are those of the end of the recording');
  const { kubeconfig } = await startReplayed({ folder, dataDir, about, port, revision });
  const interrupted = untilAborted(abortOnEndSignals()); // until now, a signal ends the process
  const [name, ...args] = command;
  if (name !== undefined) process.exit((await runCommand(name, args, kubeconfig)).code);
  introduce(about, revision, kubeconfig);
  await interrupted;
  process.exit(0);
}
