import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Test } from 'tap';
import { execute, kuorumProgram } from '../../testing/local-cluster.ts';

const timeoutMs = 1_700_000;

/** Copies a language's test project, because its build tools write into it. The copy is deleted after the test. */
export function copyOf(t: Test, language: string): string {
  const folder = mkdtempSync(join(tmpdir(), `kuorum-${language}-`));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  cpSync(fileURLToPath(new URL(language, import.meta.url)), folder, { recursive: true });
  return folder;
}

/** Runs a program, and resolves with its stdout. A non-zero exit code fails the test and prints the output. */
export async function runs(t: Test, cwd: string, command: string, args: readonly string[], env = {}): Promise<string> {
  const { code, stdout, stderr } = await execute(command, args, { cwd, env, timeoutMs });
  if (!t.equal(code, 0, [command, ...args].join(' '))) t.comment(`${stdout}\n${stderr}`);
  return stdout;
}

/** Runs a test suite as a user of Kuorum would: `kuorum run -- COMMAND`. */
export function runsWithCluster(t: Test, cwd: string, command: readonly string[]): Promise<string> {
  const { command: program, args, env } = kuorumProgram(['run', '--', ...command]);
  return runs(t, cwd, program, args, env);
}
