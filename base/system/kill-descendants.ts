import { randomBytes } from 'node:crypto';
import { notice } from '../print.ts';
import { spawn } from './spawn.ts';
import { endSignals } from './end-signals.ts';

/** The time that a command has for its own clean-up after a signal. */
const cleanUpMs = 15_000;

/**
 * The script waits until its stdin closes, which happens no matter how Kuorum's process ends. It then sends SIGTERM to
 * each process that has the environment variable named by `$1`, and SIGKILL 3 s later. If the script reads a line from
 * stdin first, it exits without killing anything.
 */
const guardScript = `
read -r _ && exit
marked() {
  if [ -e /proc/self/environ ]; then grep -ls "$1=" /proc/[0-9]*/environ | cut -d/ -f3
  else ps axeww -o pid,command | sed -n "s/^ *\\([0-9]*\\) .* $1[=].*/\\1/p"; fi
}
for signal in TERM CONT CONT KILL KILL KILL; do
  pids=$(marked "$1")
  [ -n "$pids" ] || exit
  kill -s $signal $pids
  [ $signal = TERM ] || sleep 1.5
done`;

export interface Guard {
  /** the environment variable that marks the processes to kill. Remove it for a child that must outlive this process */
  readonly variable: string;
  /** stops the guard, so that the remaining processes may outlive this one */
  release(): void;
}

/**
 * Makes sure that children started after this call, and their descendants, die with this process, even on SIGKILL.
 * If this process still runs `cleanUpMs` after a signal, it exits with `exitCode`. The caller must handle the signals,
 * and should exit sooner.
 */
export function killDescendantsOnExit(exitCode: number): Guard {
  const variable = `KUORUM_RUN_${randomBytes(8).toString('hex')}`;
  const guard = spawn('/bin/sh', ['-c', guardScript, 'kuorum-guard', variable], {
    detached: true, // Ctrl-C or a signal to our process group must not kill the guard
    stdio: ['pipe', 'ignore', 'ignore'],
    cwd: '/',
    env: { ...process.env, PATH: `${process.env['PATH']}:/usr/bin:/bin` },
  });
  guard.unref();
  guard.on('error', ({ message }) => {
    notice(`if this command is killed, its processes will keep running: ${message}`);
  });
  guard.stdin.on('error', () => {}); // a write fails if the guard was killed; ignore that
  process.env[variable] = '1';
  const giveUp = (): never => {
    notice(`the clean-up is still running ${cleanUpMs / 1000} s after the signal; giving up`);
    return process.exit(exitCode);
  };
  for (const name of endSignals) process.once(name, () => setTimeout(giveUp, cleanUpMs).unref());
  return { variable, release: () => void guard.stdin.write('\n') };
}
