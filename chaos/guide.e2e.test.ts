/** Runs the examples in docs/guides/chaos.md. The one that needs real containers runs in nodes.slow.test.ts. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { shellQuote } from '../base/text/shell-quote.ts';
import { playSession, sessionOf } from '../e2e/testing/documented-session.ts';
import { execute, kuorumProgram } from '../testing/local-cluster.ts';
import { guide, guideFiles } from './testing/guide-files.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

void t.test('each scenario passes or fails as the guide shows', async (t) => {
  const cwd = t.testdir(guideFiles);
  // keep the path short: a cluster creates Unix sockets in it, and their paths have a length limit
  const TMPDIR = mkdtempSync(join(tmpdir(), 'kuorum-guide-'));
  t.teardown(() => rmSync(TMPDIR, { recursive: true, force: true }));
  const { command, args, env } = kuorumProgram([]);
  const program = [command, ...args].map(shellQuote).join(' ');
  const run = (line: string) =>
    execute('sh', ['-c', line.replace('npx kuorum', () => program)], { cwd, env: { ...env, TMPDIR } });
  await Promise.all(sessionOf(guide).map((step) => playSession(t, [step], run)));
  t.match(readFileSync(join(cwd, 'chaos.xml'), 'utf8'), 'tests="4" failures="0" errors="0" skipped="0"');
});
