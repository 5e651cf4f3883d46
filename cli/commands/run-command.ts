import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { startError } from '../../base/system/check-command.ts';
import { endSignals } from '../../base/system/end-signals.ts';

/** A shell adds this to the number of the signal that ended a command. */
const signalCode = 128;

export interface Ending {
  /** the exit code that a shell would report */
  readonly code: number;
  /** the user interrupted the command */
  readonly isInterrupted: boolean;
}

/** Runs the command with `KUBECONFIG` set, and passes signals on to it. */
export function runCommand(name: string, args: readonly string[], kubeconfig: string): Promise<Ending> {
  return new Promise((resolve, reject) => {
    const command = spawn(name, args, { stdio: 'inherit', env: { ...process.env, KUBECONFIG: kubeconfig } });
    let isInterrupted = false;
    for (const signal of endSignals) {
      process.on(signal, () => {
        isInterrupted = true;
        // on a terminal, do not forward SIGINT: Ctrl-C already sends it to the command
        if (signal !== 'SIGINT' || !process.stdin.isTTY) command.kill(signal);
      });
    }
    command.once('error', (error) => reject(startError(name, error)));
    command.once('exit', (exitCode, signal) => {
      resolve({ code: exitCode ?? signalCode + constants.signals[signal ?? 'SIGKILL'], isInterrupted });
    });
  });
}
