import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import type { Readable } from 'node:stream';
import { linkedAbort } from '../../base/abort.ts';
import { sleep } from '../../base/clock.ts';
import { startError } from '../../base/system/check-command.ts';
import { processStateOf } from '../../base/system/process-table.ts';
import { environmentFor } from '../../cluster/files.ts';
import { descendantsOf } from '../cluster/process-tree.ts';
import type { Run } from '../run.ts';
import { secondsText, until } from '../waits.ts';
import { signalAll } from '../../base/system/send-signal.ts';

export interface ProgramOptions {
  readonly env: NodeJS.ProcessEnv;
  readonly cwd?: string;
  readonly input: 'inherit' | 'ignore';
  /** aborting this signal terminates the program and its descendants */
  readonly signal: AbortSignal;
  readonly onLine: (line: string) => void;
}

const lineCharactersMax = 2000;
/** The time that the program gets to clean up after SIGTERM. */
const endWithinMs = 5000;
/** How long to wait for the end of the output after the program exits. Its child processes may keep the pipes open. */
const outputWithinMs = 500;
const lastLinesMax = 5;

async function readLines(output: Readable, onLine: (line: string) => void): Promise<void> {
  let rest = '';
  for await (const text of output.setEncoding('utf8')) {
    const lines = `${rest}${text}`.split(/\r?\n/);
    rest = lines.at(-1)!.length > lineCharactersMax ? '' : lines.pop()!;
    for (const line of lines) onLine(line);
  }
  if (rest !== '') onLine(rest);
}

const withDescendants = (pid: number): number[] => [pid, ...descendantsOf(pid)];

/** Ends a process and its descendants, including those that outlive their parents. */
async function terminate(pid: number): Promise<void> {
  let left = withDescendants(pid);
  signalAll(left, 'SIGTERM');
  await until(() => {
    left = left.filter((each) => processStateOf(each) !== 'gone');
    return left.length === 0;
  }, endWithinMs);
  signalAll(left.flatMap(withDescendants), 'SIGKILL');
}

/** Runs a program and resolves with its exit code. If a signal ends it, that is 128 + the signal number. */
export function runProgram([program = '', ...args]: readonly string[], options: ProgramOptions): Promise<number> {
  const { env, cwd, input, signal, onLine } = options;
  const child = spawn(program, args, { env, cwd, stdio: [input, 'pipe', 'pipe'] });
  const outputs = Promise.allSettled([child.stdout, child.stderr].map((output) => readLines(output, onLine)));
  let terminated = Promise.resolve();
  const interrupt = (): void => {
    if (child.pid !== undefined) terminated = terminate(child.pid);
  };
  if (signal.aborted) interrupt();
  signal.addEventListener('abort', interrupt);
  return new Promise((resolve, reject) => {
    child.once('error', (error) => reject(startError(program, error)));
    child.once('exit', (code, name) => {
      signal.removeEventListener('abort', interrupt);
      const exitCode = code ?? 128 + constants.signals[name ?? 'SIGKILL'];
      void Promise.race([outputs, sleep(outputWithinMs)])
        .then(() => terminated)
        .then(() => resolve(exitCode));
    });
  });
}

/**
 * Runs a scenario's `run:` script in the scenario's folder. If the script fails, resolves with the reason and the last
 * lines of its output.
 */
export async function runScript(
  { env: inherited, cluster, scenario, signal }: Run,
  script: string,
  timeoutMs: number,
  onLine: (line: string) => void,
): Promise<string | undefined> {
  const { controller, unlink } = linkedAbort([signal]);
  const timer = setTimeout(() => controller.abort(), timeoutMs);
  let last: string[] = [];
  const keep = (line: string): void => {
    if (line.trim() !== '') last = [...last, line].slice(-lastLinesMax);
    onLine(line);
  };
  const env = { ...inherited, ...environmentFor(cluster.layout.kubeconfig, scenario.folder) };
  const options = { env, cwd: scenario.folder, input: 'ignore', signal: controller.signal, onLine: keep } as const;
  const code = await runProgram(['sh', '-ec', script], options);
  clearTimeout(timer);
  unlink();
  if (code === 0 && !controller.signal.aborted) return undefined;
  const how = controller.signal.aborted
    ? `did not end within ${secondsText(timeoutMs)}`
    : `ended with exit code ${code}`;
  return [`the command ${how}`, ...last.map((line) => `  | ${line}`)].join('\n');
}
