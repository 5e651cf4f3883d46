import { createInterface } from 'node:readline/promises';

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
