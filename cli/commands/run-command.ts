import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { constants } from 'node:os';
import { endSignals } from '../../base/system/end-signals.ts';
import { UserError } from '../../base/user-error.ts';

/** The conventional shell exit codes. */
const notFoundCode = 127;
const notExecutableCode = 126;
const signalCode = 128;

export interface Ending {
  /** the exit code that a shell would report */
  readonly code: number;
  /** the user interrupted the command */
  readonly isInterrupted: boolean;
}

function startError(name: string, { code, message }: NodeJS.ErrnoException): UserError {
  if (code === 'EACCES') {
    return new UserError(
      `cannot run ${name}: permission denied. It must be an executable file (chmod +x)`,
      notExecutableCode,
    );
  }
  if (code !== 'ENOENT') return new UserError(`cannot run ${name}: ${message}`, notExecutableCode);
  if (!name.includes('/') || !existsSync(name)) return new UserError(`${name}: command not found`, notFoundCode);
  return new UserError(
    `cannot run ${name}: its interpreter does not exist. Check its #! line, also for Windows line endings`,
    notFoundCode,
  );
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
