import { closeSync, constants, existsSync, openSync, readFileSync, writeSync } from 'node:fs';
import { readFile, rm, stat } from 'node:fs/promises';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { linkedAbort } from '../../../base/abort.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { undefinedIfMissing } from '../../../base/files/is-missing.ts';
import { processStateOf } from '../../../base/system/process-table.ts';
import { outlastShortage, undefinedUnlessShortage } from '../../../base/system/shortage.ts';
import { runProgram } from '../run-program.ts';
import { waitForFile } from './wait-for-file.ts';
import type { ContainerLog, OutputName } from './container-log.ts';
import { loggedError } from '../oci/oci-runtime.ts';
import { killIfThere } from '../../../base/system/send-signal.ts';
import { setTerminalSize, withTerminal, type TerminalSize } from './terminal.ts';

const { O_NONBLOCK, O_RDONLY, O_RDWR, O_WRONLY } = constants;

/**
 * The script of the supervisor, a shell that waits for the container and records its exit code, even while our CRI
 * runtime is down. The shell exits once the runtime has read the exit code. Until then the shell holds the pipes open,
 * which preserves unread output. If the container's stdin must stay open, a `sleep` process holds the pipe's write end.
 */
const supervise = readFileSync(new URL('./supervise.sh', import.meta.url), 'utf8');

/**
 * The script that starts the supervisor and prints its PID.
 * The supervisor opens the named pipes read-write, because a one-way open would block until the other end is open.
 */
const begin = readFileSync(new URL('./start-supervisor.sh', import.meta.url), 'utf8');

export interface Ending {
  readonly code: number;
  /** the exit time; unknown if `isLost` is true */
  readonly atMs?: number;
  /** true if the supervisor was killed or its file is unreadable. Then `code` is not the container's real exit code */
  readonly isLost: boolean;
}

export interface SupervisedOptions {
  /** the container's folder, for the pipes, the exit code and the PID */
  readonly folder: string;
  readonly log: ContainerLog;
  /** called when output is lost because it could not be written to the log */
  readonly onLogError: (error: unknown) => void;
  /** called when the container's init process has exited, even if other processes still keep its output open */
  readonly onExit?: () => Promise<void>;
}

export interface StartOptions extends SupervisedOptions {
  /** the command that runs the container in the foreground, and writes its PID to the file `pid` in the folder */
  readonly command: readonly string[];
  /** the uid that owns the pipes, so that the container's program can open /dev/stdout; default: root */
  readonly owner?: number;
  readonly hasTerminal: boolean;
  readonly hasInput: boolean;
}

export type OutputListener = (stream: OutputName, chunk: Buffer) => Promise<void> | void;

export const lostEnding: Ending = { code: 137, isLost: true };

const pollMs = 200;
/** How long a restarted runtime waits for a container that is still starting. The whole node waits meanwhile. */
const interruptedStartMsMax = 10_000;

/**
 * A container's process, which outlives the runtime's process. `start` launches it, and `resume` adopts it after a
 * restart.
 */
export class SupervisedProcess {
  readonly pid: number;
  /** Resolves when the container has ended and all its output is in the log; never resolves after `release`. */
  readonly ended: Promise<Ending>;
  readonly listeners = new Set<OutputListener>();
  readonly #options: SupervisedOptions;
  readonly #released = new AbortController();
  readonly #pipes: Socket[] = [];
  /** resolves when both pipes are open. Before that, only the supervisor keeps their content from being discarded */
  readonly #opened: Promise<unknown>;
  readonly #pumps: Promise<void>[];

  private constructor(pid: number, options: SupervisedOptions) {
    this.pid = pid;
    this.#options = options;
    const stdout = openOutput(join(options.folder, 'stdout'));
    const stderr = openOutput(join(options.folder, 'stderr'));
    this.#opened = Promise.allSettled([stdout, stderr]);
    this.#pumps = [stdout.then((fd) => this.#pump('stdout', fd)), stderr.then((fd) => this.#pump('stderr', fd))];
    this.ended = this.#follow();
  }

  /** Throws the OCI runtime's error if the container does not start. */
  static async start(options: StartOptions): Promise<SupervisedProcess> {
    const { folder, owner, hasInput, hasTerminal } = options;
    const pipes = ['stdout', 'stderr', 'seen', ...(hasInput || hasTerminal ? ['in'] : [])];
    const command = hasTerminal ? withTerminal(options.command, 'tty') : options.command;
    const argv = ['sh', '-c', begin, 'sh', supervise, pipes.join(' '), `${owner ?? ''}`, ...command];
    const supervisor = Number((await runProgram(argv, { cwd: folder })).split('\n').at(-1));
    if (await untilStarted(folder, () => processStateOf(supervisor) === 'gone')) return this.resume(options);
    throw new Error((await startErrorIn(folder)) ?? 'the container did not start');
  }

  /** Follows a container that has started, perhaps under an earlier runtime. */
  static async resume(options: SupervisedOptions): Promise<SupervisedProcess> {
    return new SupervisedProcess(await numberIn(join(options.folder, 'pid')), options);
  }

