import { runProgram } from '../command/run-program.ts';
import { checkOf } from '../report/run-result.ts';
import type { Part, Run } from '../run.ts';

export interface CommandLoad extends Part {
  /** resolves with the command's exit code. Fault injection stops when the command exits */
  readonly ended: Promise<number>;
}

/** Runs the user's command as the load. The run ends when the command exits. */
export function startCommand({ env, signal, tell }: Run, command: readonly string[]): CommandLoad {
  const ended = runProgram(command, { env, signal, input: 'inherit', onLine: (line) => tell('command', line) });
  const finish: Part['finish'] = async () => {
    const code = await ended;
    return checkOf('the command succeeds', code === 0 ? [] : [`${command[0]} ended with exit code ${code}`]);
  };
  return { ended, finish };
}
