import { accessSync, closeSync, constants, existsSync, openSync, readSync, statSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';

/** Linux reads at most this much of a script's shebang line. */
const firstLineBytesMax = 256;

function allows(file: string, mode: number): boolean {
  try {
    accessSync(file, mode);
    return statSync(file).isFile();
  } catch {
    return false;
  }
}

function firstLineOf(file: string): string {
  if (!allows(file, constants.R_OK)) return '';
  const descriptor = openSync(file, 'r');
  const bytes = Buffer.alloc(firstLineBytesMax);
  const count = readSync(descriptor, bytes);
  closeSync(descriptor);
  return bytes.toString('utf8', 0, count).split('\n')[0]!;
}

function obstacleOf(program: string): string | undefined {
  const isPath = program.includes('/');
  const folders = isPath ? ['.'] : (process.env['PATH'] ?? '/usr/bin:/bin').split(delimiter);
  const files = folders.map((folder) => resolve(folder, program)).filter((file) => allows(file, constants.F_OK));
  if (files.length === 0) {
    if (isPath) return existsSync(program) ? 'is not a file' : 'does not exist';
    const isHere = allows(program, constants.F_OK);
    return `is not in PATH${isHere ? `. For the file in this folder, write ${shellQuote(`./${program}`)}` : ''}`;
  }
  const file = files.find((one) => allows(one, constants.X_OK));
  if (file === undefined) return `is not executable. Run: chmod +x ${shellQuote(isPath ? program : files[0]!)}`;
  const line = firstLineOf(file);
  const interpreter = /^#!\s*(\S+)/.exec(line)?.[1];
  if (interpreter === undefined) return undefined;
  if (line.endsWith('\r')) return 'has Windows line ends (CRLF), which break its #! line. Save it with LF';
  return existsSync(interpreter) ? undefined : `needs the interpreter ${interpreter}, which does not exist`;
}

/** Throws a UserError if the user's program cannot be started, so that the command fails before it starts a cluster. */
export function checkCommand([program]: readonly string[]): void {
  const obstacle = program === undefined ? undefined : obstacleOf(program);
  if (obstacle !== undefined) throw new UserError(`${program} ${obstacle}`);
}
