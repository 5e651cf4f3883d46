/**
 * Runs the test suites of etcd and Kubernetes against `kuorum etcd`; see docs/internals/store-suites.md.
 *
 *     npm run store-suites -- [common|ctl|robustness|kubernetes]… [--focus PATTERN] [--logs FOLDER]
 */
import { spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { scriptFlags } from '../../base/testing/script-flags.ts';
import { print } from '../../base/print.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import { type Suite, suites } from './suites.ts';

const kuorum = fileURLToPath(new URL('../../bin/kuorum.cjs', import.meta.url));
const outputBytesMax = 256 * 1024 * 1024;

const { values, positionals } = scriptFlags(import.meta.url, {
  allowPositionals: true,
  options: { focus: { type: 'string', default: '' }, logs: { type: 'string' } },
});

function refuse(text: string): never {
  print(text);
  process.exit(2);
}

/** Fills a folder with the programs that the suites call: `etcd` is Kuorum, and the clients are etcd's own. */
function linkPrograms(bin: string, { memberEnv = '' }: Suite): void {
  const command = [process.execPath, kuorum, 'etcd'].map(shellQuote).join(' ');
  const script = `#!/bin/sh\nKUORUM_NO_BUILD=1 ${memberEnv} exec ${command} "$@"\n`;
  writeFileSync(join(bin, 'etcd'), script, { mode: 0o755 });
  for (const name of ['etcdctl', 'etcdutl']) symlinkSync(findPeer(`${name}-3.7`)!, join(bin, name));
}

const folderOf = ({ program, folder }: Suite): string => join(dirname(findPeer(program)!), '..', folder);

function testsOf(suite: Suite): string[] {
  const files = readdirSync(folderOf(suite)).filter((name) => suite.files.test(name));
  const source = files.map((name) => readFileSync(join(folderOf(suite), name), 'utf8')).join('');
  return source.match(/(?<=^func )Test\w+(?=\(t \*testing\.T\))/gm) ?? [];
}

/** Runs one test in its own process, so that a Go panic cannot abort other tests. Returns the output. */
function runTest(suite: Suite, test: string, subtests: readonly string[]): string {
  const bin = mkdtempSync(join(tmpdir(), 'kuorum-suite-'));
  try {
    linkPrograms(bin, suite);
    const only = [`^${test}$`, ...subtests].join('/');
    const args = ['-test.v', '-test.timeout=30m', `-test.run=${only}`, ...(suite.takesBinDir ? ['-bin-dir', bin] : [])];
    const pathEnv = { PATH: `${bin}${delimiter}${process.env['PATH']}`, TMPDIR: bin, RESULTS_DIR: logs };
    const { stdout, stderr } = spawnSync(findPeer(suite.program)!, args, {
      cwd: folderOf(suite),
      env: { ...process.env, ...suite.env, ...pathEnv },
      encoding: 'utf8',
      maxBuffer: outputBytesMax,
    });
    return stdout + stderr;
  } finally {
    rmSync(bin, { recursive: true, force: true });
  }
}

function outcomeOf(suite: Suite, test: string, output: string): 'passed' | 'skipped' | 'known to fail' | 'failed' {
  if (/^PASS$/m.test(output)) return output.includes(`--- PASS: ${test} `) ? 'passed' : 'skipped';
  return suite.known.includes(test) ? 'known to fail' : 'failed';
}

/** Runs a suite, except the tests that passed in an earlier run's `--logs`. False if a test fails unexpectedly. */
function runSuite(name: string, suite: Suite): boolean {
  const [focus = '', ...subtests] = values.focus.split('/');
  const counts: Record<string, number> = {};
  for (const test of testsOf(suite).filter((each) => new RegExp(focus).test(each))) {
    const log = join(logs, `${encodeURIComponent([name, test, ...subtests].join('-'))}.log`);
    const logged = (): ReturnType<typeof outcomeOf> => outcomeOf(suite, test, readFileSync(log, 'utf8'));
    if (!existsSync(log) || logged() === 'failed') writeFileSync(log, runTest(suite, test, subtests));
    const outcome = logged();
    counts[outcome] = (counts[outcome] ?? 0) + 1;
    print(`${name} ${test}: ${outcome}`);
  }
  const totals = Object.entries(counts).map(([outcome, count]) => `${count} ${outcome}`);
  print(`${name}: ${totals.join(', ') || 'no test matches'}; the logs are in ${logs}`);
  return totals.length > 0 && counts['failed'] === undefined;
}

const names = positionals.length > 0 ? positionals : Object.keys(suites);
const unknown = names.find((name) => !Object.hasOwn(suites, name));
if (unknown !== undefined) refuse(`there is no suite ${unknown}; use ${Object.keys(suites).join(', ')}`);
const missing = skipUnlessInstalled('etcdctl-3.7', 'etcdutl-3.7', ...names.map((name) => suites[name]!.program));
if (missing) refuse(`${missing}: run \`npm run peers -- etcd-suites storage-suite\``);
const logs = resolve(values.logs ?? mkdtempSync(join(tmpdir(), 'kuorum-suites-')));
mkdirSync(logs, { recursive: true });
for (const name of names) if (!runSuite(name, suites[name]!)) process.exitCode = 1;
