import { spawn } from 'node:child_process';
import type { Test } from 'tap';
import type { Outcome } from '../../testing/local-cluster.ts';
import { sleep } from '../../base/clock.ts';

/** A command line is killed after this time. It is longer than the `--timeout=150s` that tests pass to kubectl. */
const timeoutMs = 180_000;
const outputBytesMax = 8 * 1024 * 1024;

export interface SessionOptions {
  readonly kubeconfig: string;
  /** the folder for kubectl's caches */
  readonly home: string;
  /** the path of the program that runs as `kubectl` in the command lines */
  readonly kubectl: string;
  /** other programs that accept kubectl's `-n`, keyed by their name in the command lines */
  readonly programs?: Readonly<Record<string, string>>;
  /** the namespace of every command without -n */
  readonly namespace?: string;
}

/** A command line and a pattern for its output. With `prints` the line must succeed, and with `fails` it must fail. */
export type Step = readonly [line: string, prints: RegExp] | { readonly line: string; readonly fails: RegExp };

/**
 * Runs shell lines with the chosen `kubectl` and Kubernetes namespace, so that tests read like a session at a terminal.
 */
export class ShellSession {
  readonly #options: SessionOptions;

  constructor(options: SessionOptions) {
    this.#options = options;
  }

  /** Returns a session with other options, such as another namespace or kubectl. */
  with(change: Partial<SessionOptions>): ShellSession {
    return new ShellSession({ ...this.#options, ...change });
  }

  /** Runs a line. Never throws because of the exit code. After three minutes, kills the line with all its processes. */
  run(line: string, input = ''): Promise<Outcome> {
    const { kubeconfig, home, kubectl, programs, namespace } = this.#options;
    const inNamespace = namespace === undefined ? '' : ` -n ${namespace}`;
    const functions = Object.entries({ kubectl, ...programs }).map(
      ([name, path]) => `${name}() { '${path}'${inNamespace} "$@"; }\n`,
    );
    const child = spawn('sh', ['-c', `${functions.join('')}${line}`], {
      env: { ...process.env, KUBECONFIG: kubeconfig, HOME: home },
      stdio: ['pipe', 'pipe', 'pipe'],
      detached: true,
    });
    const timer = setTimeout(() => {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    }, timeoutMs);
    const output = { stdout: '', stderr: '' };
    for (const stream of ['stdout', 'stderr'] as const) {
      child[stream].setEncoding('utf8').on('data', (text: string) => {
        if (output[stream].length < outputBytesMax) output[stream] += text;
      });
    }
    child.stdin.on('error', () => {}); // the line may end before its input is written
    child.stdin.end(input);
    return new Promise((resolve, reject) => {
      child.once('error', reject);
      child.once('close', (code, signal) => {
        clearTimeout(timer);
        resolve({ code: code ?? 1, ...output, ...(signal && { stderr: `${output.stderr}(ended by ${signal})` }) });
      });
    });
  }

  /** Returns the trimmed output of a command. Throws if the command fails. */
  async ok(line: string, input = ''): Promise<string> {
    const { code, stdout, stderr } = await this.run(line, input);
    if (code !== 0) throw new Error(`${line}: exit code ${code}\n${stdout}${stderr}`);
    return stdout.trim();
  }

  /** Runs the lines in order, with one assertion for each. */
  async play(t: Test, steps: readonly Step[]): Promise<void> {
    for (const step of steps) {
      const [line, expected, succeeds] = 'fails' in step ? [step.line, step.fails, false] : [step[0], step[1], true];
      const { code, stdout, stderr } = await this.run(line);
      const found = { line, ok: code === 0, output: `${stdout}${stderr}`.trim() };
      t.match(found, { line, ok: succeeds, output: expected }, `${line} ${succeeds ? 'prints' : 'fails:'} ${expected}`);
    }
  }
}

/** Returns a shell loop that repeats the command until its output matches `pattern` (grep -E). */
export const untilMatches = (command: string, pattern: string): string =>
  `until ${command} 2>&1 | grep -E '${pattern}'; do sleep 0.5; done`;

/** Creates a namespace, and waits for its service account and CA, which pods need. */
export async function createNamespace(session: ShellSession, name: string): Promise<void> {
  await session.ok(`kubectl create namespace ${name}`);
  const filled = /configmap\/kube-root-ca.crt\s+serviceaccount\/default/;
  await untilPrints(session.with({ namespace: name }), 'kubectl get configmap,serviceaccount -o name', filled);
}

/** Repeats the line until its output matches. After `ms`, throws an error with the last output. */
export async function untilPrints(
  session: ShellSession,
  line: string,
  expected: RegExp,
  ms = 120_000,
): Promise<string> {
  const deadline = Date.now() + ms;
  for (;;) {
    const { stdout, stderr } = await session.run(line);
    if (expected.test(stdout)) return stdout;
    if (Date.now() > deadline)
      throw new Error(`${line} did not print ${expected} within ${ms} ms, but ${stdout}${stderr}`);
    // pause between attempts, because each one starts processes that slow the cluster down
    await sleep(400);
  }
}
