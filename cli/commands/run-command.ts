import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { startError } from '../../base/system/check-command.ts';
import { endSignals } from '../../base/system/end-signals.ts';
import { GroupSignals } from '../../base/system/group-signals.ts';
import { processGroupOf } from '../../base/system/process-table.ts';
import { UserError } from '../../base/user-error.ts';
import { environmentFor } from '../../cluster/files.ts';

/** A shell adds this to the number of the signal that ended a command. */
const signalCode = 128;

export interface Ending {
  /** the exit code that a shell would report */
  readonly code: number;
  /** the user interrupted the command */
  readonly isInterrupted: boolean;
}

/**
 * Runs the command with `KUBECONFIG` set, and passes on the signals that it does not get itself.
 * The command stays in this process group, so that it keeps the terminal and dies if the group is killed.
 */
export async function runCommand(name: string, args: readonly string[], kubeconfig: string): Promise<Ending> {
  if (kubeconfig.includes(delimiter))
    throw new UserError(
      `KUBECONFIG cannot name ${kubeconfig}. Set TMPDIR to a folder without "${delimiter}" in its path`,
    );
  const groupSignals = new GroupSignals();
  return new Promise<Ending>((resolve, reject) => {
    const maybeForward = async (signal: NodeJS.Signals): Promise<void> => {
      const wasSentToGroup = await groupSignals.wasSentToGroup(signal);
      // some commands, such as `timeout`, move to a group of their own
      if (!wasSentToGroup || processGroupOf(command.pid!) !== processGroupOf(process.pid)) command.kill(signal);
    };
    let isInterrupted = false;
    for (const signal of endSignals) {
      process.on(signal, () => {
        isInterrupted = true;
        void maybeForward(signal);
      });
    }
    // kubectl caches discovery by port, and an earlier cluster on this port may have had other CRDs
    const env = { KUBECACHEDIR: join(dirname(kubeconfig), 'cache'), ...process.env, ...environmentFor(kubeconfig) };
    const command = spawn(name, args, { stdio: 'inherit', env });
    command.once('error', (error) => reject(startError(name, error)));
    command.once('exit', (exitCode, signal) => {
      resolve({ code: exitCode ?? signalCode + constants.signals[signal ?? 'SIGKILL'], isInterrupted });
    });
  }).finally(() => groupSignals.close());
}
