import { type ChildProcess, spawn } from 'node:child_process';
import { pollUntil } from '../base/time/poll-until.ts';
import { eventually } from './eventually.ts';
import { kuorumProgram } from './local-cluster.ts';
import { within } from './within.ts';

const logBytesMax = 1024 * 1024;
const waitMsMax = 240_000;

const tailOf = (text: string): string => (text.length > 2 * logBytesMax ? text.slice(-logBytesMax) : text);

interface ProcessOptions {
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** the first text for the standard input, which then stays open */
  readonly input?: string;
}

/** A server or a command that a test runs in the background, with the tail of its output. */
export class LoggedProcess {
  readonly pid: number;
  readonly ended: Promise<void>;
  readonly child: ChildProcess;
  #log = '';
  #stdout = '';

  /** `program` is a path, or `kuorum`. */
  constructor(program: string, programArgs: readonly string[], options: ProcessOptions = {}) {
    const { command, args, env } =
      program === 'kuorum' ? kuorumProgram(programArgs) : { command: program, args: programArgs };
    const child = spawn(command, args, {
      stdio: [options.input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
      cwd: options.cwd,
      env: { ...process.env, ...env, ...options.env },
    });
    if (options.input !== undefined) child.stdin?.write(options.input);
    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => (this.#log = tailOf(this.#log + text)));
    }
    child.stdout?.on('data', (text: string) => (this.#stdout = tailOf(this.#stdout + text)));
    child.once('error', (error) => (this.#log += error.message));
    this.child = child;
    this.pid = child.pid ?? 0;
    this.ended = new Promise((resolve) => child.once('close', () => resolve()));
  }

  readonly log = (): string => this.#log;
  /** returns the complete lines of the standard output so far, without the empty ones */
  readonly lines = (): string[] => this.#stdout.split('\n').slice(0, -1).filter(Boolean);
  readonly isAlive = (): boolean => this.child.exitCode === null && this.child.signalCode === null;
  readonly exitCode = (): number | null => this.child.exitCode;
  readonly kill = (signal: NodeJS.Signals): void => void this.child.kill(signal);

  readonly stop = (): Promise<void> => {
    this.kill('SIGKILL');
    return this.ended;
  };

  /** Sends the signal, if one is given, and waits for the exit code. */
  async exit(signal?: NodeJS.Signals): Promise<number | null> {
    if (signal !== undefined) this.kill(signal);
    await within(this.ended, `${this.child.spawnargs.join(' ')} exits`, waitMsMax);
    return this.exitCode();
  }

  /** Waits until the output matches. If it never does, throws with the last output. */
  async printed(pattern: RegExp): Promise<void> {
    if (await pollUntil(() => pattern.test(this.#log), waitMsMax, 20)) return;
    throw new Error(`${String(pattern)} was not printed within ${waitMsMax} ms:\n${this.#log.slice(-4000)}`);
  }

  /** Waits until the server is ready. If it exits or stays unready, stops it and throws with its last output. */
  async untilReady(name: string, isReady: () => boolean | Promise<boolean>): Promise<void> {
    try {
      await eventually(`${name} is ready`, () => !this.isAlive() || isReady(), waitMsMax);
      if (!this.isAlive()) throw new Error(`${name} has ended`);
    } catch (error) {
      await this.stop();
      throw new Error(`${String(error)}\n${this.#log.slice(-4000)}`, { cause: error });
    }
  }
}
