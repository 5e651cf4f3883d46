import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { UserError } from '../../base/user-error.ts';
import type { TestbedOptions } from './testbed/testbed.ts';
import type { TestbedAnswer, TestbedRequest } from './testbed/serve-testbed.ts';
import type { ExperimentOptions } from './testbed/experiment.ts';
import type { Run } from './run.ts';
import { ownProgram } from '../../base/own-program.ts';

const errorCharactersMax = 2000;

/**
 * Returns a command prefix that runs a program in its own network namespace, where all ports are free and `localRanges`
 * are routed to loopback. Undefined if this machine cannot create network namespaces.
 */
export function ownNetwork(localRanges: readonly string[] = []): string[] | undefined {
  const asUser = process.getuid?.() === 0 ? [] : ['--map-current-user', '--keep-caps'];
  const setUp = ['ip link set lo up', ...localRanges.map((range) => `ip route replace local ${range} dev lo`)];
  const script = `(PATH=$PATH:/usr/sbin:/sbin; ${setUp.join(' && ')}) && exec "$@"`;
  const args = ['--net', ...asUser, 'sh', '-c', script, 'sh'];
  return spawnSync('unshare', [...args, 'true']).status === 0 ? ['unshare', ...args] : undefined;
}

/** A pool of testbeds, each a child process with a test cluster. An experiment runs on the next free one. */
export class TestbedPool {
  readonly #options: TestbedOptions;
  readonly #ends = new Map<ChildProcess, Promise<string>>();
  readonly #free: ChildProcess[] = [];
  readonly #waiting: ((testbed: ChildProcess) => void)[] = [];
  /** called once for each distinct warning that the API server returns about the objects in the test's steps */
  readonly #warn: (text: string) => void;
  readonly #warnings = new Set<string>();
  #isClosed = false;

  constructor(options: TestbedOptions, warn: (text: string) => void) {
    this.#warn = warn;
    this.#options = options;
  }

  /** Starts a testbed. `wrapper` is a prefix for its command line. */
  async add(wrapper: readonly string[] = []): Promise<void> {
    if (this.#isClosed) return;
    const { file, flags } = ownProgram();
    const commandLine = [...wrapper, process.execPath, ...flags, file, 'shake-rig'];
    // detached, so that Ctrl-C reaches only this process; the testbed exits when this process does
    const testbed = spawn(commandLine[0]!, commandLine.slice(1), {
      detached: true,
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    let errors = '';
    testbed.stderr?.on('data', (text: Buffer) => (errors = (errors + text.toString()).slice(-errorCharactersMax)));
    this.#ends.set(
      testbed,
      new Promise((resolve) =>
        testbed.once('exit', () => resolve(errors)).on('error', ({ message }) => resolve(message)),
      ),
    );
    // if the start fails, the testbed's first experiment reports the error
    await this.#ask(testbed);
    this.#release(testbed, 'unshift');
  }

  /** Runs an experiment. With `isUrgent`, it goes to the front of the queue for a free testbed. */
  async run(experiment: ExperimentOptions, isUrgent = false): Promise<Run> {
    const testbed =
      this.#free.shift() ??
      (await new Promise<ChildProcess>((resolve) => this.#waiting[isUrgent ? 'unshift' : 'push'](resolve)));
    const { run, error, warnings = [] } = await this.#ask(testbed, experiment);
    for (const text of warnings.filter((one) => !this.#warnings.has(one))) {
      this.#warnings.add(text);
      this.#warn(text);
    }
    this.#release(testbed);
    if (run === undefined) throw new UserError(error ?? '');
    return run;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const testbed of this.#ends.keys()) if (testbed.connected) testbed.disconnect();
    await Promise.all(this.#ends.values());
  }

  #ask(testbed: ChildProcess, experiment?: ExperimentOptions): Promise<TestbedAnswer> {
    return new Promise((resolve) => {
      testbed.once('message', resolve).send({ testbed: this.#options, experiment } satisfies TestbedRequest, () => {});
      void this.#ends
        .get(testbed)
        ?.then((errors) => resolve({ error: `the process of a test cluster has exited: ${errors}` }));
    });
  }

  /** Hands the testbed to the next waiting experiment, or marks it as free. `unshift` makes it the first free one. */
  #release(testbed: ChildProcess, place: 'push' | 'unshift' = 'push'): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#free[place](testbed);
    else next(testbed);
  }
}
