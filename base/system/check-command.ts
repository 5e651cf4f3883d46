import { accessSync, closeSync, constants, existsSync, openSync, readSync, statSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { shellQuote } from '../text/shell-quote.ts';
import { UserError } from '../user-error.ts';

/** Linux reads at most this much of a script's shebang line. */
const firstLineBytesMax = 256;
/** The conventional shell exit codes. */
const notFoundCode = 127;
const notExecutableCode = 126;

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

function obstacleOf(program: string): UserError | undefined {
  const isPath = program.includes('/');
  const folders = isPath ? ['.'] : (process.env['PATH'] ?? '/usr/bin:/bin').split(delimiter);
  const files = folders.map((folder) => resolve(folder, program)).filter((file) => allows(file, constants.F_OK));
  if (files.length === 0) {
    if (isPath && existsSync(program)) return new UserError(`${program} is not a file`, notExecutableCode);
    const hint = `. For the file in this folder, write ${shellQuote(`./${program}`)}`;
    return new UserError(`${program}: command not found${allows(program, constants.F_OK) ? hint : ''}`, notFoundCode);
  }
  const file = files.find((one) => allows(one, constants.X_OK));
  if (file === undefined) {
    const path = shellQuote(isPath ? program : files[0]!);
    return new UserError(`${program} is not executable. Run: chmod +x ${path}`, notExecutableCode);
  }
  const line = firstLineOf(file);
  const interpreter = /^#!\s*(\S+)/.exec(line)?.[1];
  if (interpreter === undefined) return undefined;
  if (line.endsWith('\r'))
    return new UserError(
      `${program} has Windows line ends (CRLF), which break its #! line. Save it with LF`,
      notFoundCode,
    );
  if (existsSync(interpreter)) return undefined;
  return new UserError(`${program} needs the interpreter ${interpreter}, which does not exist`, notFoundCode);
}

/** Throws a UserError if the user's program cannot be started, so that the command fails before it starts a cluster. */
export function checkCommand([program]: readonly string[]): void {
  const obstacle = program === undefined ? undefined : obstacleOf(program);
  if (obstacle !== undefined) throw obstacle;
}

/** Explains an error of `spawn`. The result has the exit code that a shell would report. */
export const startError = (program: string, { message }: Error): UserError =>
  obstacleOf(program) ?? new UserError(`cannot run ${program}: ${message}`, notExecutableCode);
