import { spawn, type ChildProcess } from 'node:child_process';
import { descendantsOf } from '../../cluster/process-tree.ts';
import { signalAll } from '../../../base/system/send-signal.ts';

export interface OperatorOptions {
  readonly command: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** called before each start */
  readonly prepare: () => void;
  /** called if the operator exits on its own */
  readonly onExit: (how: string) => void;
}

const logCharactersMax = 2 * 1024 * 1024;

/**
 * Lines to skip, because they would crowd out the error message: empty lines, our own marker lines, and stack frames of
 * JavaScript, Java, Go and Python.
 */
const noise = /^(\s*$|--- kuorum shake|\s+at |\t\S+\.go:\d|\S+\.\S+\(.*\)$|\s+File ")/;

/** Returns the last informative lines of a log. Lines that differ only in numbers appear once. */
export function lastLines(log: string, count: number): string[] {
  const lines = log.split('\n').map((line) => line.slice(0, 400));
  const bySort = new Map<string, string>();
  for (const line of lines.filter((each) => !noise.test(each)).slice(-200)) {
    const sort = line.replace(/\d+/g, '');
    bySort.delete(sort); // moves a repeated line to the end
    bySort.set(sort, line);
  }
  return [...bySort.values()].slice(-count);
}

/** `ERROR`, `"level":"error"`, `TypeError: `, klog's `E0102 `, and the like. */
const errorLine = /\b(error|fatal|panic|failed|forbidden)\b|[a-z](Error|Exception)\b|^[EF]\d{4} /i;
/** A line with one of these log levels is not an error, even if it matches `errorLine`. */
const harmlessLevel = /\b(INFO|DEBUG|TRACE)\b|level"?[=:] ?"?(info|debug|trace)|^I\d{4} /;
const errorLinesMax = 200;

/** Returns the log lines that report errors, up to `errorLinesMax`. */
export const errorLines = (log: string): string[] =>
  log
    .split('\n')
    .map((line) =>
      line
        .replace(/,"stacktrace":".*/, '}')
        .slice(0, 400)
        .trimEnd(),
    )
    .filter((line) => errorLine.test(line) && !harmlessLevel.test(line) && !noise.test(line))
    .slice(0, errorLinesMax);

/** The operator's process, with all its descendants. */
export class Operator {
  /** the operator's failures in this run: one message per failed start or exit with an error */
  failures: string[] = [];
  readonly #options: OperatorOptions;
  #process: ChildProcess | undefined;
  #log = '';

  constructor(options: OperatorOptions) {
    this.#options = options;
  }

  get pids(): number[] {
    const pid = this.#process?.pid;
    return pid === undefined ? [] : [pid, ...descendantsOf(pid)];
  }

  start(): void {
    const { command, env, prepare, onExit } = this.#options;
    prepare();
    const child = spawn(command[0]!, command.slice(1), { env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    this.#process = child;
    for (const output of [child.stdout, child.stderr])
      output.setEncoding('utf8').on('data', (text: string) => this.#write(text));
    const ended = (how: string | undefined): void => {
      if (this.#process !== child) return;
      this.kill();
      if (how !== undefined) this.failures.push(how);
      onExit(how ?? 'has ended');
    };
    child.once('error', ({ code, message }: NodeJS.ErrnoException) =>
      ended(`cannot be started: ${code === 'ENOENT' ? `${command[0]} is not found` : message}`),
    );
    child.once('exit', (code, signal) =>
      ended(code === 0 ? undefined : `has ended with ${signal ?? `exit code ${code}`}`),
    );
  }

  /** Sends SIGKILL to all processes of the operator. */
  kill(): void {
    const { pids } = this;
    this.#process = undefined;
    // signal each process and its process group: an orphan can be reached only through its group, and a process that
    // left the group only through its PID
    signalAll(
      pids.flatMap((pid) => [-pid, pid]),
      'SIGKILL',
    );
  }

  /** Adds a marker line to the operator's log. */
  note(text: string): void {
    this.#write(`--- kuorum shake: ${text}\n`);
  }

  get log(): string {
    return this.#log;
  }

  forget(): void {
    this.#log = '';
    this.failures = [];
  }

  #write(text: string): void {
    this.#log += text;
    if (this.#log.length > logCharactersMax) this.#log = this.#log.slice(-logCharactersMax / 2);
  }
}
