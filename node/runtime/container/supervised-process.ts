import { closeSync, constants, existsSync, openSync, readFileSync, writeSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { linkedAbort } from '../../../base/abort.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { processStateOf } from '../../../base/system/process-table.ts';
import { runProgram } from '../run-program.ts';
import { appearingFile } from './appearing-file.ts';
import type { ContainerLog, OutputName } from './container-log.ts';
import { loggedError } from '../oci/oci-runtime.ts';
import { setTerminalSize, withTerminal } from './terminal.ts';
import type { TerminalSize } from './terminal.ts';

const { O_NONBLOCK, O_RDONLY, O_RDWR, O_WRONLY } = constants;

/**
 * The shell waits for the container, so that the exit code is known also while no runtime runs. It ends when a runtime
 * has seen the code: until then it holds the pipes open, and with them the output that nobody has read. A container
 * whose input stays open has a `sleep` that holds the other end.
 */
const supervise = readFileSync(new URL('./supervise.sh', import.meta.url), 'utf8');

/** Opens the pipes for both directions, because then the shell does not wait for the other end. */
const begin = readFileSync(new URL('./start-supervisor.sh', import.meta.url), 'utf8');

export interface Ending {
  readonly code: number;
  readonly atMs: number;
  /** the supervisor was killed, so the code is not the container's */
  readonly isLost: boolean;
}

export interface SupervisedOptions {
  /** its own, for the pipes, the exit code and the process's number */
  readonly folder: string;
  readonly log: ContainerLog;
  /** told of output that could not be written to the log, and is lost */
  readonly onLogError: (error: unknown) => void;
  /** called when the init process has ended; what it leaves running holds up the end of its output */
  readonly onExit?: () => Promise<void>;
}

export interface StartOptions extends SupervisedOptions {
  /** runs in the foreground, and writes the process's number to `pid` in the folder once the container runs */
  readonly command: readonly string[];
  /** the user that may open the output again, as programs do by /dev/stdout; absent: root */
  readonly owner?: number;
  readonly hasTerminal: boolean;
  readonly hasInput: boolean;
}

export type OutputListener = (stream: OutputName, chunk: Buffer) => Promise<void> | void;

const killedCode = 137;
const pollMs = 200;

/** A container's process that outlives this one: `start` begins it, `resume` takes it over again. */
export class SupervisedProcess {
  readonly pid: number;
  /** Resolves when the container has ended and all its output is in the log; never after `release`. */
  readonly ended: Promise<Ending>;
  readonly listeners = new Set<OutputListener>();
  readonly #options: SupervisedOptions;
  readonly #released = new AbortController();
  readonly #pipes: Socket[] = [];
  readonly #pumps: Promise<void>[];

  private constructor(pid: number, options: SupervisedOptions) {
    this.pid = pid;
    this.#options = options;
    this.#pumps = (['stdout', 'stderr'] as const).map((stream) => this.#pump(stream));
    this.ended = this.#follow();
  }

  /** Throws what the OCI runtime says where the container does not start. */
  static async start(options: StartOptions): Promise<SupervisedProcess> {
    const { folder, owner, hasInput, hasTerminal } = options;
    const pipes = ['stdout', 'stderr', 'seen', ...(hasInput || hasTerminal ? ['in'] : [])];
    const command = hasTerminal ? withTerminal(options.command, 'tty') : options.command;
    await runProgram(['sh', '-c', begin, 'sh', supervise, pipes.join(' '), `${owner ?? ''}`, ...command], {
      cwd: folder,
    });
    const appeared = await appearingFile(folder, ['pid', 'exit']);
    if (appeared === 'exit' && !existsSync(join(folder, 'pid'))) {
      markSeen(folder);
      throw new Error((await loggedError(join(folder, 'runtime.log'))) ?? 'the container did not start');
    }
    return new SupervisedProcess(await numberIn(join(folder, 'pid')), options);
  }

  /** Of a process that an earlier runtime started. */
  static async resume(options: SupervisedOptions): Promise<SupervisedProcess> {
    return new SupervisedProcess(await numberIn(join(options.folder, 'pid')), options);
  }

  /** Closes the container's input for good: its program reads the end once other writers have left, too. */
  async endInput(): Promise<void> {
    const holder = await numberIn(join(this.#options.folder, 'holder'));
    if (holder > 0) signalIfThere(holder);
  }

  reopenLog(): Promise<void> {
    return this.#options.log.reopen();
  }

  async resize(size: TerminalSize): Promise<void> {
    await setTerminalSize(join(this.#options.folder, 'tty'), size);
  }

  /** The container keeps running; its output waits for the next runtime. */
  async release(): Promise<void> {
    this.#released.abort();
    for (const pipe of this.#pipes) pipe.pause();
    for (const pipe of this.#pipes) pipe.destroy();
    await Promise.all(this.#pumps);
    await this.#options.log.close();
  }

  async #follow(): Promise<Ending> {
    const { folder, log, onExit } = this.#options;
    const allRead = Promise.all(this.#pumps);
    const { signal } = this.#released;
    const known = linkedAbort([signal]).controller;
    const exited = appearingFile(folder, ['exit'], known.signal);
    if (onExit !== undefined) {
      // runc reports the end only when all processes have closed the output
      await Promise.race([exited, allRead, this.#firstEnded()]);
      if (!signal.aborted) await onExit();
    }
    await Promise.race([exited, allRead]);
    known.abort(); // of a lost container there is no such file
    if (signal.aborted) return new Promise(() => {});
    if (existsSync(join(folder, 'exit'))) markSeen(folder);
    await allRead;
    await log.close();
    return endingIn(folder);
  }

  async #firstEnded(): Promise<void> {
    const { signal } = this.#released;
    while (!signal.aborted && processStateOf(this.pid) !== 'gone')
      await sleep(pollMs, systemClock, signal).catch(() => {});
  }

  async #pump(stream: OutputName): Promise<void> {
    const { folder, log, onLogError } = this.#options;
    const path = join(folder, stream);
    const pipe = new Socket({ fd: openSync(path, O_RDONLY | O_NONBLOCK), readable: true, writable: false });
    // after a power failure there is no writer, but the kernel reports the end of a pipe only to readers that have had
    // one
    closeSync(openSync(path, O_WRONLY | O_NONBLOCK));
    this.#pipes.push(pipe);
    try {
      for await (const chunk of pipe as AsyncIterable<Buffer>) {
        for (const listener of this.listeners) await listener(stream, chunk);
        await log.write(stream, chunk).catch(onLogError);
      }
    } catch (error) {
      if (!this.#released.signal.aborted) onLogError(error);
    }
  }
}

/** How the container in this folder ended, as far as it is written. */
export async function endingIn(folder: string): Promise<Ending> {
  const path = join(folder, 'exit');
  if (existsSync(path)) return { code: await numberIn(path), atMs: (await stat(path)).mtimeMs, isLost: false };
  return { code: killedCode, atMs: (await stat(folder)).mtimeMs, isLost: true };
}

/** Lets the supervisor end. One that is already gone does not hold this up. */
function markSeen(folder: string): void {
  const pipe = openSync(join(folder, 'seen'), O_RDWR);
  writeSync(pipe, '\n');
  closeSync(pipe);
}

const numberIn = async (path: string): Promise<number> => Number(await readFile(path, 'utf8').catch(() => 0));

function signalIfThere(pid: number): void {
  try {
    process.kill(pid, 'SIGTERM');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
