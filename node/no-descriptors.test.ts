import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import t from 'tap';

/** Runs `code` in a process that has no free file descriptor. */
function runStarved(code: string) {
  const program = `
const { runRulesProgram } = require('../base/system/run-rules-program.ts');
const { waitForFile } = require('./runtime/container/appearing-file.ts');
const { NetworkDialer } = require('./runtime/pod/network-dialer.ts');
const { runProgram } = require('./runtime/run-program.ts');
const { mkdirSync, openSync, writeSync } = require('node:fs');
try { for (;;) openSync('/dev/null'); } catch {}
${code}`;
  const limited = ['-c', 'ulimit -n 256; exec "$@"', 'sh', process.execPath, '--import', 'tsx', '-e', program];
  const env = { ...process.env, TSX_DISABLE_CACHE: '1' }; // writing the cache would free descriptors later
  return spawnSync('sh', limited, { cwd: fileURLToPath(new URL('.', import.meta.url)), env, encoding: 'utf8' });
}

void t.test('starting a program fails, and the process survives, if no file descriptor is free', async (t) => {
  const { status, stdout, stderr } = runStarved(`
Promise.allSettled([runRulesProgram('true', []), NetworkDialer.start('/none', '/none'), runProgram(['true'])])
  .then((results) => writeSync(1, results.map(({ reason }) => reason.message).join('; ')));`);
  t.equal(status, 0, stderr);
  t.equal(stdout, 'cannot run true: spawn true EMFILE; spawn nsenter EMFILE; spawn /bin/sh EMFILE');
});

void t.test('a new file is noticed although inotify is not available', async (t) => {
  const folder = JSON.stringify(t.testdir());
  const { status, stdout, stderr } = runStarved(`
waitForFile(${folder}, ['exit']).then((name) => writeSync(1, name));
mkdirSync(${folder} + '/exit');`);
  t.equal(status, 0, stderr);
  t.equal(stdout, 'exit');
});
