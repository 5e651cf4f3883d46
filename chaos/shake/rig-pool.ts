import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { ownProgram } from '../../cluster/process.ts';
import { UserError } from '../../base/user-error.ts';
import type { RigOptions } from './rig/rig.ts';
import type { RigAnswer, RigRequest } from './rig/serve-rig.ts';
import type { TrialOptions } from './rig/trial.ts';
import type { Run } from './run.ts';

const errorCharactersMax = 2000;

/** Returns the command that gives a program a network of its own, so that its ports are free. Undefined if this machine cannot. */
export function ownNetwork(): string[] | undefined {
  const asUser = process.getuid?.() === 0 ? [] : ['--map-current-user', '--keep-caps'];
  const args = ['--net', ...asUser, 'sh', '-c', 'PATH=$PATH:/usr/sbin:/sbin ip link set lo up && exec "$@"', 'sh'];
  return spawnSync('unshare', [...args, 'true']).status === 0 ? ['unshare', ...args] : undefined;
}

/** The processes of the rigs. A trial runs on the next free one. */
export class RigPool {
  readonly #options: RigOptions;
  readonly #ends = new Map<ChildProcess, Promise<string>>();
  readonly #free: ChildProcess[] = [];
  readonly #waiting: ((rig: ChildProcess) => void)[] = [];
  /** receives each warning of the API about the steps once */
  readonly #warn: (text: string) => void;
  readonly #warnings = new Set<string>();
  #isClosed = false;

  constructor(options: RigOptions, warn: (text: string) => void) {
    this.#warn = warn;
    this.#options = options;
  }

  /** Starts a rig. `wrapper` is the command before its own. */
  async add(wrapper: readonly string[] = []): Promise<void> {
    if (this.#isClosed) return;
    const { file, flags } = ownProgram();
    const [program, ...args] = [...wrapper, process.execPath, ...flags, file, 'shake-rig'];
    // Ctrl-C is for this process, whose end the rig notices
    const rig = spawn(program, args, {
      detached: true,
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    let errors = '';
    rig.stderr?.on('data', (text: Buffer) => (errors = (errors + text.toString()).slice(-errorCharactersMax)));
    this.#ends.set(
      rig,
      new Promise((resolve) => rig.once('exit', () => resolve(errors)).on('error', ({ message }) => resolve(message))),
    );
    // its first trial reports a failed start
    await this.#ask(rig);
    this.#release(rig, 'unshift');
  }

  /** `isUrgent` trials do not wait behind others. */
  async run(trial: TrialOptions, isUrgent = false): Promise<Run> {
    const rig =
      this.#free.shift() ??
      (await new Promise<ChildProcess>((resolve) => this.#waiting[isUrgent ? 'unshift' : 'push'](resolve)));
    const { run, error, warnings = [] } = await this.#ask(rig, trial);
    for (const text of warnings.filter((one) => !this.#warnings.has(one))) {
      this.#warnings.add(text);
      this.#warn(text);
    }
    this.#release(rig);
    if (run === undefined) throw new UserError(error ?? '');
    return run;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const rig of this.#ends.keys()) if (rig.connected) rig.disconnect();
    await Promise.all(this.#ends.values());
  }

  #ask(rig: ChildProcess, trial?: TrialOptions): Promise<RigAnswer> {
    return new Promise((resolve) => {
      rig.once('message', resolve).send({ rig: this.#options, trial } satisfies RigRequest, () => {});
      void this.#ends.get(rig)?.then((errors) => resolve({ error: `the process of a cluster has ended: ${errors}` }));
    });
  }

  /** A new rig takes the next trial. */
  #release(rig: ChildProcess, place: 'push' | 'unshift' = 'push'): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#free[place](rig);
    else next(rig);
  }
}
