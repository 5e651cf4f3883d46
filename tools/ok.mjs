// Runs all checks: `npm run ok -- [--no-tests] [NAME...]`. With names, it runs only those checks.
// The static checks run in parallel, because several of them are single-threaded. The tests run after them.
import { spawn } from 'node:child_process';
import { resolve as resolvePath } from 'node:path';
import { refuseUsage, scriptFlags } from '../base/testing/script-flags.ts';

const commands = {
  types: 'tsc --noEmit && tsc --noEmit -p dashboard/page',
  lint: 'oxlint --type-aware --deny-warnings',
  format: 'oxfmt --list-different',
  layers: 'node tools/layers.ts',
  tidy: 'node tools/tidy.ts',
};
const { values: flags, positionals: names } = scriptFlags(import.meta.url, {
  allowPositionals: true,
  options: { 'no-tests': { type: 'boolean' } },
});
const known = [...Object.keys(commands), 'tests'];
if (names.some((name) => !known.includes(name))) refuseUsage(`unknown check; valid checks: ${known.join(', ')}`);
const isWanted = (name) => names.length === 0 || names.includes(name);
const checks = Object.keys(commands).filter(isWanted);
// raise GOGC, because tsc and the linter are Go programs that spend much of their time in garbage collection
const env = { GOGC: '400', ...process.env, PATH: `${resolvePath('node_modules/.bin')}:${process.env.PATH}` };

/** Runs a check, prints its output when it ends, and resolves with true if it passed. */
function check(name) {
  const started = performance.now();
  const child = spawn(commands[name], { shell: true, stdio: ['ignore', 'pipe', 'pipe'], env });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
  return new Promise((resolve) => {
    child.on('close', (code) => {
      const seconds = ((performance.now() - started) / 1000).toFixed(1);
      console.log(`${output}${code === 0 ? 'ok  ' : 'FAIL'} ${name}  ${seconds} s`);
      resolve(code === 0);
    });
  });
}

function test() {
  const child = spawn(process.execPath, ['tools/test.mjs', '--suite', 'quick'], { stdio: 'inherit' });
  return new Promise((resolve) => child.on('close', (code) => resolve(code === 0)));
}

const passed = await Promise.all(checks.map(check));
const failed = checks.filter((_, i) => !passed[i]);
if (isWanted('tests') && !flags['no-tests'] && !(await test())) failed.push('tests');
if (failed.length > 0) {
  console.error(`not ok: ${failed.join(', ')}`);
  process.exitCode = 1;
}
