import type { ChildProcess } from 'node:child_process';
import { mountEnvironment, searchPath } from '../../base/system/programs.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { spawn } from '../../base/system/spawn.ts';

export interface ProgramOptions {
  readonly cwd?: string;
  readonly input?: string;
  /** discards the output; for programs that start background processes, which would keep the output pipe open */
  readonly isSilent?: boolean;
}

/** Output is truncated to this size, because all programs share one pipe, on which larger writes could interleave. */
const outputBytesMax = 3500;

/** bash writes each line separately, so answers could interleave. There, this command puts \x01 for each newline. */
const joinLines = `[ -z "$BASH_VERSION" ] || { text=\${text:0:${outputBytesMax}}; text=\${text//$'\\n'/$'\\1'}; }`;

interface Waiting {
  readonly resolve: (answer: { readonly code: number; readonly output: string }) => void;
  readonly reject: (error: Error) => void;
}

/**
 * Starts programs through a long-lived shell, which forks much faster than this large process. That matters because
 * starting a pod runs a dozen programs.
 */
export class ProgramStarter {
  readonly #shellPath: string;
  readonly #waiting = new Map<number, Waiting>();
  #shell: ChildProcess | undefined;
  #next = 0;

  constructor(shellPath = '/bin/sh') {
    this.#shellPath = shellPath;
  }

  run(
    argv: readonly string[],
    { cwd = '/', input, isSilent = false }: ProgramOptions,
  ): Promise<{ code: number; output: string }> {
    const id = this.#next++;
    const command = `cd ${shellQuote(cwd)} && ${argv.map(shellQuote).join(' ')}${isSilent ? ' >/dev/null 2>&1' : ''}`;
    const source = input === undefined ? '' : `printf %s ${shellQuote(input)} | `;
    const from = input === undefined ? ' </dev/null' : '';
    const answer = `code=$?; ${joinLines}; printf '%s %s %.${outputBytesMax}s\\0' ${id} $code "$text"`;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject });
      // `jobs` clears finished programs from the shell's job table
      this.#running().stdin?.write(`{ text=$(${source}{ ${command}; } 2>&1${from}); ${answer}; } &\njobs >/dev/null\n`);
      this.#hold();
    });
  }

  #running(): ChildProcess {
    if (this.#shell !== undefined) return this.#shell;
    const env = { LC_ALL: 'C', SHELL: '/bin/sh', PATH: searchPath(), ...mountEnvironment };
    const shell = spawn(this.#shellPath, ['-s'], { stdio: ['pipe', 'pipe', 'ignore'], env });
    let text = '';
    shell.stdout.setEncoding('latin1').on('data', (chunk: string) => {
      const answers = (text + chunk).split('\0');
      text = answers.pop() ?? '';
      for (const answer of answers) this.#answer(answer);
    });
    const end = (error: Error): void => {
      if (this.#shell === shell) this.#shell = undefined;
      for (const { reject } of this.#waiting.values()) reject(error);
      this.#waiting.clear();
    };
    shell.once('error', end).once('exit', () => end(new Error('the shell that starts programs has ended')));
    shell.stdin.on('error', () => {});
    this.#shell = shell;
    return shell;
  }

  #answer(answer: string): void {
    const [, id = '', code = '', output = ''] = /^(\d+) (\d+) ([^]*)$/.exec(answer) ?? [];
    const waiting = this.#waiting.get(Number(id));
    this.#waiting.delete(Number(id));
    waiting?.resolve({ code: Number(code), output: Buffer.from(output.replaceAll('\x01', '\n'), 'latin1').toString() });
    this.#hold();
  }

  /** The shell keeps this process alive only while a program runs. */
  #hold(): void {
    const shell = this.#shell;
    if (shell?.pid === undefined) return;
    const parts = [shell, shell.stdout, shell.stdin] as unknown as { ref(): void; unref(): void }[];
    for (const part of parts) {
      if (this.#waiting.size > 0) part.ref();
      else part.unref();
    }
  }
}

const starter = new ProgramStarter();

/**
 * Runs a program until it ends, and resolves with the beginning of its output.
 * Throws if the exit code is not 0.
 */
export async function runProgram(argv: readonly string[], options: ProgramOptions = {}): Promise<string> {
  const { code, output } = await starter.run(argv, options);
  if (code !== 0) throw new Error(`${argv[0]}: ${output.trim() || `exit code ${code}`}`);
  return output;
}