  /** Closes the container's stdin permanently. Its program reads EOF once all other writers have closed the pipe. */
  async endInput(): Promise<void> {
    const path = join(this.#options.folder, 'holder');
    const holder = await numberIn(path);
    // the supervisor must not signal this PID again at the container's exit, when another process may have it
    await rm(path, { force: true }).catch(() => {});
    if (holder > 0) killIfThere(holder, 'SIGTERM');
  }

  reopenLog(): Promise<void> {
    return this.#options.log.reopen();
  }

  async resize(size: TerminalSize): Promise<void> {
    await setTerminalSize(join(this.#options.folder, 'tty'), size);
  }

  /** Detaches from the container, which keeps running. Its output stays in the pipes for the next runtime. */
  async release(): Promise<void> {
    this.#released.abort();
    for (const pipe of this.#pipes) pipe.destroy();
    await Promise.all(this.#pumps);
    await this.#options.log.close().catch(this.#options.onLogError);
  }

  async #follow(): Promise<Ending> {
    const { folder, log, onExit, onLogError } = this.#options;
    const allRead = Promise.all(this.#pumps);
    const { signal } = this.#released;
    const known = linkedAbort([signal]).controller;
    const exited = waitForFile(folder, ['exit'], known.signal);
    if (onExit !== undefined) {
      // also poll the init process, because runc reports that it exited only when all processes have closed the output
      await Promise.race([exited, allRead, this.#untilInitExits()]);
      if (!signal.aborted) await outlastShortage(onExit);
    }
    await Promise.race([exited, allRead]);
    known.abort(); // stop waiting for the exit file, which a killed supervisor never writes
    await this.#opened;
    if (signal.aborted) return new Promise(() => {});
    if (existsSync(join(folder, 'exit'))) await outlastShortage(() => markSeen(folder));
    await allRead;
    await log.close().catch(onLogError);
    return outlastShortage(() => endingIn(folder));
  }

  async #untilInitExits(): Promise<void> {
    const { signal } = this.#released;
    while (!signal.aborted && processStateOf(this.pid) !== 'gone')
      await sleep(pollMs, systemClock, signal).catch(() => {});
  }

  async #pump(stream: OutputName, fd: number): Promise<void> {
    const { log, onLogError } = this.#options;
    if (this.#released.signal.aborted) return closeSync(fd);
    const pipe = new Socket({ fd, readable: true, writable: false });
    this.#pipes.push(pipe);
    try {
      for await (const chunk of pipe as AsyncIterable<Buffer>) {
        for (const listener of this.listeners) await listener(stream, chunk);
        await log.write(stream, chunk).catch(onLogError);
      }
    } catch (error) {
      if (!this.#released.signal.aborted) onLogError(error);
    }
    // after `release`, bytes that have left the pipe may still wait in the socket's buffer
    for (let rest = pipe.read(); rest !== null; rest = pipe.read()) await log.write(stream, rest).catch(onLogError);
  }
}

/** Waits for a container's PID. If the start ends without one, lets the supervisor exit and resolves with false. */
async function untilStarted(folder: string, isOver: () => boolean): Promise<boolean> {
  // a supervisor that is killed or finds the disk full leaves neither file
  const over = new AbortController();
  const cancel = systemClock.every(pollMs, () => isOver() && over.abort());
  await waitForFile(folder, ['pid', 'exit'], over.signal).finally(cancel);
  const has = (name: string): boolean => existsSync(join(folder, name));
  // crun creates the file before it writes the PID
  while (has('pid') && (await numberIn(join(folder, 'pid'))) === 0 && !has('exit') && !isOver()) await sleep(5);
  if (has('pid')) return true;
  if (has('seen')) markSeen(folder);
  return false;
}

/** Waits for a start that an earlier runtime has begun. Resolves with true if the container has got a PID. */
export function hasStarted(folder: string): Promise<boolean> {
  const deadlineMs = systemClock.monotonicMs() + interruptedStartMsMax;
  return untilStarted(folder, () => isAbandoned(folder) || systemClock.monotonicMs() > deadlineMs);
}

export const startErrorIn = (folder: string): Promise<string | undefined> => loggedError(join(folder, 'runtime.log'));

/** True if the supervisor, the OCI runtime and the container have ended. Each holds the output pipes open to read. */
export const isAbandoned = (folder: string): boolean =>
  ['stdout', 'stderr'].every((name) => hasNoReader(join(folder, name)));

/** A pipe without a reader cannot be opened for writing. */
function hasNoReader(pipe: string): boolean {
  try {
    closeSync(openSync(pipe, O_WRONLY | O_NONBLOCK));
    return false;
  } catch (error) {
    return ['ENXIO', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? '');
  }
}

/** Opens a named pipe for reading, and returns its descriptor. */
async function openOutput(path: string): Promise<number> {
  const fd = await outlastShortage(() => openSync(path, O_RDONLY | O_NONBLOCK));
  // open the pipe for writing and close it at once. The kernel reports EOF only after a writer has closed the pipe,
  // and after a power failure no other writer exists
  await outlastShortage(() => closeSync(openSync(path, O_WRONLY | O_NONBLOCK)));
  return fd;
}

/** Reads how the container in this folder exited. Sets `isLost` if the exit file is missing, empty or unreadable. */
async function endingIn(folder: string): Promise<Ending> {
  const path = join(folder, 'exit');
  try {
    const code = Number.parseInt(await readFile(path, 'utf8'), 10);
    if (!Number.isNaN(code)) return { code, atMs: (await stat(path)).mtimeMs, isLost: false };
  } catch (error) {
    undefinedUnlessShortage(error);
  }
  return lostEnding;
}

/** Lets the supervisor exit. Does not block if it is already gone. */
function markSeen(folder: string): void {
  const pipe = openSync(join(folder, 'seen'), O_RDWR);
  writeSync(pipe, '\n');
  closeSync(pipe);
}

/** Returns 0 if the file is missing. */
const numberIn = async (path: string): Promise<number> =>
  Number((await readFile(path, 'utf8').catch(undefinedIfMissing)) ?? 0);
