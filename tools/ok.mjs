// The one command that says whether all is well: types, lint, format, layers, tidy, the quick tests. `node tools/ok.mjs [--no-tests]`
// The checks run side by side, since several use only one CPU; the tests follow alone.
import { spawn } from 'node:child_process';

const checks = ['types', 'lint', 'format:check', 'layers', 'tidy'];
// tsc and the linter are Go programs, whose garbage collector takes a good part of their time
const env = { GOGC: '400', ...process.env };

/** @returns whether it passed; its output is printed in one piece */
function check(name) {
  const started = performance.now();
  const child = spawn('npm', ['run', '--silent', name], { stdio: ['ignore', 'pipe', 'pipe'], env });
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
  const child = spawn('npm', ['run', '--silent', 'test:run'], { stdio: 'inherit' });
  return new Promise((resolve) => child.on('close', (code) => resolve(code === 0)));
}

const passed = await Promise.all(checks.map(check));
const failed = checks.filter((_, i) => !passed[i]);
if (!process.argv.includes('--no-tests') && !(await test())) failed.push('tests');
if (failed.length > 0) {
  console.error(`not ok: ${failed.join(', ')}`);
  process.exitCode = 1;
}
