import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import {
  closeSync,
  constants,
  existsSync,
  openSync,
  readFileSync,
  rmSync,
  lchownSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { sleep } from '../../base/clock.ts';
import { undefinedIfMissing } from '../../base/files/is-missing.ts';
import { makeFolderSync } from '../../base/files/make-folder.ts';
import { processStartOf, processStateOf } from '../../base/system/process-table.ts';
import { mountEnvironment, searchPath } from '../../base/system/programs.ts';
import { killIfThere } from '../../base/system/send-signal.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { childOf } from './process-ids.ts';
import { hasWakingTerminals } from './waking-terminals.ts';

export interface Launched {
  /** the PID of a parent process, whose exit shows that the init process has exited or failed to start */
  readonly watcher: number;
  /** returns the init process' PID once it exists */
  readonly pid: () => number | undefined;
}

/** Returns a script that runs `program` with these arguments. */
export const withArguments = (program: string, args: readonly string[]): string =>
  `set -- ${args.map(shellQuote).join(' ')}\n${program}`;

/**
 * Returns the first lines of the outermost init process's script. All processes in the namespaces inherit the umask and
 * the environment variables that these lines set. A node may not see a preloaded library, and each of its programs
 * would then print a warning.
 */
export const begin = (): string => `
set -e
umask 022
unset LD_PRELOAD
export PATH=${shellQuote(searchPath())} ${Object.entries(mountEnvironment)
  .map((pair) => pair.join('='))
  .join(' ')}
mount -t proc proc /proc
ip link set lo up`;

/**
 * The script of the init process in a set of namespaces. It reads the names of scripts from the FIFO `commands`, and
 * runs them. It reaps its children. On SIGTERM it exits, which kills all processes in the namespaces.
 */
export const serve = readFileSync(new URL('./serve-commands.sh', import.meta.url), 'utf8');

interface Known {
  readonly pid: number;
  /** the start time, which distinguishes the process from a later one with the same PID */
  readonly started: string;
}

const pollMs = 5;
/** A busy terminal may never be seen at rest. */
const wakeRoundsMax = 200;

/** The init process of a set of namespaces, identified by its folder. */
export class InitProcess {
  readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  /**
   * Undefined if the namespaces and all their processes are gone, or if the record cannot be read now. It never throws,
   * because timers poll it.
   */
  get pid(): number | undefined {
    try {
      return this.#readPid();
    } catch {
      return undefined;
    }
  }

  /** Like `pid`, but throws if the record cannot be read, because the process may then be running. */
  #readPid(): number | undefined {
    try {
      const { pid, started } = JSON.parse(readFileSync(this.#knownFile, 'utf8')) as Known;
      return processStartOf(pid) === started && processStateOf(pid) !== 'gone' ? pid : undefined;
    } catch (error) {
      // a power failure can leave the record empty, but it also ends the process
      return error instanceof SyntaxError ? undefined : undefinedIfMissing(error);
    }
  }

  /**
   * Recreates the folder with the init process's script. If `program` is a function, it is called once the folder
   * exists, so it may add files there. Throws if the process may still run, because its PID is in the folder.
   */
  prepare(program: string | (() => string)): void {
    if (this.#readPid() !== undefined) throw new Error(`the init process of ${this.folder} is still running`);
    rmSync(this.folder, { recursive: true, force: true });
    makeFolderSync(this.folder, 0o700);
    execFileSync('mkfifo', ['-m', '600', join(this.folder, 'commands')]);
    writeFileSync(join(this.folder, 'first.sh'), typeof program === 'string' ? program : program(), { mode: 0o600 });
  }

  /** Resolves when the process accepts commands. */
  async begun({ watcher, pid: find }: Launched): Promise<void> {
    while (processStateOf(watcher) !== 'gone') {
      // an OCI runtime may write the PID after the process is ready
      const pid = existsSync(join(this.folder, 'ready')) && find();
      if (pid) return writeFileSync(this.#knownFile, JSON.stringify({ pid, started: processStartOf(pid) }));
      await sleep(pollMs);
    }
    throw new Error('its init process exited during startup');
  }

  /** Returns the PID, in our PID namespace, of a program that `run` started. Undefined if the program has ended. */
  runningOf(name: string): number | undefined {
    const { pid } = this;
    if (pid === undefined) return undefined;
    const own = this.#savedPidOf(name);
    return own === undefined ? undefined : childOf(pid, own);
  }

  /** Returns the PID that the init process saved for a program, or undefined if it has not saved one yet. */
  #savedPidOf(name: string): number | undefined {
    const file = join(this.folder, `${name}.pid`);
    const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
    // a read during the write can return the placeholder, followed by the PID without its first digit
    return /^\d+\n$/.test(text) ? Number(text) : undefined;
  }

  /**
   * Tells the init process to run a shell script. Resolves with the script's PID in our PID namespace, or with
   * undefined if the script has already ended.
   */
  async run(name: string, program: string): Promise<number | undefined> {
    const pid = this.#readPid();
    if (pid === undefined) throw new Error('the init process has ended');
    const path = join(this.folder, name);
    rmSync(`${path}.pid`, { force: true });
    // reserve disk space for the PID, because the init process cannot report that the disk is full
    writeFileSync(`${path}.pid`, ' ');
    // the script may contain secrets, so its first command deletes its own file
    writeFileSync(path, `rm -f ./${name}\n${program}\n`, { mode: 0o600 });
    // if root stops another user's cluster, that user's init process must be able to use both files
    const { uid, gid } = statSync(this.folder);
    if (process.getuid?.() === 0 && uid !== 0) for (const file of [path, `${path}.pid`]) lchownSync(file, uid, gid);
    const commands = openSync(join(this.folder, 'commands'), constants.O_WRONLY | constants.O_NONBLOCK);
    writeSync(commands, `${name}\n`);
    closeSync(commands);
    for (;;) {
      const own = this.#savedPidOf(name);
      if (own !== undefined) return childOf(pid, own);
      if (this.#readPid() === undefined) throw new Error('the init process has ended');
      await sleep(pollMs);
    }
  }

  /** Sends a signal to all other processes of the namespaces, whichever user owns them. */
  async signalOthers(signal: 'STOP' | 'CONT'): Promise<void> {
    await this.#signalOnce(signal);
    if (signal === 'STOP') return;
    for (let round = 0; round < wakeRoundsMax && hasWakingTerminals(this.pid ?? 0); round++)
      await this.#signalOnce(signal);
  }

  async #signalOnce(signal: 'STOP' | 'CONT'): Promise<void> {
    const name = `${signal}.${randomUUID()}`;
    try {
      // only the init process of an older version runs the script; see serve-commands.sh
      const sender = await this.run(name, `kill -${signal} -1`);
      if (sender !== undefined) while (processStateOf(sender) === 'running') await sleep(pollMs);
    } finally {
      for (const file of [name, `${name}.pid`]) rmSync(join(this.folder, file), { force: true });
    }
  }

  /** Kills all processes of the namespaces, like a power cut. Resolves when they are gone. */
  async kill(): Promise<void> {
    const pid = this.#readPid();
    if (pid === undefined) return;
    killIfThere(pid);
    while (processStateOf(pid) !== 'gone') await sleep(pollMs);
  }

  get #knownFile(): string {
    return join(this.folder, 'first.json');
  }
}
