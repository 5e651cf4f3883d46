import { createInterface } from 'node:readline/promises';
import { UserError } from '../base/user-error.ts';

/** True if stdin and stdout are a terminal, so that a user can answer a prompt. */
export const canAsk = (): boolean => process.stdin.isTTY && process.stdout.isTTY;

/** Returns the user's answer, or '' after Ctrl-C or Ctrl-D. */
export async function ask(question: string): Promise<string> {
  const terminal = createInterface({ input: process.stdin, output: process.stdout });
  const closed = new Promise<string>((resolve) => terminal.once('close', () => resolve('')));
  try {
    return (await Promise.race([terminal.question(question), closed])).trim();
  } finally {
    terminal.close();
  }
}

/** Asks a yes-or-no question. Unless the user agrees, throws an error that says that nothing was `done`. */
export async function confirm(question: string, done: 'deleted' | 'changed'): Promise<void> {
  if (!/^y(es)?$/i.test(await ask(`${question} [y/N] `))) throw new UserError(`cancelled: nothing was ${done}`);
}
