import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { sleep } from '../../../base/clock.ts';
import { readTextOrEmpty } from '../../../base/system/read-or-empty.ts';
import { installCommand } from '../../../base/system/install-command.ts';
import { isInstalled } from '../../../base/system/programs.ts';
import { shellQuote } from '../../../base/text/shell-quote.ts';

const run = promisify(execFile);

export interface TerminalSize {
  readonly width: number;
  readonly height: number;
}

/**
 * Wraps the command in script(1), which gives it a pseudo-terminal. Raw mode passes all keystrokes on to the container.
 * When the pseudo-terminal is ready, its device path is written to `nameFile`.
 */
export function withTerminal(command: readonly string[], nameFile: string): string[] {
  if (!isInstalled('script')) {
    throw new Error(
      `terminals need script(1) on the node's machine. Run \`${installCommand('bsdutils', undefined, false)}\``,
    );
  }
  const inside = `stty raw -echo; tty >${shellQuote(nameFile)}; exec ${command.map(shellQuote).join(' ')}`;
  return ['script', '-qefc', inside, '/dev/null'];
}

const nameAttempts = 250;

/** Waits for the terminal's device path, because a client may request a resize before the terminal exists. */
export async function terminalNameIn(file: string): Promise<string | undefined> {
  for (let attempt = 0; attempt < nameAttempts; attempt++) {
    const text = await readTextOrEmpty(file).catch(() => ''); // out of descriptors or memory: try again
    if (text.endsWith('\n')) return text.trim();
    await sleep(20);
  }
  return undefined;
}

/**
 * Resizes the terminal of script(1). The OCI runtime forwards the size to the container's terminal. Does nothing if the
 * terminal is closed.
 */
export async function setTerminalSize(nameFile: string, { width, height }: TerminalSize): Promise<void> {
  const terminal = await terminalNameIn(nameFile);
  if (terminal === undefined) return;
  const isSize = (number: number): boolean => Number.isInteger(number) && number >= 0 && number <= 0xffff;
  if (!isSize(width) || !isSize(height)) throw new Error(`invalid terminal size: ${width}x${height}`);
  await run('stty', ['-F', terminal, 'cols', String(width), 'rows', String(height)]).catch(() => {});
}
