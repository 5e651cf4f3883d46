import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { sleep } from '../base/clock.ts';
import { RestClient, type RestAnswer, type RestRequest } from '../client/rest-client.ts';
import { Cluster as OpenCluster, type ClusterStatus } from '../cluster/cluster.ts';
import { findPeer } from './peers.ts';
import { freePortBlock } from './ports.ts';

export { freePortBlock } from './ports.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const program = join(root, 'bin', 'kuorum.cjs');
const run = promisify(execFile);

export interface Outcome {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Longer timeouts for etcdctl. Its defaults, 2 s to connect and 5 s to answer, are too short for a busy machine. */
export const etcdctlTimeouts = { ETCDCTL_DIAL_TIMEOUT: '60s', ETCDCTL_COMMAND_TIMEOUT: '60s' };
/**
 * Returns `etcdctlTimeouts`, unless `args` set a timeout: etcdctl refuses a setting given as both flag and variable.
 */
const timeoutsBeside = (args: readonly string[]): Record<string, string> =>
  args.some((arg) => /--(dial|command)-timeout/.test(arg)) ? {} : etcdctlTimeouts;

/** Runs a command. Never throws because of its exit code. */
export async function execute(
  file: string,
  args: readonly string[],
  options: { env?: Record<string, string>; input?: string; timeoutMs?: number; cwd?: string } = {},
): Promise<Outcome> {
  const promise = run(file, args, {
    env: { ...process.env, ...timeoutsBeside(args), ...options.env },
    timeout: options.timeoutMs ?? 240_000,
    maxBuffer: 64 * 1024 * 1024,
    cwd: options.cwd ?? root,
    killSignal: 'SIGKILL',
  });
  promise.child.stdin?.on('error', () => {}); // the command may end before it reads its input
  promise.child.stdin?.end(options.input);
  try {
    const { stdout, stderr } = await promise;
    return { code: 0, stdout, stderr };
  } catch (error) {
    const failure = error as { code?: number | string; killed?: boolean; stdout?: string; stderr?: string };
    const why = failure.killed === true ? '\n(timed out)' : '';
    return {
      code: typeof failure.code === 'number' ? failure.code : 1,
      stdout: failure.stdout ?? '',
      stderr: `${failure.stderr ?? String(error)}${why}`,
    };
  }
}

/** Returns the standard output of a command. If it fails, throws an error that starts with `command`. */
export async function stdoutOf(command: string, running: Promise<Outcome>): Promise<string> {
  const { code, stdout, stderr } = await running;
  if (code !== 0) throw new Error(`${command}: ${stderr}${stdout}`);
  return stdout;
}

/** True if the program is already built. The test runner builds it once for all test files. */
let built = process.env['KUORUM_NO_BUILD'] !== undefined;

/** Builds the program once per test file. Returns an environment that stops source edits from triggering a rebuild. */
export function buildOnce(): Record<string, string> {
  if (!built) execFileSync(process.execPath, [join(root, 'tools', 'build.mjs')], { stdio: 'pipe' });
  built = true;
  return { KUORUM_NO_BUILD: '1' };
}

export const kuorum = (args: readonly string[], timeoutMs?: number): Promise<Outcome> =>
  execute(process.execPath, [program, ...args], { timeoutMs, env: buildOnce() });

/** Returns the program, arguments and environment of `kuorum <args>`, for tests that start it themselves. */
export const kuorumProgram = (
  args: readonly string[],
): { command: string; args: string[]; env: Record<string, string> } => ({
  command: process.execPath,
  args: [program, ...args],
  env: buildOnce(),
});

export const startKuorum = (args: readonly string[]): ChildProcess =>
  spawn(process.execPath, [program, ...args], {
    cwd: root,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...buildOnce() },
  });

export interface LocalCluster {
  readonly dataDir: string;
  readonly port: number;
  readonly kubeconfig: string;
  /** runs `kuorum <args> --data-dir …`. Throws unless it exits with 0 */
  run(...args: string[]): Promise<string>;
  tryRun(...args: string[]): Promise<Outcome>;
  status(): Promise<ClusterStatus>;
  /** polls the status until `accept` returns true. After `timeoutMs`, throws with the last status */
  until(what: string, accept: (status: ClusterStatus) => boolean, timeoutMs?: number): Promise<ClusterStatus>;
  /** sends one request as the administrator, on a new connection */
  request(method: string, path: string, request?: RestRequest): Promise<RestAnswer>;
  kubectl(args: readonly string[], options?: KubectlOptions): Promise<string>;
  tryKubectl(args: readonly string[], options?: KubectlOptions): Promise<Outcome>;
  /** stops the cluster and deletes its folder, unless KUORUM_TEST_KEEP is set */
  destroy(): Promise<void>;
}

export interface KubectlOptions {
  readonly binary?: string;
  readonly input?: string;
  readonly timeoutMs?: number;
}

