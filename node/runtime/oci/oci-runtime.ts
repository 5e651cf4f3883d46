import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { objectIn } from '../../../base/json-object.ts';
import { readTextOrEmpty } from '../../../base/system/read-or-empty.ts';
import { outlastShortage } from '../../../base/system/shortage.ts';
import type { OciResources } from '../bundle/spec.ts';
import { runProgram } from '../run-program.ts';

export interface OciRuntime {
  /** `runc` or `crun` */
  readonly name: string;
  readonly path: string;
  readonly version: string;
}

/** The last error that the runtime wrote to its log, without a prefix such as `runc run failed:`. */
export async function loggedError(path: string): Promise<string | undefined> {
  const text = await readTextOrEmpty(path);
  const messages = text.split('\n').flatMap((line) => {
    const { level, msg } = objectIn(line) ?? {};
    return level === 'error' && typeof msg === 'string' ? [msg] : [];
  });
  return messages.at(-1)?.replace(/^runc \w+ failed: /, '');
}

const logIn = (folder: string): string[] => ['--log', join(folder, 'runtime.log'), '--log-format', 'json'];

/** The errors of runc and crun for a missing container or process. */
const isGone =
  /does not exist|not running|process already finished|no such process|(status|state directory .*)`: no such file/i;

interface Features {
  readonly linux?: { readonly mountExtensions?: { readonly idmap?: { readonly enabled?: boolean } } };
}

/**
 * True if the OCI runtime supports id-mapped mounts.
 * Older runtimes have no `features` command, and count as not supporting them.
 */
const supportsIdMappedMounts = (path: string): Promise<boolean> =>
  outlastShortage(() => promisify(execFile)(path, ['features'])).then(
    ({ stdout }) => (JSON.parse(stdout) as Features).linux?.mountExtensions?.idmap?.enabled === true,
    () => false,
  );

/** Runs the commands of runc or crun. All containers use the same state folder (`--root`). */
export class OciCommands {
  readonly runtime: OciRuntime;
  readonly #stateFolder: string;
  readonly #options: readonly string[];
  #supportsIdMappedMounts: Promise<boolean> | undefined;

  /** `hasCgroups` is false if this process may not create cgroups. */
  constructor(runtime: OciRuntime, stateFolder: string, hasCgroups = true) {
    this.runtime = runtime;
    this.#stateFolder = stateFolder;
    const cgroups =
      runtime.name === 'crun'
        ? [`--cgroup-manager=${hasCgroups ? 'cgroupfs' : 'disabled'}`]
        : hasCgroups
          ? []
          : ['--rootless=true'];
    this.#options = ['--root', stateFolder, ...cgroups];
  }

  /** Returns the command line that runs the runtime with `args`. `log` holds flags such as `--log`. */
  line(log: readonly string[], ...args: string[]): string[] {
    return [this.runtime.path, ...this.#options, ...log, ...args];
  }

  /**
   * Returns the command that runs a container in the foreground, for a supervisor.
   * With runc, the container's cgroups stay after its exit, until `remove`.
   */
  foreground(folder: string, id: string): string[] {
    const keep = this.runtime.name === 'runc' ? ['--keep'] : [];
    return this.line(logIn(folder), 'run', '--no-new-keyring', ...keep, '--pid-file', 'pid', '--bundle', folder, id);
  }

  /**
   * False if an interrupted `run` cannot have started the container's program. The PID file proves nothing, because it
   * is written after the start. Before the start, runc saves its state, and crun creates the folder for it.
   */
  mayHaveStarted(id: string): boolean {
    return existsSync(join(this.#stateFolder, id, this.runtime.name === 'runc' ? 'state.json' : ''));
  }

  /** Starts a container in the background, without stdio. Its PID is then in the bundle's `pid` file. */
  startDetached(id: string, bundle: string): Promise<void> {
    return this.#detached(id, bundle, 'run', '--detach');
  }

  /** Creates a container without starting its program. */
  create(id: string, bundle: string): Promise<void> {
    return this.#detached(id, bundle, 'create');
  }

  async #detached(id: string, bundle: string, ...command: string[]): Promise<void> {
    const options = ['--no-new-keyring', '--pid-file', join(bundle, 'pid'), '--bundle', bundle];
    const argv = this.line(logIn(bundle), ...command, ...options, id);
    await runProgram(argv, { isSilent: true }).catch(async (error: unknown) => {
      const problem = await loggedError(join(bundle, 'runtime.log'));
      throw problem === undefined ? error : new Error(problem, { cause: error });
    });
  }

  /** Sends a signal to the container. Does not fail if the process or the container is already gone. */
  async kill(id: string, signal: string): Promise<void> {
    await this.#run('kill', id, signal);
  }

  /** Kills the remaining processes, and removes the container's state and cgroups. */
  async remove(id: string): Promise<void> {
    await this.#run('delete', '--force', id);
  }

  /** Updates a container's limits. They are written to `file`, from which the runtime reads them. */
  async update(id: string, resources: OciResources, file: string): Promise<void> {
    await writeFile(file, JSON.stringify(resources));
    await runProgram(this.line([], 'update', '--resources', file, id));
  }

  /** Returns why id-mapped bind mounts are unavailable, or undefined if they work. */
  async whyNoMappedMounts(): Promise<string | undefined> {
    const { name, path, version } = this.runtime;
    this.#supportsIdMappedMounts ??= supportsIdMappedMounts(path);
    if (await this.#supportsIdMappedMounts) return undefined;
    return `${name} ${version} does not support id-mapped mounts. Install runc 1.2 or crun 1.9, or newer`;
  }

  async #run(...args: string[]): Promise<void> {
    try {
      await runProgram(this.line([], ...args));
    } catch (error) {
      if (!isGone.test(String(error))) throw error;
    }
  }
}
