import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { OciResources } from '../bundle/spec.ts';
import { runProgram } from '../run-program.ts';

export interface OciRuntime {
  /** `runc` or `crun` */
  readonly name: string;
  readonly path: string;
  readonly version: string;
}

/** The last error that the runtime wrote to its log, without what is the same in each. */
export async function loggedError(path: string): Promise<string | undefined> {
  const text = await readFile(path, 'utf8').catch(() => '');
  const messages = text.split('\n').flatMap((line) => {
    try {
      const { level, msg } = JSON.parse(line) as { level?: string; msg?: string };
      return level === 'error' && msg !== undefined ? [msg] : [];
    } catch {
      return []; // the last line may be cut
    }
  });
  return messages.at(-1)?.replace(/^runc \w+ failed: /, '');
}

const logIn = (folder: string): string[] => ['--log', join(folder, 'runtime.log'), '--log-format', 'json'];

/** The errors of runc and crun for a missing container or process. */
const isGone = /does not exist|not running|process already finished|no such process|status`: no such file/i;

interface Features {
  readonly linux?: { readonly mountExtensions?: { readonly idmap?: { readonly enabled?: boolean } } };
}

/** Older programs have no command `features`. */
const mapsMounts = (path: string): Promise<boolean> =>
  promisify(execFile)(path, ['features']).then(
    ({ stdout }) => (JSON.parse(stdout) as Features).linux?.mountExtensions?.idmap?.enabled === true,
    () => false,
  );

/** Commands about containers whose state lies in one folder. */
export class OciCommands {
  readonly runtime: OciRuntime;
  readonly #options: readonly string[];
  #mapsMounts: Promise<boolean> | undefined;

  /** `hasCgroups`: false for a process that may not make any */
  constructor(runtime: OciRuntime, stateFolder: string, hasCgroups = true) {
    this.runtime = runtime;
    const cgroups =
      runtime.name === 'crun'
        ? [`--cgroup-manager=${hasCgroups ? 'cgroupfs' : 'disabled'}`]
        : hasCgroups
          ? []
          : ['--rootless=true'];
    this.#options = ['--root', stateFolder, ...cgroups];
  }

  /** A whole command line. `log`: options that say where errors go */
  line(log: readonly string[], ...args: string[]): string[] {
    return [this.runtime.path, ...this.#options, ...log, ...args];
  }

  /**
   * In the foreground, for a supervisor. The container's cgroups stay until `remove`, where the runtime can do that.
   */
  foreground(folder: string, id: string): string[] {
    const keep = this.runtime.name === 'runc' ? ['--keep'] : [];
    return this.line(logIn(folder), 'run', '--no-new-keyring', ...keep, '--pid-file', 'pid', '--bundle', folder, id);
  }

  /** Without input and output. The number of its process is then in `pid` of the bundle. */
  startDetached(id: string, bundle: string): Promise<void> {
    return this.#detached(id, bundle, 'run', '--detach');
  }

  /** All but its program. */
  create(id: string, bundle: string): Promise<void> {
    return this.#detached(id, bundle, 'create');
  }

  async #detached(id: string, bundle: string, ...command: string[]): Promise<void> {
    const options = ['--no-new-keyring', '--pid-file', join(bundle, 'pid'), '--bundle', bundle];
    const words = this.line(logIn(bundle), ...command, ...options, id);
    await runProgram(words, { isSilent: true }).catch(async (error: unknown) => {
      const problem = await loggedError(join(bundle, 'runtime.log'));
      throw problem === undefined ? error : new Error(problem, { cause: error });
    });
  }

  /** Resolves also where the process or the container is already gone. */
  async kill(id: string, signal: string): Promise<void> {
    await this.#run('kill', id, signal);
  }

  /** Ends what still runs, and removes the container's state and cgroups. */
  async remove(id: string): Promise<void> {
    await this.#run('delete', '--force', id);
  }

  /** `file`: for the new limits */
  async update(id: string, resources: OciResources, file: string): Promise<void> {
    await writeFile(file, JSON.stringify(resources));
    await runProgram(this.line([], 'update', '--resources', file, id));
  }

  /** Why a bind mount cannot have the users of a pod; undefined: it can. */
  async whyNoMappedMounts(): Promise<string | undefined> {
    const { name, path, version } = this.runtime;
    this.#mapsMounts ??= mapsMounts(path);
    if (await this.#mapsMounts) return undefined;
    return `${name} ${version} cannot map the ids of its files. Install runc 1.2 or crun 1.9, or newer ones`;
  }

  async #run(...args: string[]): Promise<void> {
    try {
      await runProgram(this.line([], ...args));
    } catch (error) {
      if (!isGone.test(String(error))) throw error;
    }
  }
}