/** Returns the paths of all installed kubectls, the default one first. */
export function kubectlBinaries(): string[] {
  const program = findPeer('kubectl');
  if (program === undefined) return [];
  const found = realpathSync(program);
  const folder = dirname(found);
  const others = readdirSync(folder).filter((name) => /^kubectl\.\d/.test(name));
  return [found, ...others.sort().map((name) => join(folder, name))];
}

class Cluster implements LocalCluster {
  readonly dataDir: string;
  readonly port: number;

  constructor(dataDir: string, port: number) {
    this.dataDir = dataDir;
    this.port = port;
  }

  get kubeconfig(): string {
    return join(this.dataDir, 'kubeconfig');
  }

  tryRun(...args: string[]): Promise<Outcome> {
    return kuorum([...args, '--data-dir', this.dataDir]);
  }

  async run(...args: string[]): Promise<string> {
    const outcome = await this.tryRun(...args);
    if (outcome.code !== 0)
      throw new Error(`kuorum ${args.join(' ')}: ${outcome.stderr}${outcome.stdout}\n${this.#logs()}`);
    return outcome.stdout;
  }

  /** Returns the same as `kuorum status -o json`, without a new process. */
  status(): Promise<ClusterStatus> {
    return OpenCluster.open(this.dataDir).status();
  }

  async until(what: string, accept: (status: ClusterStatus) => boolean, timeoutMs = 120_000): Promise<ClusterStatus> {
    const deadline = Date.now() + timeoutMs;
    for (;;) {
      const status = await this.status();
      if (accept(status)) return status;
      if (Date.now() > deadline)
        throw new Error(`not within ${timeoutMs} ms: ${what}\n${JSON.stringify(status, null, 1)}`);
      await sleep(400); // poll slowly, because each status call costs every replica two TLS handshakes
    }
  }

  async request(method: string, path: string, request?: RestRequest): Promise<RestAnswer> {
    const rest = RestClient.of(this.kubeconfig);
    try {
      return await rest.request(method, path, request);
    } finally {
      await rest.close();
    }
  }

  tryKubectl(args: readonly string[], options: KubectlOptions = {}): Promise<Outcome> {
    return execute(options.binary ?? kubectlBinaries()[0] ?? 'kubectl', args, {
      env: { KUBECONFIG: this.kubeconfig, HOME: this.dataDir },
      input: options.input,
      timeoutMs: options.timeoutMs,
    });
  }

  kubectl(args: readonly string[], options?: KubectlOptions): Promise<string> {
    return stdoutOf(`kubectl ${args.join(' ')}`, this.tryKubectl(args, options));
  }

  async destroy(): Promise<void> {
    // to inspect the files of a failed test: KUORUM_TEST_KEEP=1 node tools/test.mjs e2e/...
    if (process.env['KUORUM_TEST_KEEP']) {
      await this.tryRun('down');
      process.stderr.write(`kept: ${this.dataDir}\n`);
      return;
    }
    try {
      await this.tryRun('reset');
    } finally {
      rmSync(this.dataDir, { recursive: true, force: true });
    }
  }

  /** Returns the end of each component's log, for a failure's report. */
  #logs(): string {
    const folder = join(this.dataDir, 'logs');
    if (!existsSync(folder)) return '';
    return readdirSync(folder)
      .map((name) => `--- ${name}\n${readFileSync(join(folder, name), 'utf8').split('\n').slice(-15).join('\n')}`)
      .join('\n');
  }
}

/** Prepares a cluster with a temporary folder and its own ports, without starting it. */
export async function placeCluster(replicas: number): Promise<LocalCluster> {
  return new Cluster(mkdtempSync(join(tmpdir(), 'kuorum-e2e-')), await freePortBlock(replicas));
}

export interface ClusterOptions {
  readonly replicas?: number;
  readonly nodes?: number;
  /**
   * the duration of the controllers' and scheduler's Leases.
   * Tests without a failover can set a long one, so that the Leases do not expire on a busy machine
   */
  readonly lease?: string;
  /** the runtime; default `simulated` */
  readonly runtime?: string;
  /** more settings of `cluster.yaml` */
  readonly settings?: Readonly<Record<string, unknown>>;
}

/** Runs `kuorum up --detach` with a temporary folder and its own ports. */
export async function startCluster(options: ClusterOptions = {}): Promise<LocalCluster> {
  const { replicas = 3, nodes = 2, lease, runtime = 'simulated' } = options;
  const settings = { ...options.settings, ...(lease !== undefined && { timeouts: { lease } }) };
  const cluster = await placeCluster(replicas);
  const file = join(cluster.dataDir, 'cluster.yaml');
  const hasSettings = Object.keys(settings).length > 0;
  if (hasSettings) writeFileSync(file, JSON.stringify(settings)); // JSON is valid YAML
  try {
    await cluster.run(
      'up',
      ...(hasSettings ? ['--file', file] : []),
      '--detach',
      '--replicas',
      `${replicas}`,
      '--nodes',
      `${nodes}`,
      '--port',
      `${cluster.port}`,
      '--runtime',
      runtime,
    );
  } catch (error) {
    await cluster.destroy();
    throw error;
  }
  return cluster;
}
