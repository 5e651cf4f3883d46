import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { sleep } from '../../../base/clock.ts';
import { installCommand } from '../../../base/system/install-command.ts';
import { isInstalled } from '../../../base/system/programs.ts';
import { shellQuote } from '../../../base/text/shell-quote.ts';

const run = promisify(execFile);

export interface TerminalSize {
  readonly width: number;
  readonly height: number;
}

/**
 * The command with a terminal of its own, by script(1), which passes all keys on to that of the container.
 * The terminal's name is in `nameFile` once it does.
 */
export function withTerminal(command: readonly string[], nameFile: string): string[] {
  if (!isInstalled('script')) {
    throw new Error(
      `terminals need the program script on the node's machine. Run \`${installCommand('bsdutils', undefined, false)}\``,
    );
  }
  const inside = `stty raw -echo; tty >${shellQuote(nameFile)}; exec ${command.map(shellQuote).join(' ')}`;
  return ['script', '-qefc', inside, '/dev/null'];
}

const nameAttempts = 250;

/** A client may say the size before the terminal is there. */
export async function terminalNameIn(file: string): Promise<string | undefined> {
  for (let attempt = 0; attempt < nameAttempts; attempt++) {
    const text = await readFile(file, 'utf8').catch(() => '');
    if (text.endsWith('\n')) return text.trim();
    await sleep(20);
  }
  return undefined;
}

/** The OCI runtime hands the size on to the container's terminal. One that has ended keeps its size. */
export async function setTerminalSize(nameFile: string, { width, height }: TerminalSize): Promise<void> {
  const terminal = await terminalNameIn(nameFile);
  if (terminal === undefined) return;
  const isSize = (number: number): boolean => Number.isInteger(number) && number >= 0 && number <= 0xffff;
  if (!isSize(width) || !isSize(height)) throw new Error(`invalid size of a terminal: ${width}x${height}`);
  await run('stty', ['-F', terminal, 'cols', String(width), 'rows', String(height)]).catch(() => {});
}
