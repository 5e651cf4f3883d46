import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { sleep } from '../../../base/clock.ts';
import { readTextOrEmpty } from '../../../base/system/read-or-empty.ts';
import { messageOf } from '../../../base/message-of.ts';
import { killIfThere, signalAll } from '../../../base/system/send-signal.ts';
import { spawn } from '../../../base/system/spawn.ts';
import type { OciProcess } from '../bundle/spec.ts';
import { newId } from '../../cri/record-ids.ts';
import { killIfRootedIn } from './container-processes.ts';
import { type OciCommands, loggedError } from '../oci/oci-runtime.ts';
import { setTerminalSize, terminalNameIn, withTerminal, type TerminalSize } from './terminal.ts';

export interface ExecRequest {
  readonly commands: OciCommands;
  readonly containerId: string;
  /** the container's folder, which holds this process' files while it runs */
  readonly folder: string;
  /** the configuration of the container's init process */
  readonly process: OciProcess;
  readonly args: readonly string[];
  readonly hasTerminal: boolean;
  readonly hasInput: boolean;
}

/** The exit codes of OCI runtimes if the process did not start. */
const notStartedCodes = [126, 127, 255, 1];
const killRoundsMax = 500;
const withPipes = readFileSync(new URL('./with-pipes.sh', import.meta.url), 'utf8');

/**
 * Cleans up after the `exec` calls of a runtime that has ended. Processes with a terminal are killed, as when their
 * client disconnects: they would wait for input forever.
 */
export async function endLeftoverExecs(folder: string, containerId: string): Promise<void> {
  const files = (await readdir(folder)).filter((name) => name.startsWith('exec-'));
  for (const name of files.filter((each) => each.endsWith('.tty'))) {
    const pid = Number(await readTextOrEmpty(join(folder, name.replace(/tty$/, 'pid'))));
    await killIfRootedIn(containerId, pid);
  }
  for (const name of files) await rm(join(folder, name), { force: true });
}

/** A process that `exec` starts in a running container. */
export class ExecProcess {
  readonly stdin: Writable | undefined;
  readonly stdout: Readable;
  readonly stderr: Readable;
  /** Rejects if the process could not be started. Output may still arrive after this promise has settled. */
  readonly exitCode: Promise<number>;
  readonly #child: ChildProcess;
  readonly #folder: string;
  readonly #name: string;
  readonly #hasTerminal: boolean;

  private constructor(child: ChildProcess, folder: string, name: string, hasTerminal: boolean) {
    this.#hasTerminal = hasTerminal;
    this.#child = child;
    this.#folder = folder;
    this.#name = name;
    this.stdin = child.stdin ?? undefined;
    this.stdout = child.stdout as Readable;
    this.stderr = child.stderr as Readable;
    // a program may end before it has read all of its input
    this.stdin?.on('error', () => {});
    this.exitCode = this.#exit();
  }

  static async start(request: ExecRequest): Promise<ExecProcess> {
    const { commands, containerId, folder, args, hasTerminal, hasInput } = request;
    const name = `exec-${newId().slice(0, 12)}`;
    const { env: own } = request.process;
    const env = hasTerminal ? [...own.filter((entry) => !entry.startsWith('TERM=')), 'TERM=xterm'] : own;
    const config: OciProcess = { ...request.process, args, env, terminal: hasTerminal };
    const configFile = join(folder, `${name}.json`);
    await writeFile(configFile, JSON.stringify(config), { mode: 0o600 }).catch(async (error: unknown) => {
      await rm(configFile, { force: true });
      throw new Error(`cannot write to the node's disk: ${messageOf(error)}`, { cause: error });
    });
    const options = ['--process', configFile, '--pid-file', join(folder, `${name}.pid`)];
    const log = ['--log', join(folder, `${name}.log`), '--log-format', 'json'];
    const plain = commands.line(log, 'exec', ...options, containerId);
    // runc makes pipes itself
    const piped = commands.runtime.name === 'runc' ? plain : ['/bin/sh', '-c', withPipes, 'kuorum-exec', ...plain];
    const [program = '', ...rest] = hasTerminal ? withTerminal(plain, `${name}.tty`) : piped;
    const child = spawn(program, rest, {
      cwd: folder,
      detached: true, // so that `kill` also reaches a runtime below a shell
      env: { PATH: process.env['PATH'], SHELL: '/bin/sh' },
      // script(1) needs an input that stays open
      stdio: [hasInput || hasTerminal ? 'pipe' : 'ignore', 'pipe', 'pipe'],
    });
    return new ExecProcess(child, folder, name, hasTerminal);
  }

  /** Resolves when the process is ready for input. Keystrokes sent before that would go to the wrong terminal. */
  async readsInput(): Promise<void> {
    if (this.#hasTerminal) await terminalNameIn(join(this.#folder, `${this.#name}.tty`));
  }

  async resize(size: TerminalSize): Promise<void> {
    await setTerminalSize(join(this.#folder, `${this.#name}.tty`), size);
  }

  /**
   * Kills the process, and then the runtime's `exec` command, which would wait for the process' children to close
   * stdout and stderr. The order matters: if `exec` died first, the process would keep running or stay a zombie.
   */
  async kill(): Promise<void> {
    const child = this.#child;
    const hasExited = (): boolean => child.exitCode !== null || child.signalCode !== null;
    for (let round = 0; round < killRoundsMax; round++) {
      const pid = Number(await readFile(join(this.#folder, `${this.#name}.pid`), 'utf8').catch(() => 0));
      // use the pid only while the runtime's `exec` command runs. Later, another process may have the same pid
      if (hasExited() || (pid > 0 && !killIfThere(pid))) break;
      await sleep(20);
    }
    // the relays of with-pipes.sh outlive the command while the process' children keep the output open
    const hasGroup = !hasExited() || !this.stdout.destroyed || !this.stderr.destroyed;
    if (child.pid !== undefined && hasGroup) signalAll([-child.pid], 'SIGKILL');
    await this.exitCode.catch(() => {});
    this.stdout.destroy();
    this.stderr.destroy();
  }

  async #exit(): Promise<number> {
    try {
      const [code] = (await once(this.#child, 'exit')) as [number | null];
      if (notStartedCodes.includes(code ?? 255)) {
        const problem = await loggedError(join(this.#folder, `${this.#name}.log`));
        if (problem !== undefined) throw new Error(problem);
      }
      return code ?? 137;
    } finally {
      for (const ending of ['json', 'pid', 'log', 'tty']) {
        await rm(join(this.#folder, `${this.#name}.${ending}`), { force: true });
      }
    }
  }
}
