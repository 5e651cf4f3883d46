import { type ChildProcess, spawn } from 'node:child_process';
import { eventually } from './eventually.ts';
import { kuorumProgram } from './local-cluster.ts';

const logBytesMax = 1024 * 1024;
const readyMsMax = 240_000;

/** A server that a test runs, with the tail of its output. */
export class LoggedProcess {
  readonly pid: number;
  readonly ended: Promise<void>;
  readonly #child: ChildProcess;
  #log = '';

  /** `program` is a path, or `kuorum`. */
  constructor(
    program: string,
    programArgs: readonly string[],
    options: { cwd?: string; env?: NodeJS.ProcessEnv } = {},
  ) {
    const { command, args, env } =
      program === 'kuorum' ? kuorumProgram(programArgs) : { command: program, args: programArgs };
    const child = spawn(command, args, {
      stdio: ['ignore', 'pipe', 'pipe'],
      cwd: options.cwd,
      env: { ...process.env, ...env, ...options.env },
    });
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        this.#log += text;
        if (this.#log.length > 2 * logBytesMax) this.#log = this.#log.slice(-logBytesMax);
      });
    }
    child.once('error', (error) => (this.#log += error.message));
    this.#child = child;
    this.pid = child.pid ?? 0;
    this.ended = new Promise((resolve) => child.once('close', () => resolve()));
  }

  readonly log = (): string => this.#log;
  readonly isAlive = (): boolean => this.#child.exitCode === null && this.#child.signalCode === null;
  readonly exitCode = (): number | null => this.#child.exitCode;
  readonly kill = (signal: NodeJS.Signals): void => void this.#child.kill(signal);

  readonly stop = (): Promise<void> => {
    this.kill('SIGKILL');
    return this.ended;
  };

  /** Waits until the server is ready. If it exits or stays unready, stops it and throws with its last output. */
  async untilReady(name: string, isReady: () => boolean | Promise<boolean>): Promise<void> {
    try {
      await eventually(`${name} is ready`, () => !this.isAlive() || isReady(), readyMsMax);
      if (!this.isAlive()) throw new Error(`${name} has ended`);
    } catch (error) {
      await this.stop();
      throw new Error(`${String(error)}\n${this.#log.slice(-4000)}`, { cause: error });
    }
  }
}
