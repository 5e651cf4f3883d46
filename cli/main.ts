import type { Command } from 'commander';
import { UserError } from '../base/user-error.ts';
import { readableErrorText } from '../cluster/process.ts';
import { clusterReminder } from './choice/cluster-reminder.ts';
import { exitOnFailedOutput, isClosedOutput } from './failed-output.ts';
import { createProgram } from './program.ts';

/** Node.js exits with 0 when its event loop runs empty, even if the command still awaits a promise. */
async function failIfUnfinished(command: Promise<unknown>): Promise<void> {
  const fail = (): void => {
    process.stderr.write('kuorum: the command did not finish: it waited for something that can no longer happen\n');
    process.exitCode ||= 1;
  };
  // wait for 'exit', because another listener of 'beforeExit' may still let the command finish
  const onEmpty = (): void => void process.once('exit', fail);
  process.once('beforeExit', onEmpty);
  await command.finally(() => process.off('beforeExit', onEmpty).off('exit', fail));
}

/** Runs the command line. */
export async function main(argv: readonly string[]): Promise<void> {
  let chosen: Command | undefined;
  try {
    const program = createProgram().hook('preAction', (_, command) => void (chosen = command));
    await failIfUnfinished(program.parseAsync([...argv]));
  } catch (error) {
    if (isClosedOutput(error)) process.exit(0);
    const { flushLogs } = await import('../base/log.ts'); // loaded late, because many commands never log
    await flushLogs();
    const message = readableErrorText(error);
    process.stderr.write(`kuorum: ${message}${chosen ? clusterReminder(message, chosen) : ''}\n`);
    // exit explicitly: servers or timers that started before the failure would keep the process alive
    process.exit(error instanceof UserError ? error.exitCode : 1);
  }
}

// hide deprecation warnings, because users cannot fix the libraries that cause them
process.noDeprecation = true;
process.stdout.on('error', exitOnFailedOutput);
// a message that cannot be written, as in `kuorum run … 2>&1 | head -1`, must not change the exit code
process.stderr.on('error', () => {});
void main(process.argv);
