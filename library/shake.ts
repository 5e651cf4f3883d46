import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { flagOf } from '../base/text/flag-of.ts';
import type { ShakeOptions, ShakeResult } from './shake-types.ts';
import { checkOptions } from './testkit/check-options.ts';
import { ownProgram } from '../base/own-program.ts';

const flagNames = [
  'steps',
  'time',
  'jobs',
  'ignore',
  'serviceAccount',
  'controllers',
  'settle',
  'patience',
  'recordings',
  'junit',
] as const;

/** Runs `kuorum shake` as a child process, so that the calling test need not load its code. See shake-types.ts. */
export async function shake(options: ShakeOptions): Promise<ShakeResult> {
  checkOptions('shake', options, [...flagNames, 'command', 'env', 'plans', 'signal']);
  const { command, env, plans = [], signal } = options;
  if (!Array.isArray(command)) throw new TypeError("shake() needs a command such as ['node', 'operator.js']");
  signal?.throwIfAborted();
  const folder = mkdtempSync(resolve(tmpdir(), 'kuorum-shake-'));
  const json = join(folder, 'result.json');
  const given = flagNames.filter((name) => options[name] !== undefined);
  const args = [...given.map((name) => `${flagOf(name)}=${options[name]}`), ...plans.map((plan) => `--plan=${plan}`)];
  const { file, flags } = ownProgram();
  const child = spawn(
    process.execPath,
    [...flags, file, 'shake', ...args, '--json', json, '--', ...(command as string[])],
    {
      // the IPC channel lets the child notice when this process exits
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      env: { ...process.env, NODE_OPTIONS: undefined, NODE_V8_COVERAGE: undefined, ...env },
    },
  );
  const stop = (): void => void child.kill();
  signal?.addEventListener('abort', stop);
  try {
    const [errors] = await Promise.all([child.stderr!.toArray(), once(child, 'exit')]);
    if (existsSync(json)) return JSON.parse(readFileSync(json, 'utf8')) as ShakeResult;
    throw new Error(
      errors
        .join('')
        .trim()
        .replace(/^kuorum: /, '') ||
        `kuorum shake ended without a result (${child.signalCode ?? `exit code ${child.exitCode}`})`,
    );
  } finally {
    signal?.removeEventListener('abort', stop);
    rmSync(folder, { recursive: true, force: true });
  }
}
